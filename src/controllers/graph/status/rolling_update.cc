// The Deployments do the work; their counts tell of it.
#include "controllers/graph/status/rolling_update.h"

#include <algorithm>
#include <chrono>

namespace dynamod::controllers::graph {

namespace {

constexpr const char* kInProgress = "InProgress";

bool is_worker(const ComponentState& component) {
  return component.deployment && kinds::is_worker_type(component.deployment->spec.type);
}

bool has_old_pods(const ComponentState& component) {
  const auto& pods = component.deployment->status.component;
  return pods && pods->replicas > pods->updated_replicas;
}

std::string progress_text(const GraphOutcome& outcome) {
  std::int32_t done = 0;
  std::int32_t wanted = 0;
  for (const ComponentState& component : outcome.components) {
    if (!is_worker(component)) continue;
    const std::int32_t replicas = component.deployment->spec.replicas.value_or(1);
    wanted += replicas;
    const auto& pods = component.deployment->status.component;
    if (!pods || !component.current) continue;
    const std::int32_t old = pods->replicas - pods->updated_replicas;
    done += std::clamp(pods->ready_replicas.value_or(0) - old, 0, replicas);
  }
  return std::to_string(done) + "/" + std::to_string(wanted);
}

}  // namespace

bool is_under_way(const std::optional<kinds::RollingUpdateStatus>& update) {
  return update && update->phase == kInProgress;
}

std::optional<kinds::RollingUpdateStatus> report_rolling_update(
    const kinds::DynamoGraphDeployment& graph, const GraphOutcome& outcome, WallTime now) {
  auto update = graph.status.rolling_update;
  if (outcome.components.empty()) return update;
  bool is_old = outcome.awaits_frontends;
  bool all_serve = true;
  std::vector<std::string> updated;
  for (const ComponentState& component : outcome.components) {
    if (!is_worker(component)) continue;
    is_old = is_old || has_old_pods(component);
    if (serves(component))
      updated.push_back(component.name);
    else
      all_serve = false;
  }
  std::ranges::sort(updated);
  const bool restarts = outcome.restart && outcome.restart->phase == "Restarting";
  const WallTime second = std::chrono::floor<std::chrono::seconds>(now);
  if (is_old && !restarts && !is_under_way(update))
    update = kinds::RollingUpdateStatus{.phase = kInProgress, .start_time = second};
  if (!is_under_way(update)) return update;
  update->updated_components = std::move(updated);
  update->progress = all_serve ? "" : progress_text(outcome);
  if (!all_serve) return update;
  update->phase = "Completed";
  update->end_time = second;
  return update;
}

}  // namespace dynamod::controllers::graph
