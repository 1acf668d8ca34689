// Each section is a function from the view to text.
#include "ui/overview/status_text.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <span>
#include <tuple>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/size.h"
#include "base/text/utf8.h"
#include "ui/overview/activity_text.h"
#include "ui/overview/overview_document.h"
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

struct StatusRow {
  std::string_view ns = {};
  int rank = 0;             // the worst is lowest
  std::string status = {};  // Rows that are left out are counted under this status.
  ui::TableRow cells = {};
  ui::TableRow wide_cells = {};
};

std::string slots_text(std::uint64_t used, std::uint64_t limit) {
  return limit == 0 ? std::to_string(used) : fmt::format("{}/{}", used, limit);
}

// `header` has the titles in place of cells.
std::string status_table(StatusRow header, std::vector<StatusRow> rows,
                         const TextOptions& options) {
  if (rows.empty()) return "";
  std::ranges::sort(
      rows, {}, [](const StatusRow& row) { return std::tie(row.rank, row.ns, row.cells.front()); });
  const std::size_t shown = options.wide ? rows.size() : std::min(rows.size(), kRowsShownMax);
  std::vector<ui::TableRow> table;
  const auto add = [&](StatusRow& row) {
    ui::TableRow& cells = table.emplace_back(std::move(row.cells));
    if (options.ns.empty()) cells.emplace(cells.begin(), row.ns);
    if (options.wide) std::ranges::move(row.wide_cells, std::back_inserter(cells));
  };
  header.ns = "NAMESPACE";
  add(header);
  for (std::size_t i = 0; i < shown; ++i) add(rows[i]);
  // The table of base models cannot lose its first column.
  const std::string_view base =
      table.front().at(options.ns.empty() ? 1 : 0) == "BASE MODEL" ? "" : "BASE MODEL";
  std::string text = "\n" + ui::fitted_table(std::move(table), options.columns,
                                             {base, "PLACEMENT", "ON DEMAND", "NEEDS", "COPIES",
                                              "LAST USED", "CANARY"});
  if (shown == rows.size()) return text;
  std::map<std::string_view, std::size_t> counts;
  for (std::size_t i = shown; i < rows.size(); ++i) ++counts[rows[i].status];
  std::vector<std::string> parts;
  for (const auto& [status, count] : counts) parts.push_back(fmt::format("{} {}", count, status));
  return text + fmt::format("and {} more ({}); -o wide lists all\n", rows.size() - shown,
                            fmt::join(parts, ", "));
}

StatusRow base_status_row(const view::Base& base) {
  const bool is_ready = base.workers > 0 && base.ready_workers == base.workers &&
                        base.ready_adapters == base.adapters;
  return {base.ns,
          is_ready ? 1 : 0,
          is_ready ? "Ready" : "NotReady",
          {base.name, fmt::format("{}/{}", base.ready_workers, base.workers),
           fmt::format("{}/{}", base.ready_adapters, base.adapters),
           slots_text(base.slots_used, base.slots)}};
}

