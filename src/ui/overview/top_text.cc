// A model with a canary has a row of its own, and one for each version.
#include "ui/overview/top_text.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "ui/plugin/output_text.h"

namespace dynamod::overview {

namespace {

std::string latency_text(const std::optional<view::Quantiles>& quantiles,
                         double view::Quantiles::* which) {
  if (!quantiles) return "-";
  const double seconds = *quantiles.*which;
  return seconds < 0.9995 ? fmt::format("{:.0f}ms", seconds * 1000)
                          : fmt::format("{:.1f}s", seconds);
}

std::string percent_text(std::optional<double> share) {
  return share ? fmt::format("{:.1f}%", *share * 100) : "-";
}

std::string errors_text(const view::Rates& rates) {
  if (rates.requests_per_second <= 0) return "-";
  return percent_text(std::min(1.0, rates.errors_per_second / rates.requests_per_second));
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

std::vector<ui::TableRow> traffic_rows(const view::ModelTraffic& model,
                                       const TextOptions& options) {
  std::vector<ui::TableRow> rows;
  const auto add = [&](std::string_view version, const view::Rates& rates) {
    const bool is_total = rows.empty();  // gateways do not count the last columns by version
    ui::TableRow row{model.model_name,
                     std::string(version),
                     fmt::format("{:.1f}", rates.requests_per_second),
                     errors_text(rates),
                     latency_text(rates.first_token, &view::Quantiles::p50),
                     latency_text(rates.first_token, &view::Quantiles::p95),
                     is_total ? percent_text(model.hit_rate) : "-",
                     is_total ? fmt::format("{:.0f}", model.in_flight) : "-"};
    if (options.wide) row.push_back(latency_text(rates.first_token, &view::Quantiles::p99));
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

std::string traffic_table(const std::vector<view::ModelTraffic>& models, const TextOptions& options,
                          std::size_t rows_max) {
  if (models.empty()) return "No adapter has had a request.\n";
  std::vector<ui::TableRow> table{
      {"MODEL", "VERSION", "REQ/S", "ERRORS", "TTFT P50", "TTFT P95", "HITS", "ACTIVE"}};
  if (options.wide) table.front().emplace_back("TTFT P99");
  if (options.ns.empty()) table.front().emplace(table.front().begin(), "NAMESPACE");
  std::string rest;
  for (std::size_t i = 0; i < models.size() && rest.empty(); ++i) {
    const std::vector<ui::TableRow> rows = traffic_rows(models[i], options);
    const std::size_t for_the_rest = i + 1 < models.size() ? 1 : 0;
    if (table.size() + rows.size() + for_the_rest > rows_max) {
      rest = fmt::format("and {} more\n", models.size() - i);
    } else {
      table.insert(table.end(), rows.begin(), rows.end());
    }
  }
  return ui::fitted_table(std::move(table), options.columns, {"TTFT P50", "HITS", "ACTIVE"}) + rest;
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

std::string top_text(const view::View& view, const TextOptions& options, std::size_t rows) {
  std::string text = sampling_warning(view);
  if (!view.traffic) return text + "Waiting for two samples of the gateways' metrics...\n";
  text += totals_text(*view.traffic) + "\n";
  const auto used = static_cast<std::size_t>(std::ranges::count(text, '\n'));
  return text + traffic_table(view.traffic->models, options, rows - std::min(rows, used));
}

}  // namespace dynamod::overview
