// Unless the text is wide, each part has a limited number of lines.
#include "ui/overview/activity_text.h"

#include <algorithm>
#include <ranges>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/timestamp.h"
#include "base/text/utf8.h"
#include "ui/plugin/output_text.h"
#include "ui/terminal_text.h"

namespace dynamod::overview {

namespace {

using telemetry::Total;

constexpr std::size_t kLoadsShownMax = 3;
constexpr std::size_t kSymptomsShownMax = 2;

std::string short_age(Duration age) {
  using namespace std::chrono_literals;
  if (age >= 48h) return fmt::format("{}d", age / 24h);
  if (age >= 2h) return fmt::format("{}h", age / 1h);
  if (age >= 2min) return fmt::format("{}m", age / 1min);
  return fmt::format("{}s", std::max(age, Duration()) / 1s);
}

// Cuts `rows` down, and returns the line that counts the others.
template <class Row>
std::string keep_first(std::vector<Row>& rows, std::size_t count, const TextOptions& options) {
  if (options.wide || rows.size() <= count) return "";
  const std::size_t hidden = rows.size() - count;
  rows.resize(count);
  return fmt::format("and {} more; -o wide lists all\n", hidden);
}

// A live screen would cut a long line.
std::string wrapped(std::string_view line, const TextOptions& options) {
  return ui::wrapped_lines(line, options.columns == 0 ? 0 : options.columns - 1) + "\n";
}

std::string qualified_name(const auto& row, const TextOptions& options) {
  return fitted_name(options.ns.empty() ? row.ns + "/" + row.name : row.name, options);
}

ui::TableRow version_row(std::string name, const telemetry::VersionTotals& totals) {
  const auto mean = [&totals](Total part, Total whole) -> std::optional<double> {
    if (totals[whole] == 0) return std::nullopt;
    return static_cast<double>(totals[part]) / static_cast<double>(totals[whole]);
  };
  const auto first_token = mean(Total::kFirstTokenMicroseconds, Total::kAnswers);
  const auto output = mean(Total::kOutputTokens, Total::kAnswers);
  ui::TableRow row{std::move(name), std::to_string(totals[Total::kRequests]),
                   percent_text(mean(Total::kErrors, Total::kRequests)),
                   first_token ? seconds_text(*first_token / 1e6) : "-",
                   output ? fmt::format("{:.0f}", *output) : "-"};
  for (const Total reason :
       {Total::kStop, Total::kLength, Total::kToolCalls, Total::kOtherFinish}) {
    const std::optional<double> share = mean(reason, Total::kAnswers);
    row.push_back(share ? fmt::format("{:.0f}%", 100 * *share) : "-");
  }
  return row;
}

}  // namespace

std::string seconds_text(double seconds) {
  return seconds < 0.9995 ? fmt::format("{:.0f}ms", seconds * 1000)
                          : fmt::format("{:.1f}s", seconds);
}

std::string percent_text(std::optional<double> share) {
  return share ? fmt::format("{:.1f}%", *share * 100) : "-";
}

std::string fitted_name(std::string_view name, const TextOptions& options) {
  constexpr std::size_t kHalfMin = 8;
  const std::size_t half = std::max(kHalfMin, options.columns / 7);
  if (options.columns == 0 || name.size() <= (2 * half) + 3) return std::string(name);
  return fmt::format("{}...{}", cut_utf8(name, half),
                     name.substr(cut_utf8(name, name.size() - half).size()));
}

std::string last_use_cell(const view::Model& model, WallTime now) {
  if (model.last_used) return short_age(now - *model.last_used) + " ago";
  return model.watched_since ? "unused" : "-";
}

std::string unused_text(const view::View& view) {
  std::optional<WallTime> since;
  std::size_t adapters = 0;
  std::size_t unused = 0;
  for (const view::Base& base : view.bases) {
    if (!base.watched_since) continue;
    since = std::max(since, base.watched_since);
    adapters += base.adapters;
    unused += base.unused_adapters;
  }
  if (!since) return "";
  return fmt::format("\nUnused adapters: {} of {}, watched since {} ({}).\n", unused, adapters,
                     format_time(*since), short_age(view.time - *since));
}

std::string comparison_text(const view::View& view, const TextOptions& options,
                            std::size_t shown_max) {
  if (shown_max == 0) return "";
  std::vector<std::pair<const view::Model*, telemetry::Comparison>> compared;
  for (const view::Model& model : view.models) {
    if (model.canary && model.canary->comparison)
      compared.emplace_back(&model, *model.canary->comparison);
  }
  const std::string rest = keep_first(compared, shown_max, options);
  std::string text;
  for (const auto& [model, totals] : compared) {
    text += fmt::format("\nCanary of {}, since {} ({}):\n", qualified_name(*model, options),
                        format_time(totals.since), short_age(view.time - totals.since));
    text += ui::aligned_table(
        {{"VERSION", "REQUESTS", "ERRORS", "TTFT AVG", "TOKENS", "STOP", "LENGTH", "TOOL", "OTHER"},
         version_row("stable", totals.stable),
         version_row("canary", totals.canary)});
  }
  return text + rest;
}

StyledText load_text(const view::View& view, const TextOptions& options) {
  std::vector<std::pair<const view::Base*, view::Load>> loads;
  for (const view::Base& base : view.bases) {
    if (base.load) loads.emplace_back(&base, *base.load);
  }
  if (loads.empty()) return {};
  std::ranges::sort(loads, {}, [](const auto& one) {
    const auto& [base, load] = one;
    return std::tuple(load.shortage == view::Shortage::kNone, std::string_view(base->ns),
                      std::string_view(base->name));
  });
  const std::string rest = keep_first(loads, kLoadsShownMax, options);
  std::vector<ui::TableRow> table{
      {"BASE MODEL", "WORKERS", "RUNNING", "WAITING", "WAIT AVG", "KV CACHE"}};
  std::string sentences;
  std::string idle_sentences;
  for (const auto& [base, load] : loads) {
    const std::string name = qualified_name(*base, options);
    table.push_back({name, fmt::format("{}/{}", base->ready_workers, base->workers),
                     std::to_string(load.running), std::to_string(load.waiting),
                     seconds_text(load.wait_seconds),
                     load.kv_cache ? fmt::format("{:.0f}%", 100 * *load.kv_cache) : "-"});
    if (base->is_idle_or_waking()) idle_sentences += wrapped(base->idle_text, options);
    if (load.shortage == view::Shortage::kNone) continue;
    const std::string start = loads.size() > 1 ? ui::terminal_line(name) + ": " : "";
    sentences += wrapped(start + std::string(shortage_text(load)), options);
  }
  for (const view::Attention& item : view.attention) {
    if (item.reason != view::kSlotsShort) continue;
    const std::string start =
        loads.size() > 1 ? ui::terminal_line(qualified_name(item, options)) + ": " : "";
    sentences += wrapped(fmt::format("{}{} {}", start, item.summary, item.message), options);
    sentences += "  run: " + item.command + "\n";
  }
  StyledText text{"\n" + ui::aligned_table(std::move(table)) + rest, {{1, LineStyle::kHeading}}};
  if (sentences.empty() && idle_sentences.empty())
    text.add(fmt::format("{}\n", shortage_text(view::Load())));
  text.add(idle_sentences);
  text.add(sentences, LineStyle::kWarning);
  return text;
}

std::string symptoms_text(const view::View& view, const TextOptions& options) {
  std::vector<std::string> lines;
  for (const view::Attention& item : view.attention) {
    if (item.reason == view::kRequestTrouble && item.subject != view::Attention::Subject::kGateway)
      lines.push_back(qualified_name(item, options) + ": " + item.summary);
  }
  std::string text = keep_first(lines, kSymptomsShownMax, options);
  for (const std::string& line : lines | std::views::reverse)
    text.insert(0, wrapped(ui::terminal_line(line), options));
  std::uint64_t unnamed = 0;
  for (const view::Gateway& gateway : view.gateways) unnamed += gateway.unnamed_errors;
  if (unnamed > 0) {
    text += fmt::format("Recent errors before a model (unknown name, key, limit or memory): {}\n",
                        unnamed);
  }
  return text.empty() ? "" : "\n" + text;
}

}  // namespace dynamod::overview
