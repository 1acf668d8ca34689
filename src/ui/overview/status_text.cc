// The parts are built once, and printed with ever fewer rows until they fit.
#include "ui/overview/status_text.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <ranges>
#include <set>
#include <span>
#include <utility>

#include <fmt/format.h>

#include "base/text/size.h"
#include "base/text/utf8.h"
#include "ui/overview/activity_text.h"
#include "ui/overview/overview_document.h"
#include "ui/overview/status_table.h"
#include "ui/overview/weights_text.h"
#include "ui/plugin/output_text.h"
#include "ui/terminal_text.h"
#include "ui/view/stops.h"

namespace dynamod::overview {

namespace {

using ui::or_dash;

constexpr std::size_t kAttentionShownMax = 5;
constexpr std::size_t kAttentionOnScreenMax = 4;  // each may take five of 24 lines
constexpr std::size_t kRowsShownMax = 15;
constexpr std::size_t kNotesShownMax = 5;
constexpr std::string_view kUnreadyPodsTitle = "Other pods that are not ready:\n";
constexpr std::size_t kScreenLines = 23;  // The shell's prompt takes the last one.

std::string slots_text(std::uint64_t used, std::uint64_t limit) {
  return limit == 0 ? std::to_string(used) : fmt::format("{}/{}", used, limit);
}

StatusRow base_status_row(const view::Base& base) {
  const std::string state(to_string(base.idle_state));
  const bool is_ready = base.workers > 0 && base.ready_workers == base.workers &&
                        base.ready_adapters == base.adapters;
  return {base.ns,
          is_ready || base.is_idle_or_waking() ? 1 : 0,
          state.empty() ? (is_ready ? "Ready" : "NotReady") : state,
          {base.name,
           fmt::format("{}/{}{}", base.ready_workers, base.workers,
                       state.empty() ? "" : " (" + state + ")"),
           fmt::format("{}/{}", base.serving_adapters, base.adapters),
           slots_text(base.slots_used, base.slots)}};
}

StatusRow worker_status_row(const view::Worker& worker) {
  std::string status = worker.is_ready ? "Ready" : "NotReady";
  if (worker.is_waking) status = "Waking";
  if (!worker.weights_reason.empty())
    status = (worker.weights_failed ? "Failed: " : "Starting: ") + worker.weights_reason;
  if (worker.is_terminating) status = "Terminating";
  if (!worker.sickness.empty() && !worker.is_waking) status = "Sick: " + worker.sickness;
  return {worker.ns,
          status == "Ready" ? 1 : 0,
          status,
          {worker.name, worker.base, status,
           slots_text(worker.kept + worker.on_demand, worker.slots.host),
           worker.is_live ? std::to_string(worker.on_demand) : "-"},
          {or_dash(worker.engine), std::to_string(worker.restarts), or_dash(worker.node),
           or_dash(worker.problem)}};
}

StatusRow gateway_status_row(const view::Gateway& gateway) {
  const std::string status = gateway.is_ready ? "Ready" : "NotReady";
  return {gateway.ns,
          gateway.is_ready ? 1 : 0,
          status,
          {gateway.name, status, gateway.requires_keys ? "required" : "not required"},
          {or_dash(gateway.problem)}};
}

std::string canary_cell(const view::Model& model) {
  if (!model.canary) return "-";
  if (model.canary->is_ready || model.canary->reason.empty())
    return fmt::format("{}%", model.canary->weight);
  return model.canary->reason;
}

// `now` is absent if no model has a last use, which leaves that column out.
StatusRow model_status_row(const view::Model& model, std::optional<WallTime> now) {
  std::set<std::string_view> holders;
  for (const view::Copy& copy : model.copies) {
    if (copy.role != view::CopyRole::kCanary &&
        (copy.state == view::CopyState::kLoaded || copy.holds_previous))
      holders.insert(copy.worker);
  }
  const std::string health(to_string(model.health));
  const int interest = model.canary ? 0 : (model.warnings.empty() ? 2 : 1);
  const int rank = 1 + (3 * std::to_underlying(model.health)) + interest;
  StatusRow row{model.ns,
                model.symptom && model.symptom->is_severe ? 0 : rank,
                model.canary ? health + " with a canary" : health,
                {model.shown_name(), model.base, state_with_warnings(model),
                 model.is_lora ? std::string(model.policy) : "-",
                 model.is_lora ? std::to_string(holders.size()) : "-", canary_cell(model)},
                {model.name, or_dash(ui::short_digest(model.digest)), or_dash(model.source)}};
  if (now) row.cells.push_back(last_use_cell(model, *now));
  return row;
}

template <class Item>
std::vector<StatusRow> status_rows(const std::vector<Item>& items, const auto& row) {
  std::vector<StatusRow> rows;
  rows.reserve(items.size());
  for (const Item& item : items) rows.push_back(row(item));
  return rows;
}

StatusTable gateway_table(const view::View& view) {
  return {{.cells = {"GATEWAY", "STATUS", "API KEYS"}, .wide_cells = {"PROBLEM"}},
          status_rows(view.gateways, gateway_status_row)};
}

std::string gateways_line(const view::View& view) {
  const auto all = std::ssize(view.gateways);
  if (all == 0) return "";
  const auto open = std::ranges::count(view.gateways, false, &view::Gateway::requires_keys);
  return fmt::format("Gateways: {} of {} ready; API keys are {}required{}.\n",
                     std::ranges::count(view.gateways, true, &view::Gateway::is_ready), all,
                     open == 0 ? "" : "not ",
                     open == 0 || open == all ? "" : fmt::format(" by {}", open));
}

// Returns "" unless all base models have the same URL.
std::string common_url(const std::vector<std::string>& urls) {
  return !urls.empty() && std::ranges::count(urls, urls.front()) == std::ssize(urls) ? urls.front()
                                                                                     : "";
}

StatusTable base_table(const view::View& view, const std::vector<std::string>& urls) {
  std::vector<StatusRow> rows = status_rows(view.bases, base_status_row);
  const bool has_common_url = !common_url(urls).empty();
  for (std::size_t i = 0; i < urls.size() && !has_common_url; ++i)
    rows.at(i).note = urls[i].empty() ? "" : "  URL: " + urls[i];
  return {{.cells = {"BASE MODEL", "WORKERS", "ADAPTERS", "SLOTS"}}, std::move(rows)};
}

StatusTable worker_table(const view::View& view) {
  return {{.cells = {"WORKER", "BASE MODEL", "STATUS", "SLOTS", "ON DEMAND"},
           .wide_cells = {"ENGINE", "RESTARTS", "NODE", "PROBLEM"}},
          status_rows(view.workers, worker_status_row)};
}

StatusTable model_table(const view::View& view) {
  const bool has_uses = std::ranges::any_of(
      view.models, [](const view::Model& model) { return model.watched_since || model.last_used; });
  StatusRow header{.cells = {"MODEL", "BASE MODEL", "STATUS", "PLACEMENT", "COPIES", "CANARY"},
                   .wide_cells = {"OBJECT", "DIGEST", "SOURCE"}};
  if (has_uses) header.cells.emplace_back("LAST USED");
  const auto row = [&](const view::Model& model) {
    return model_status_row(model, has_uses ? std::optional(view.time) : std::nullopt);
  };
  return {std::move(header), status_rows(view.models, row)};
}

std::string bytes_cell(std::uint64_t bytes) {
  return bytes == 0 ? "-" : size_text(bytes);
}

StatusRow weights_status_row(const view::Model& model, bool is_wide) {
  const view::Weights& weights = *model.weights;
  return {model.ns,
          std::to_underlying(model.health),
          std::string(to_string(model.health)),
          {model.name, or_dash(is_wide ? weights.revision : short_revision(weights.revision)),
           or_dash(is_wide ? weights.digest : ui::short_digest(weights.digest)),
           bytes_cell(weights.size_bytes),
           fmt::format("{}/{}", weights.ready_workers, weights.total_workers)},
          {std::to_string(weights.files), std::to_string(weights.code_files)}};
}

// A failed worker shows no progress, which would look like a download.
StatusRow starting_status_row(const view::Model& model, const view::StartingWorker& worker) {
  const std::uint64_t size = model.weights->size_bytes;
  const double share = static_cast<double>(std::min(worker.done_bytes, size)) /
                       static_cast<double>(std::max<std::uint64_t>(size, 1));
  return {model.ns,
          worker.has_failed ? 0 : 1,
          weights_step(worker),
          {worker.name, model.name, weights_step(worker),
           worker.has_failed || size == 0 ? "-" : fmt::format("{}%", static_cast<int>(share * 100)),
           bytes_cell(worker.source_bytes), bytes_cell(worker.peer_bytes)},
          {or_dash(worker.message)}};
}

StatusTable weights_table(const view::View& view, bool is_wide) {
  std::vector<StatusRow> rows;
  for (const view::Model& model : view.models) {
    if (model.weights) rows.push_back(weights_status_row(model, is_wide));
  }
  return {{.cells = {"WEIGHTS", "REVISION", "DIGEST", "SIZE", "VERIFIED"},
           .wide_cells = {"FILES", "PYTHON FILES"}},
          std::move(rows)};
}

StatusTable starting_table(const view::View& view) {
  std::vector<StatusRow> rows;
  for (const view::Model& model : view.models) {
    if (!model.weights) continue;
    for (const view::StartingWorker& worker : model.weights->workers)
      rows.push_back(starting_status_row(model, worker));
  }
  return {{.cells = {"STARTING WORKER", "NEEDS", "STATUS", "DONE", "FROM SOURCE", "FROM PEERS"},
           .wide_cells = {"MESSAGE"}},
          std::move(rows)};
}

std::string unlisted_workers_line(const view::View& view) {
  std::size_t count = 0;
  for (const view::Model& model : view.models)
    count += model.weights ? model.weights->unlisted_workers() : 0;
  return count == 0 ? "" : fmt::format("and {} more that no status lists\n", count);
}

// Returns an empty line, `title` and the first `shown` lines, or "" if there are none.
std::string first_lines(std::string_view title, const std::vector<std::string>& lines,
                        std::size_t shown) {
  if (lines.empty()) return "";
  std::string text = fmt::format("\n{}", title);
  for (const std::string& line : std::span(lines).first(std::min(shown, lines.size())))
    text += line + "\n";
  return shown >= lines.size() ? text : text + fmt::format("and {} more\n", lines.size() - shown);
}

std::size_t attention_limit(const TextOptions& options) {
  if (options.wide) return view::kAttentionMax;
  return options.columns == 0 ? kAttentionShownMax : kAttentionOnScreenMax;
}

std::string first_attention(const view::View& view, const TextOptions& options, std::size_t limit) {
  if (view.attention.empty()) {
    return view.sees_requests ? "Nothing needs attention.\n"
                              : "No problem was found, but requests could not be checked.\n";
  }
  const std::size_t shown = std::min(view.attention.size(), limit);
  const std::size_t width = options.columns == 0 ? SIZE_MAX : options.columns;
  std::string text = fmt::format("Needs attention ({}):\n", view.attention_total);
  for (const view::Attention& item : std::span(view.attention).first(shown)) {
    const view::Model* model = item.subject == view::Attention::Subject::kModel
                                   ? view.find_model(item.ns, item.name)
                                   : nullptr;
    text += ui::wrapped(
        "  ",
        fmt::format("{}: {} {}{}: {}", severity_word(item), subject_word(item),
                    ui::terminal_line(model == nullptr ? item.name : model->shown_name()),
                    options.ns != item.ns && !item.ns.empty() ? " in " + item.ns : "",
                    item.summary),
        width);
    // The command shows all of it.
    const std::string_view start = options.columns == 0
                                       ? std::string_view(item.message)
                                       : cut_utf8(item.message, (2 * options.columns) - 24);
    if (!start.empty())
      text += ui::wrapped(
          "    ", std::string(start) + (start.size() < item.message.size() ? "..." : ""), width);
    text += "    run: " + item.command + "\n";
  }
  if (shown < view.attention_total)
    text += fmt::format("  and {} more\n", view.attention_total - shown);
  return text;
}

// How many rows each part of the screen shows at most.
struct RowLimits {
  std::size_t bases = kRowsShownMax;
  std::size_t workers = kRowsShownMax;
  std::size_t weights = kRowsShownMax;
  std::size_t starting = kRowsShownMax;
  std::size_t models = kRowsShownMax;
  std::size_t unused = 1;
  std::size_t comparisons = kNotesShownMax;
  std::size_t notes = kNotesShownMax;
  std::size_t attention = 0;
};

class StatusScreen {
 public:
  // All three outlive the screen.
  StatusScreen(const view::View& view, const TextOptions& options, const StatusExtras& extras)
      : view_(view),
        options_(options),
        extras_(extras),
        bases_(base_table(view, extras.urls)),
        workers_(worker_table(view)),
        weights_(weights_table(view, options.wide)),
        starting_(starting_table(view)),
        models_(model_table(view)) {
    if (options.wide || view.bases.size() > 1) return;
    workers_.drop_column("BASE MODEL");
    models_.drop_column("BASE MODEL");
  }

