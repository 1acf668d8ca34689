// What the state of a pod means to those who manage it.
#include "local/controllers/pod.h"

#include <algorithm>

namespace dynamod::controllers::builtin {

const kube::PodCondition* find_condition(const Pod& pod, std::string_view type) {
  const auto found = std::ranges::find(pod.status.conditions, type, &kube::PodCondition::type);
  return found == pod.status.conditions.end() ? nullptr : &*found;
}

bool is_ready(const Pod& pod) {
  const kube::PodCondition* const ready = find_condition(pod, "Ready");
  return ready != nullptr && ready->status == kube::ConditionStatus::kTrue;
}

bool ended(const Pod& pod) {
  return pod.status.phase == "Succeeded" || pod.status.phase == "Failed";
}

bool is_active(const Pod& pod) {
  return !ended(pod) && !pod.metadata.deleting();
}

std::optional<WallTime> available_at(const Pod& pod, std::int32_t min_ready_seconds) {
  if (!is_ready(pod)) return std::nullopt;
  const auto since = find_condition(pod, "Ready")->last_transition_time;
  return since.value_or(WallTime()) + std::chrono::seconds(min_ready_seconds);
}

bool is_available(const Pod& pod, std::int32_t min_ready_seconds, WallTime now) {
  const auto when = available_at(pod, min_ready_seconds);
  return when && (min_ready_seconds == 0 || *when <= now);
}

}  // namespace dynamod::controllers::builtin