StatusRow worker_status_row(const view::Worker& worker) {
  std::string status = worker.is_ready ? "Ready" : "NotReady";
  if (!worker.weights_reason.empty())
    status = (worker.weights_failed ? "Failed: " : "Starting: ") + worker.weights_reason;
  if (worker.is_terminating) status = "Terminating";
  if (!worker.sickness.empty()) status = "Sick: " + worker.sickness;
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
  const int rank = 1 + (2 * std::to_underlying(model.health)) + (model.canary ? 0 : 1);
  StatusRow row{model.ns,
                model.symptom && model.symptom->is_severe ? 0 : rank,
                health,
                {model.shown_name(), model.base, state_cell(model),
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

std::string gateway_table(const view::View& view, const TextOptions& options) {
  return status_table({.cells = {"GATEWAY", "STATUS", "API KEYS"}, .wide_cells = {"PROBLEM"}},
                      status_rows(view.gateways, gateway_status_row), options);
}

std::string model_table(const view::View& view, const TextOptions& options) {
  const bool has_uses = std::ranges::any_of(
      view.models, [](const view::Model& model) { return model.watched_since || model.last_used; });
  StatusRow header{.cells = {"MODEL", "BASE MODEL", "STATUS", "PLACEMENT", "COPIES", "CANARY"},
                   .wide_cells = {"OBJECT", "DIGEST", "SOURCE"}};
  if (has_uses) header.cells.emplace_back("LAST USED");
  const auto row = [&](const view::Model& model) {
    return model_status_row(model, has_uses ? std::optional(view.time) : std::nullopt);
  };
  return status_table(std::move(header), status_rows(view.models, row), options);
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

std::string weights_tables(const view::View& view, const TextOptions& options) {
  std::vector<StatusRow> models;
  std::vector<StatusRow> workers;
  std::size_t unlisted = 0;
  for (const view::Model& model : view.models) {
    if (!model.weights) continue;
    models.push_back(weights_status_row(model, options.wide));
    for (const view::StartingWorker& worker : model.weights->workers)
      workers.push_back(starting_status_row(model, worker));
    unlisted += model.weights->unlisted_workers();
  }
  std::string text = status_table({.cells = {"WEIGHTS", "REVISION", "DIGEST", "SIZE", "VERIFIED"},
                                   .wide_cells = {"FILES", "PYTHON FILES"}},
                                  std::move(models), options);
  text += status_table(
      {.cells = {"STARTING WORKER", "NEEDS", "STATUS", "DONE", "FROM SOURCE", "FROM PEERS"},
       .wide_cells = {"MESSAGE"}},
      std::move(workers), options);
  if (unlisted > 0) text += fmt::format("and {} more that no status lists\n", unlisted);
  return text;
}

std::string stops_text(const view::View& view, const TextOptions& options) {
  constexpr std::size_t kStopsShownMax = 5;
  const std::size_t shown = std::min(view.stops.size(), options.wide ? SIZE_MAX : kStopsShownMax);
  std::string text = shown == 0 ? "" : "\n";
  for (const view::Stop& stop : std::span(view.stops).first(shown))
    text += view::stop_text(stop, view.time) + "\n";
  if (shown < view.stops.size()) text += fmt::format("and {} more\n", view.stops.size() - shown);
  return text;
}

}  // namespace

std::string state_cell(const view::Model& model) {
  const std::string health(to_string(model.health));
  return model.reason == health ? health : health + ": " + model.reason;
}

std::string attention_text(const view::View& view, const TextOptions& options) {
  if (view.attention.empty()) {
    return view.sees_requests ? "Nothing needs attention.\n"
                              : "No problem was found, but requests could not be checked.\n";
  }
  const std::size_t limit = options.columns == 0 ? kAttentionShownMax : kAttentionOnScreenMax;
  const std::size_t shown =
      std::min(view.attention.size(), options.wide ? view::kAttentionMax : limit);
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

std::string status_text(const view::View& view, const TextOptions& options) {
  if (view.bases.empty() && view.gateways.empty() && view.models.empty() &&
      view.graph_notes.empty() && view.stops.empty() &&
      std::ranges::none_of(view.attention, [](const view::Attention& item) {
        return item.subject == view::Attention::Subject::kModel ||
               item.subject == view::Attention::Subject::kGraph;
      })) {
    if (options.ns.empty()) return "No namespace has workers or models.\n";
    return fmt::format("Namespace {} has no workers and no models. `{}` shows all namespaces.\n",
                       options.ns, options.commands.in("").plugin({"status", "-A"}));
  }
  std::string text = status_table({.cells = {"BASE MODEL", "WORKERS", "ADAPTERS", "SLOTS"}},
                                  status_rows(view.bases, base_status_row), options);
  text += status_table({.cells = {"WORKER", "BASE MODEL", "STATUS", "SLOTS", "ON DEMAND"},
                        .wide_cells = {"ENGINE", "RESTARTS", "NODE", "PROBLEM"}},
                       status_rows(view.workers, worker_status_row), options);
  text += gateway_table(view, options);
  text += weights_tables(view, options);
  text += model_table(view, options) + unused_text(view) + comparison_text(view, options);
  if (view.models.empty()) {
    text += fmt::format("\nThere are no models yet. `{}` adds one.\n",
                        options.commands.plugin({"add", "NAME", "URI"}));
  }
  for (const std::string& note : view.graph_notes) text += fmt::format("\n{}\n", note);
  text += stops_text(view, options);
  const std::string attention = attention_text(view, options);
  return options.columns == 0 ? attention + text : text.substr(1) + "\n" + attention;
}

std::string brief_status_text(const view::View& view, const TextOptions& options) {
  return gateway_table(view, options) + stops_text(view, options) + "\n" +
         attention_text(view, options);
}

}  // namespace dynamod::overview