  [[nodiscard]] std::string text(const RowLimits& limits) const {
    // The empty line at the start of each part separates it from the one before.
    const bool has_other_trouble = view_.attention.empty() && !extras_.unready_pods.empty();
    const std::string attention =
        (has_other_trouble ? "" : "\n" + first_attention(view_, options_, limits.attention)) +
        first_lines(kUnreadyPodsTitle, extras_.unready_pods, limits.notes);
    const std::string tables = fleet_text(limits) + models_text(limits);
    const std::string text = options_.columns == 0 ? attention + tables : tables + attention;
    return extras_.heading.empty() ? text.substr(1) : extras_.heading + text;
  }

  [[nodiscard]] bool fits(std::string_view text) const {
    const std::size_t columns = options_.columns;
    if (columns == 0) return std::cmp_less_equal(std::ranges::count(text, '\n'), kScreenLines);
    const std::string lines = ui::wrapped_lines(text.substr(0, text.size() - 1), columns);
    std::size_t rows = 0;
    for (const auto line : std::views::split(lines, '\n')) {
      const std::size_t width = ui::text_width({line.begin(), line.end()});
      rows += std::max<std::size_t>(1, (width + columns - 1) / columns);
    }
    return rows <= kScreenLines;
  }

 private:
  [[nodiscard]] std::string fleet_text(const RowLimits& limits) const {
    std::string text = bases_.text(limits.bases, options_);
    if (const std::string url = common_url(extras_.urls); !url.empty())
      text += "URL: " + url + "\n";
    if (!options_.wide && !view_.gateways.empty())
      text += (text.empty() ? "\n" : "") + gateways_line(view_);
    text += workers_.text(limits.workers, options_);
    if (options_.wide) text += gateway_table(view_).text(SIZE_MAX, options_);
    return text + weights_.text(limits.weights, options_) +
           starting_.text(limits.starting, options_) + unlisted_workers_line(view_);
  }

