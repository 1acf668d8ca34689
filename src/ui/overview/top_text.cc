// A model with a canary has a row of its own, and one for each version.
#include "ui/overview/top_text.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "ui/overview/activity_text.h"
#include "ui/overview/weights_text.h"
#include "ui/plugin/output_text.h"

namespace dynamod::overview {

namespace {

std::string latency_text(const std::optional<view::Quantiles>& quantiles,
                         double view::Quantiles::* which) {
  return quantiles ? seconds_text(*quantiles.*which) : "-";
}

std::string share_of_requests(double per_second, const view::Rates& rates) {
  // A model's requests count when they begin, and their errors later.
  const double requests = std::max(rates.requests_per_second, per_second);
  return requests > 0 ? percent_text(per_second / requests) : "-";
}

std::string errors_text(const view::Rates& rates) {
  return share_of_requests(rates.errors_per_second, rates);
}

std::string token_rate_text(double per_second) {
  if (per_second >= 999'950) return fmt::format("{:.1f}M", per_second / 1e6);
  return per_second >= 9999.5 ? fmt::format("{:.1f}k", per_second / 1e3)
                              : fmt::format("{:.0f}", per_second);
}

void add_token_cells(const std::optional<view::TokenRates>& tokens, ui::TableRow& row) {
  row.push_back(tokens ? token_rate_text(tokens->input) : "-");
  row.push_back(tokens ? token_rate_text(tokens->output) : "-");
  row.push_back(percent_text(tokens ? tokens->cached_share() : std::nullopt));
}

std::string quantiles_text(const std::optional<view::Quantiles>& quantiles) {
  if (!quantiles) return "-";
  return fmt::format("p50 {}, p95 {}", latency_text(quantiles, &view::Quantiles::p50),
                     latency_text(quantiles, &view::Quantiles::p95));
}

std::string totals_text(const view::Traffic& traffic) {
  return fmt::format(
      "Requests: {:.1f}/s   In flight: {:.0f}   Errors: {}   Hit rate: {}\n"
      "First token: {}   Whole answer: {}\n",
      traffic.all.requests_per_second, traffic.in_flight, errors_text(traffic.all),
      percent_text(traffic.hit_rate), quantiles_text(traffic.all.first_token),
      quantiles_text(traffic.duration));
}

std::string tokens_text(const view::Traffic& traffic) {
  if (!traffic.tokens) return "";
  return fmt::format("Tokens: {}/s in, {}/s out   Cached: {}   Held requests: {:.0f}\n",
                     token_rate_text(traffic.tokens->input),
                     token_rate_text(traffic.tokens->output),
                     percent_text(traffic.tokens->cached_share()), traffic.held);
}

std::vector<ui::TableRow> traffic_rows(const view::ModelTraffic& model, const TextOptions& options,
                                       bool has_tokens, bool has_bases) {
  std::vector<ui::TableRow> rows;
  const auto add = [&](std::string_view version, const view::Rates& rates) {
    const bool is_total = rows.empty();  // gateways do not count the last columns by version
    ui::TableRow row{fitted_name(model.model_name, options),
                     std::string(version),
                     fmt::format("{:.1f}", rates.requests_per_second),
                     errors_text(rates),
                     latency_text(rates.first_token, &view::Quantiles::p50),
                     latency_text(rates.first_token, &view::Quantiles::p95),
                     is_total ? percent_text(model.hit_rate) : "-",
                     is_total ? fmt::format("{:.0f}", model.in_flight) : "-"};
    if (options.wide) row.push_back(latency_text(rates.first_token, &view::Quantiles::p99));
    if (has_tokens) add_token_cells(is_total ? model.tokens : std::nullopt, row);
    if (has_bases)
      row.insert(row.begin() + 1, model.base.empty() ? "-" : fitted_name(model.base, options));
    if (options.ns.empty()) row.insert(row.begin(), model.ns);
    rows.push_back(std::move(row));
  };
  add(model.canary ? "all" : "stable", model.all);
  if (model.canary) {
    add("stable", model.stable);
    add("canary", *model.canary);
  }
  return rows;
}

bool has_namesakes(const std::vector<view::ModelTraffic>& models) {
  std::set<std::pair<std::string_view, std::string_view>> names;
  for (const view::ModelTraffic& model : models) names.emplace(model.ns, model.model_name);
  return names.size() < models.size();
}

LineStyle style_of(const view::Rates& rates, LineStyle otherwise = LineStyle::kPlain) {
  return rates.errors_per_second > 0 ? LineStyle::kError : otherwise;
}

// These go with traffic_rows().
std::vector<LineStyle> traffic_styles(const view::ModelTraffic& model) {
  if (!model.canary) return {style_of(model.all)};
  return {style_of(model.all), style_of(model.stable), style_of(*model.canary, LineStyle::kCanary)};
}

StyledText traffic_table(const std::vector<view::ModelTraffic>& models, const TextOptions& options,
                         std::size_t rows_max) {
  if (models.empty()) return {"No adapter has had a request.\n"};
  std::vector<ui::TableRow> table{
      {"MODEL", "VERSION", "REQ/S", "ERRORS", "TTFT P50", "TTFT P95", "HITS", "ACTIVE"}};
  if (options.wide) table.front().emplace_back("TTFT P99");
  const bool has_tokens = std::ranges::any_of(
      models, [](const view::ModelTraffic& model) { return model.tokens.has_value(); });
  if (has_tokens) table.front().insert(table.front().end(), {"IN/S", "OUT/S", "CACHED"});
  const bool has_bases = has_namesakes(models);
  if (has_bases) table.front().emplace(table.front().begin() + 1, "BASE MODEL");
  if (options.ns.empty()) table.front().emplace(table.front().begin(), "NAMESPACE");
  StyledText styled{.styles = {{0, LineStyle::kHeading}}};
  std::string rest;
  for (std::size_t i = 0; i < models.size() && rest.empty(); ++i) {
    const std::vector<ui::TableRow> rows = traffic_rows(models[i], options, has_tokens, has_bases);
    const std::size_t for_the_rest = i + 1 < models.size() ? 1 : 0;
    if (table.size() + rows.size() + for_the_rest > rows_max) {
      rest = fmt::format("and {} more\n", models.size() - i);
    } else {
      std::size_t line = table.size();
      for (const LineStyle style : traffic_styles(models[i])) styled.styles[line++] = style;
      table.insert(table.end(), rows.begin(), rows.end());
    }
  }
  styled.text = ui::fitted_table(std::move(table), options.columns,
                                 {"TTFT P50", "IN/S", "OUT/S", "HITS", "ACTIVE", "CACHED"}) +
                rest;
  return styled;
}

// It begins with an empty line, and is "" if there is no tenant or no room for one.
StyledText tenant_table(const view::Traffic& traffic, const TextOptions& options,
                        std::size_t rows_max) {
  constexpr std::size_t kOtherRows = 2;  // the empty line and the titles
  std::size_t shown = std::min(traffic.tenants.size(), rows_max - std::min(rows_max, kOtherRows));
  if (shown < traffic.active_tenants && shown + kOtherRows == rows_max && shown > 0) --shown;
  if (shown == 0) return {};
  StyledText styled{.styles = {{1, LineStyle::kHeading}}};
  const bool are_models = std::ranges::all_of(traffic.tenants, &view::TenantTraffic::is_model);
  std::vector<ui::TableRow> table{{are_models ? "OTHER MODEL" : "TENANT", "REQ/S", "ERRORS",
                                   "TTFT AVG", "ACTIVE", "IN/S", "OUT/S", "CACHED"}};
  if (!are_models) table.front().insert(table.front().begin() + 3, "LIMITED");
  if (options.ns.empty()) table.front().emplace(table.front().begin(), "NAMESPACE");
  for (std::size_t i = 0; i < shown; ++i) {
    const view::TenantTraffic& tenant = traffic.tenants[i];
    ui::TableRow row{fitted_name(tenant.name, options),
                     fmt::format("{:.1f}", tenant.all.requests_per_second),
                     errors_text(tenant.all)};
    if (!are_models) row.push_back(share_of_requests(tenant.limited_per_second, tenant.all));
    row.push_back(tenant.mean_first_token ? seconds_text(*tenant.mean_first_token) : "-");
    row.push_back(fmt::format("{:.0f}", tenant.in_flight));
    add_token_cells(tenant.tokens, row);
    if (options.ns.empty()) row.insert(row.begin(), tenant.ns);
    table.push_back(std::move(row));
    styled.styles[table.size()] = style_of(tenant.all);
  }
  const std::size_t hidden = traffic.active_tenants - shown;
  styled.text = "\n" +
                ui::fitted_table(std::move(table), options.columns,
                                 {"ACTIVE", "IN/S", "TTFT AVG", "OUT/S", "ERRORS"}) +
                (hidden == 0 ? "" : fmt::format("and {} more\n", hidden));
  return styled;
}

std::size_t rows_left(std::size_t rows, const StyledText& text) {
  return rows - std::min(rows, text.lines());
}

// One line if the numbers are old or incomplete.
std::string sampling_warning(const view::View& view) {
  if (view.connection.state != view::Connection::State::kConnected)
    return view.connection.message.empty() ? "" : view.connection.message + "\n";
  const auto unread = std::ranges::find_if(
      view.gateways, [](const view::Gateway& gateway) { return !gateway.problem.empty(); });
  if (unread == view.gateways.end()) {
    const bool is_partial = std::ranges::any_of(view.gateways, &view::Gateway::is_forbidden);
    return is_partial && !view.notices.empty() ? view.notices.front() + "\n" : "";
  }
  return fmt::format("Gateway {}: {}\n", unread->name, unread->problem);
}

}  // namespace

Result<> check_gateways(const view::View& view, const TextOptions& options) {
  if (!view.is_complete || view.traffic) return {};
  if (!std::ranges::all_of(view.gateways, &view::Gateway::is_forbidden)) return {};
  if (!view.notices.empty()) return fail(Error::Kind::kForbidden, view.notices.front());
  return fail(Error::Kind::kNotFound,
              fmt::format("only a gateway measures requests, and {}. To add one to a graph:\n  {}\n"
                          "`{}` works without one.",
                          options.ns.empty() ? "no namespace has one"
                                             : "namespace " + options.ns + " has none",
                          options.commands.kubectl({"annotate", "dynamographdeployment", "GRAPH",
                                                    "dynamod.dev/gateway=true"}),
                          options.commands.plugin({"status"})));
}

StyledText top_screen(const view::View& view, const TextOptions& options, std::size_t rows) {
  StyledText text;
  text.add(sampling_warning(view), LineStyle::kWarning);
  // Requests are the subject here, so downloads get a third of the screen.
  const std::string downloads = downloads_text(view, options.ns, rows / 3);
  if (!view.traffic) {
    text.add("Waiting for two samples of the gateways' metrics...\n" + downloads);
    return text;
  }
  const view::Traffic& traffic = *view.traffic;
  text.styles[text.lines()] = style_of(traffic.all, LineStyle::kStrong);
  text.add(totals_text(traffic) + tokens_text(traffic));
  text.add(load_text(view, options));
  text.add(symptoms_text(view, options), LineStyle::kWarning);
  text.add(downloads + "\n");
  // Each table has half of the rows, and those that the other does not need.
  const std::size_t left = rows_left(rows, text);
  text.add(traffic_table(traffic.models, options,
                         rows_left(left, tenant_table(traffic, options, left / 2))));
  text.add(tenant_table(traffic, options, rows_left(rows, text)));
  return text;
}

std::string top_text(const view::View& view, const TextOptions& options, std::size_t rows) {
  return top_screen(view, options, rows).text;
}

}  // namespace dynamod::overview
