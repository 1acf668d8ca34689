#include "controllers/graph/idle/role_start.h"

#include <chrono>
#include <cstdint>
#include <memory>

#include "base/document/json_fields.h"
#include "controllers/graph/status/pod_trouble.h"
#include "controllers/graph/status/report_graph.h"
#include "controllers/graph/workload/workload.h"

namespace dynamod::controllers::graph {

namespace {

// An engine may crash at first because the GPU's last user is still ending.
constexpr std::int32_t kToleratedCrashes = 2;
// A new node's first pull of an image, or a store, may fail for a moment.
constexpr Duration kToleratedTrouble = std::chrono::minutes(1);

bool has_failed(const std::shared_ptr<const kube::Pod>& pod, WallTime now) {
  if (pod_trouble({pod}).empty()) return false;
  bool has_crashed = false;
  for (const auto* list : {&pod->status.init_container_statuses, &pod->status.container_statuses}) {
    for (const kube::ContainerStatus& container : *list) {
      const auto& [waiting, terminated] = container.state;
      const bool has_ended = terminated ? terminated->exit_code != 0 || container.restart_count > 0
                                        : container.last_state.terminated.has_value();
      if (container.ready || !has_ended) continue;
      if (container.restart_count + (waiting || terminated ? 1 : 0) > kToleratedCrashes)
        return true;
      has_crashed = true;
    }
  }
  return !has_crashed && now >= pod->metadata.creation_timestamp.value_or(now) + kToleratedTrouble;
}

}  // namespace

RoleStart judge_start(const kinds::Component& wanted, const ObservedComponent& role, WallTime now) {
  using enum PodProgress;
  if (!role.stored || role.stored->status.observed_generation != role.stored->metadata.generation)
    return {kStarting};
  std::int32_t ready = 0;
  std::int32_t starting = 0;
  Pods failed;
  Pods unplaced;
  for (const auto& pod : role.pods) {
    if (pod->metadata.deleting() || kube::ended(*pod)) continue;
    if (pod->spec.node_name.empty()) {
      unplaced.push_back(pod);
    } else if (kube::is_ready(*pod)) {
      ++ready;
    } else if (has_failed(pod, now)) {
      failed.push_back(pod);
    } else {
      ++starting;
    }
  }
  // The members of a multinode group wait for each other.
  const std::int32_t group_size = wanted.multinode ? wanted.multinode->node_count : 1;
  if (ready + starting < group_size) {
    if (!failed.empty()) return {kHopeless, pod_trouble(failed)};
    const json::object* refusal = role.workload ? pod_refusal(*role.workload) : nullptr;
    if (refusal == nullptr) return {kAwaitRoom, pod_trouble(unplaced)};
    return {is_for_quota(*refusal) ? kAwaitRoom : kHopeless,
            std::string(text_in(*refusal, "message"))};
  }
  if (starting > 0) return {kStarting};
  if (!failed.empty()) return {kSomeFail};
  // The graph's Ready would flicker if waking ended before the workload has counted its pods.
  const bool is_complete = ready == std::int64_t{group_size} * wanted.replicas.value_or(1);
  return {is_complete && !serves({.deployment = role.stored, .current = true}) ? kStarting
                                                                               : kServing};
}

}  // namespace dynamod::controllers::graph
