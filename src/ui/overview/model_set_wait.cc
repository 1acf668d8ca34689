#include "ui/overview/model_set_wait.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <ranges>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/system/clock.h"
#include "kinds/model/reasons.h"
#include "ui/overview/add_progress.h"
#include "ui/plugin/output_text.h"
#include "ui/terminal_text.h"
#include "ui/view/view.h"

namespace dynamod::overview {

namespace {

using AwaitState = AwaitedModel::State;

constexpr std::size_t kObstaclesMax = 3;
constexpr std::size_t kModelsLoggedMax = 8;  // The steps of more models would drown a log.
constexpr std::size_t kSetParts = 10;

std::vector<std::string> obstacles_of(const view::View& view, const view::Model& model) {
  std::vector<std::string> lines;
  std::set<std::string_view> problems;  // The pods of one workload share theirs.
  // A pod that crashes says more than one that starts.
  for (const bool is_crashing : {true, false}) {
    const auto add = [&](const auto& pod) {
      if (!pod.is_ready && pod.keeps_crashing == is_crashing && !pod.problem.empty() &&
          lines.size() < kObstaclesMax && problems.insert(pod.problem).second)
        lines.push_back(pod.name + ": " + pod.problem);
    };
    if (model.reason == kinds::Reason::kNoGateway) std::ranges::for_each(view.gateways, add);
    for (const view::Worker& worker : view.workers) {
      // The progress of base weights has these workers already.
      if (worker.base == model.base && !(model.weights && !worker.weights_reason.empty()))
        add(worker);
    }
  }
  return lines;
}

AwaitState state_after(AddOutcome outcome) {
  if (outcome == AddOutcome::kWaiting) return AwaitState::kWaiting;
  return outcome == AddOutcome::kReady ? AwaitState::kReady : AwaitState::kFailed;
}

std::size_t count_in_state(const std::vector<AwaitedModel>& models, AwaitState state) {
  return static_cast<std::size_t>(std::ranges::count(models, state, &AwaitedModel::state));
}

std::string with_line_prefix(std::string_view prefix, const std::string& lines) {
  std::string text;
  for (const auto line : std::views::split(lines, '\n')) {
    if (!line.empty()) text.append(prefix).append(line.begin(), line.end()).append("\n");
  }
  return text;
}

}  // namespace

std::string cause_text(const AwaitedModel& model) {
  std::string text = model.last.summary;
  // For an unready pod, the model's own message only repeats the first of the obstacles.
  const bool is_repeated =
      !model.obstacles.empty() && (model.last.reason == kinds::Reason::kPodNotReady ||
                                   model.last.reason == kinds::Reason::kNoReadyEndpoints);
  if (!model.last.message.empty() && !is_repeated) text += "\n  " + model.last.message;
  for (const std::string& obstacle : model.obstacles) text += "\n  " + obstacle;
  return text;
}

ModelSetWait::ModelSetWait(std::string ns, std::vector<AwaitedModel> models)
    : ns_(std::move(ns)), models_(std::move(models)) {}

void ModelSetWait::take(const view::View& view, SteadyTime now) {
  for (AwaitedModel& awaited : models_) {
    if (awaited.state != AwaitState::kWaiting) continue;
    const view::Model* model = view.find_model(ns_, awaited.name);
    if (model == nullptr || model->uid != awaited.uid ||
        model->reason == kinds::Reason::kDeleting) {
      awaited.state = AwaitState::kDeleted;
      awaited.obstacles.clear();
      continue;
    }
    awaited.last = *model;
    awaited.state = state_after(judges_[awaited.name].judge(view, *model, now));
    awaited.obstacles.clear();
    if (awaited.state != AwaitState::kReady) awaited.obstacles = obstacles_of(view, *model);
  }
}

bool ModelSetWait::has_ended() const {
  return count_in_state(models_, AwaitState::kWaiting) == 0;
}

std::string ModelSetWait::headline() const {
  const std::size_t failed = count_in_state(models_, AwaitState::kFailed);
  return fmt::format("{} of {} models are ready{}.\n", count_in_state(models_, AwaitState::kReady),
                     models_.size(), failed == 0 ? "" : fmt::format(", and {} failed", failed));
}

std::set<std::string> ModelSetWait::obstacles() const {
  std::set<std::string> lines;
  for (const AwaitedModel& model : models_) {
    if (model.state != AwaitState::kWaiting) continue;
    for (const std::string& obstacle : model.obstacles) {
      if (lines.size() < kObstaclesMax) lines.insert(obstacle);
    }
  }
  return lines;
}

std::string ModelSetWait::screen(std::size_t rows, std::size_t columns) const {
  std::string causes;
  for (const std::string& obstacle : obstacles()) {
    const std::string lines = ui::wrapped("  ", obstacle, columns - 1);
    const auto count = static_cast<std::size_t>(std::ranges::count(lines, '\n'));
    if (2 * count > rows) continue;  // The models keep their share of a low screen.
    causes += lines;
    rows -= count;
  }
  if (models_.size() == 1) return progress_bars(models_.front().last, rows) + causes;
  std::vector<ui::TableRow> table;
  std::size_t hidden = 0;
  for (const AwaitState state : {AwaitState::kFailed, AwaitState::kWaiting}) {
    for (const AwaitedModel& model : models_) {
      if (model.state != state) continue;
      if (table.size() + 2 >= rows) {
        ++hidden;
        continue;
      }
      table.push_back({"  " + model.name,
                       fmt::format("{}/{}", model.last.ready_endpoints, model.last.total_endpoints),
                       model.last.summary});
    }
  }
  return headline() + ui::aligned_table(std::move(table)) +
         (hidden == 0 ? "" : fmt::format("  and {} more\n", hidden)) + causes;
}

std::string ModelSetWait::new_lines() {
  std::string lines;
  if (models_.size() > kModelsLoggedMax) {
    const std::size_t ended = models_.size() - count_in_state(models_, AwaitState::kWaiting);
    if (logged_.insert(std::to_string(ended * kSetParts / models_.size())).second)
      lines = headline();
  } else {
    for (const AwaitedModel& model : models_) {
      if (model.state == AwaitState::kDeleted) continue;
      lines += with_line_prefix(models_.size() == 1 ? "" : model.name + ": ",
                                steps_[model.name].since_last(model.last));
    }
  }
  for (const std::string& obstacle : obstacles()) {
    if (logged_.insert(obstacle).second) lines += obstacle + "\n";
  }
  return lines;
}

}  // namespace dynamod::overview
