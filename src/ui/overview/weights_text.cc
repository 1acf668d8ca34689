// The status has no speed, so a bar shows only how far a worker is.
#include "ui/overview/weights_text.h"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "ui/plugin/output_text.h"
#include "ui/terminal_text.h"

namespace dynamod::overview {

namespace {

constexpr std::size_t kWeightsBarColumns = 10;

std::string weights_bar(const view::StartingWorker& worker, const view::Weights& weights) {
  if (worker.has_failed)
    return weights_step(worker) + (worker.message.empty() ? "" : ": " + worker.message);
  if (weights.size_bytes == 0) return weights_step(worker);
  const double share = static_cast<double>(std::min(worker.done_bytes, weights.size_bytes)) /
                       static_cast<double>(weights.size_bytes);
  const std::string filled(static_cast<std::size_t>(share * kWeightsBarColumns), '=');
  const std::string origin = origin_text(worker);
  return fmt::format("[{:<{}}] {} {}{}", filled, kWeightsBarColumns, weights_step(worker),
                     progress_text(worker, weights), origin.empty() ? "" : " (" + origin + ")");
}

}  // namespace

std::string weights_step(const view::StartingWorker& worker) {
  return worker.has_failed ? "Failed: " + worker.reason : worker.reason;
}

std::string short_revision(const std::string& revision) {
  constexpr std::size_t kDigits = 12;
  return revision.substr(0, revision.find_first_of(":-") + 1 + kDigits);
}

std::string weights_bars(const view::Model& model, std::size_t rows) {
  const view::Weights& weights = *model.weights;
  std::string text = fmt::format(
      "{}/{} workers have verified {}", weights.ready_workers, weights.total_workers,
      weights.revision.empty() ? "its files" : "revision " + short_revision(weights.revision));
  if (!weights.digest.empty()) text += " (" + ui::short_digest(weights.digest) + ")";
  const auto failed = std::ranges::count_if(weights.workers, &view::StartingWorker::has_failed);
  text = ui::terminal_line(text) + (failed == 0 ? ".\n" : fmt::format("; {} failed.\n", failed));
  if (rows < 2) return text;
  const std::size_t starting = weights.workers.size() + weights.unlisted_workers();
  const bool fits = weights.unlisted_workers() == 0 && starting < rows;
  const std::size_t shown = std::min(weights.workers.size(), fits ? starting : rows - 2);
  std::vector<ui::TableRow> bars;
  for (const view::StartingWorker& worker : std::span(weights.workers).first(shown))
    bars.push_back({"  " + worker.name, weights_bar(worker, weights)});
  text += ui::aligned_table(std::move(bars));
  return fits ? text : text + fmt::format("  and {} more\n", starting - shown);
}

std::string downloads_text(const view::View& view, const std::string& ns, std::size_t rows) {
  std::vector<const view::Model*> models;
  for (const view::Model& model : view.models) {
    if (model.weights && !model.weights->workers.empty()) models.push_back(&model);
  }
  if (models.empty() || rows < 2) return "";
  std::ranges::sort(models, {},
                    [](const view::Model* model) { return std::pair(model->health, model); });
  models.resize(std::min(models.size(), rows - 1));
  std::string text = "\n";
  for (const view::Model* model : models) {
    text += fmt::format("Weights {}{}: {}", ui::terminal_line(model->name),
                        ns.empty() ? " in " + model->ns : "",
                        weights_bars(*model, (rows - 1) / models.size()));
  }
  return text;
}

}  // namespace dynamod::overview
