#include "ui/view/pod_start.h"

#include <algorithm>

#include <fmt/format.h>

#include "protocol/lora/log_excerpt.h"

namespace dynamod::view {

namespace {

bool has_had_trouble(const kube::ContainerStatus& container) {
  const auto& [waiting, terminated] = container.state;
  return container.restart_count > 0 || (terminated && terminated->exit_code != 0) ||
         (waiting && waiting->reason != "ContainerCreating" &&
          waiting->reason != "PodInitializing");
}

// A kubelet first writes both conditions together, and no pod is ready before it is initialized.
bool has_been_ready(const kube::Pod& pod) {
  const kube::PodCondition* ready = kube::find_condition(pod, "Ready");
  const kube::PodCondition* initialized = kube::find_condition(pod, "Initialized");
  if (ready == nullptr) return false;
  return kube::is_ready(pod) || initialized == nullptr ||
         ready->last_transition_time > initialized->last_transition_time;
}

}  // namespace

bool is_starting_normally(const kube::Pod& pod, WallTime now) {
  const auto& created = pod.metadata.creation_timestamp;
  if (!created || now - *created >= kUsualStartMax || kube::terminating(pod)) return false;
  return !is_unscheduled(pod) && !has_been_ready(pod) &&
         std::ranges::none_of(pod.status.init_container_statuses, has_had_trouble) &&
         std::ranges::none_of(pod.status.container_statuses, has_had_trouble);
}

bool is_unscheduled(const kube::Pod& pod) {
  const kube::PodCondition* scheduled = kube::find_condition(pod, "PodScheduled");
  return scheduled != nullptr && scheduled->status == kube::ConditionStatus::kFalse;
}

bool is_changing(const kube::Pod& pod, WallTime now) {
  constexpr Duration kUsualStep = std::chrono::seconds(30);
  if (pod.metadata.deleting()) return now < *pod.metadata.deletion_timestamp;
  if (!kube::is_ready(pod)) return is_starting_normally(pod, now);
  const auto& since = kube::find_condition(pod, "Ready")->last_transition_time;
  return since && now < *since + kUsualStep;
}

bool keeps_crashing(const kube::Pod& pod) {
  const auto is_crashing = [](const kube::ContainerStatus& container) {
    const auto& [waiting, terminated] = container.state;
    return (waiting && waiting->reason == "CrashLoopBackOff") ||
           (terminated && terminated->exit_code != 0 && container.restart_count > 0);
  };
  return !kube::terminating(pod) &&
         (std::ranges::any_of(pod.status.init_container_statuses, is_crashing) ||
          std::ranges::any_of(pod.status.container_statuses, is_crashing));
}

std::string error_of_pod(const kube::Pod& pod) {
  std::vector<kube::ContainerStatus> containers = pod.status.init_container_statuses;
  std::ranges::copy(pod.status.container_statuses, std::back_inserter(containers));
  for (const kube::ContainerStatus& container : containers) {
    const auto& ended =
        container.state.terminated ? container.state.terminated : container.last_state.terminated;
    if (container.ready || !ended) continue;
    return fmt::format("Container {} ended with exit code {}{}{}{}", container.name,
                       ended->exit_code.value_or(0),
                       ended->reason == "OOMKilled" ? " (OOMKilled)" : "",
                       ended->message.empty() ? "" : ": ", lora::log_excerpt(ended->message));
  }
  return kube::unready_text(pod);
}

}  // namespace dynamod::view