  [[nodiscard]] std::string models_text(const RowLimits& limits) const {
    std::string text = models_.text(limits.models, options_);
    if (limits.unused > 0) text += unused_text(view_);
    text += comparison_text(view_, options_, limits.comparisons);
    if (view_.models.empty()) {
      text += fmt::format("\nThere are no models yet. `{}` adds one.\n",
                          options_.commands.plugin({"add", "NAME", "URI"}));
    }
    std::vector<std::string> stops;
    stops.reserve(view_.stops.size());
    for (const view::Stop& stop : view_.stops) stops.push_back(view::stop_text(stop, view_.time));
    return text + first_lines("", view_.graph_notes, limits.notes) +
           first_lines("", stops, limits.notes);
  }

  const view::View& view_;
  const TextOptions& options_;
  const StatusExtras& extras_;
  StatusTable bases_;
  StatusTable workers_;
  StatusTable weights_;
  StatusTable starting_;
  StatusTable models_;
};

// Each step lowers one limit, a row at a time, down to a number. The least useful rows go first.
auto shrinking_steps(const view::View& view) {
  using Step = std::pair<std::size_t RowLimits::*, std::size_t>;
  const bool all_serve = std::ranges::all_of(
      view.workers, [](const view::Worker& worker) { return worker_status_row(worker).rank > 0; });
  const auto errors = static_cast<std::size_t>(std::ranges::count(
      view.attention, view::Attention::Severity::kError, &view::Attention::severity));
  return std::to_array<Step>({{&RowLimits::workers, 4},
                              {&RowLimits::weights, 3},
                              {&RowLimits::starting, 3},
                              {&RowLimits::comparisons, 1},
                              {&RowLimits::notes, 3},
                              {&RowLimits::bases, 4},
                              {&RowLimits::models, 4},
                              {&RowLimits::workers, all_serve ? 0 : 2},
                              {&RowLimits::unused, 0},
                              {&RowLimits::bases, 2},
                              {&RowLimits::weights, 0},
                              {&RowLimits::models, 2},
                              {&RowLimits::comparisons, 0},
                              {&RowLimits::attention, std::max<std::size_t>(errors, 2)}});
}

bool has_nothing(const view::View& view) {
  return view.bases.empty() && view.gateways.empty() && view.models.empty() &&
         view.graph_notes.empty() && view.stops.empty() &&
         std::ranges::none_of(view.attention, [](const view::Attention& item) {
           return item.subject == view::Attention::Subject::kModel ||
                  item.subject == view::Attention::Subject::kGraph;
         });
}

std::string nothing_text(const TextOptions& options) {
  if (options.ns.empty()) return "No namespace has workers or models.\n";
  return fmt::format("Namespace {} has no workers and no models. `{}` shows all namespaces.\n",
                     options.ns, options.commands.in("").plugin({"status", "-A"}));
}

}  // namespace

std::string state_cell(const view::Model& model) {
  if (model.is_kept) return "Kept, not served";
  const std::string health(to_string(model.health));
  if (model.health == view::Health::kIdle) return model.reason;  // It is Idle or Waking.
  return model.reason == health ? health : health + ": " + model.reason;
}

std::string state_with_warnings(const view::Model& model) {
  const std::size_t count = model.warnings.size();
  return state_cell(model) + (model.is_unchecked() ? ", unchecked" : "") +
         (count == 0 ? "" : fmt::format(", {} warning{}", count, count == 1 ? "" : "s"));
}

std::string attention_text(const view::View& view, const TextOptions& options) {
  return first_attention(view, options, attention_limit(options));
}

std::string status_text(const view::View& view, const TextOptions& options,
                        const StatusExtras& extras) {
  if (has_nothing(view)) {
    return extras.heading + (extras.heading.empty() ? "" : "\n") + nothing_text(options) +
           first_lines(kUnreadyPodsTitle, extras.unready_pods, kNotesShownMax);
  }
  const StatusScreen screen(view, options, extras);
  RowLimits limits{.attention = attention_limit(options)};
  if (options.wide) {
    limits.bases = limits.workers = limits.weights = limits.starting = SIZE_MAX;
    limits.models = limits.notes = SIZE_MAX;
    return screen.text(limits);
  }
  std::string text = screen.text(limits);
  for (const auto& [limit, least] : shrinking_steps(view)) {
    while (limits.*limit > least && !screen.fits(text)) {
      --(limits.*limit);
      text = screen.text(limits);
    }
  }
  return text;
}

}  // namespace dynamod::overview
