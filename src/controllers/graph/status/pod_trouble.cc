// Reading containers and conditions for what will not pass by itself.
#include "controllers/graph/status/pod_trouble.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "controllers/graph/names.h"
#include "controllers/graph/render/pod_parts.h"
#include "controllers/graph/workload/workload.h"
#include "kinds/weights_pod.h"
#include "kinds/worker/container_reading.h"
#include "protocol/lora/log_excerpt.h"
#include "protocol/lora/worker_text.h"

namespace dynamod::controllers::graph {

namespace {

using PodPtr = std::shared_ptr<const kube::Pod>;

std::string end_text(const kube::ContainerStatus& container,
                     const kube::ContainerStateDetail& ended) {
  std::string text = fmt::format("container {} ended", container.name);
  if (ended.exit_code) text += fmt::format(" with exit code {}", *ended.exit_code);
  if (!ended.reason.empty() && ended.reason != "Error")
    text.append(" (").append(ended.reason) += ')';
  // The kernel gives no warning, so the log of such a container is about something else.
  const std::string message = ended.reason == "OOMKilled" ? "" : lora::log_excerpt(ended.message);
  return message.empty() ? text : text + ": " + message;
}

std::string container_trouble(const kube::ContainerStatus& container) {
  const auto& [waiting, terminated] = container.state;
  // Between two crashes it runs for a moment: that is no news.
  const bool between_crashes =
      waiting ? waiting->reason == "CrashLoopBackOff" : !terminated && !container.ready;
  if (between_crashes && container.last_state.terminated)
    return end_text(container, *container.last_state.terminated);
  const bool starting =
      waiting && (waiting->reason.empty() || waiting->reason == "ContainerCreating" ||
                  waiting->reason == "PodInitializing");
  if (waiting && !starting) {
    const std::string message = lora::worker_text(waiting->message);
    return fmt::format("container {} waits: {}{}{}", container.name, waiting->reason,
                       message.empty() ? "" : ": ", message);
  }
  return terminated ? end_text(container, *terminated) : "";
}

const kube::PodCondition* failed_scheduling(const kube::Pod& pod) {
  const kube::PodCondition* scheduled = kube::find_condition(pod, "PodScheduled");
  const bool has_failed =
      scheduled != nullptr && scheduled->status == kube::ConditionStatus::kFalse;
  return has_failed && !pod.metadata.deleting() ? scheduled : nullptr;
}

std::vector<PodPtr> newest_pods_first(std::vector<PodPtr> pods) {
  std::ranges::sort(pods, std::ranges::greater{}, [](const PodPtr& pod) {
    const kube::ObjectMeta& meta = pod->metadata;
    return std::pair(meta.creation_timestamp.value_or(WallTime{}), meta.name);
  });
  return pods;
}

std::string trouble_of(const kube::Pod& pod) {
  if (pod.metadata.deleting() || kube::is_ready(pod)) return "";
  if (const kube::PodCondition* scheduled = failed_scheduling(pod))
    return "cannot be scheduled: " + lora::worker_text(scheduled->message);
  const auto waiting = kinds::weights_wait(pod);
  for (const auto& container : pod.status.init_container_statuses) {
    const auto& ended = container.state.terminated;
    if (ended && ended->exit_code == 0) continue;
    // A restarted agent is not ready until it has the weights, which is no crash loop.
    if (waiting && !ended && !container.state.waiting) continue;
    if (std::string text = container_trouble(container); !text.empty()) return text;
  }
  if (waiting && waiting->is_failure())
    return "cannot get its weights: " + waiting->text();
  for (const auto& container : pod.status.container_statuses)
    if (std::string text = container_trouble(container); !text.empty()) return text;
  return kube::ended(pod) ? lora::worker_text(kube::unready_text(pod)) : "";
}

}  // namespace

std::string pod_trouble(const std::vector<PodPtr>& pods) {
  for (const PodPtr& pod : newest_pods_first(pods)) {
    if (const std::string text = trouble_of(*pod); !text.empty())
      return fmt::format("pod {}: {}", pod->metadata.name, text);
  }
  return "";
}

std::string agent_trouble(const std::vector<PodPtr>& pods) {
  for (const PodPtr& pod : newest_pods_first(pods)) {
    const auto& containers = pod->status.container_statuses;
    const auto agent =
        std::ranges::find(containers, kinds::kAgentContainer, &kube::ContainerStatus::name);
    if (agent == containers.end() || pod->metadata.deleting() || kube::is_ready(*pod)) continue;
    if (const std::string text = container_trouble(*agent); !text.empty())
      return fmt::format("pod {}: {}", pod->metadata.name, text);
  }
  return "";
}

std::string weights_progress(const std::vector<PodPtr>& pods) {
  for (const PodPtr& pod : newest_pods_first(pods)) {
    const auto waiting = kinds::weights_wait(*pod);
    if (!waiting || waiting->is_failure()) continue;
    return fmt::format("pod {} waits for its weights: {}", pod->metadata.name, waiting->text());
  }
  return "";
}

std::string stuck_update_remedy(const Child& workload, const std::vector<PodPtr>& pods) {
  const json::object& status = fields_of(workload.status);
  const std::int64_t desired = integer_in(fields_of(workload.spec), "replicas", 1);
  const bool has_old_pods = integer_in(status, "replicas") > integer_in(status, "updatedReplicas");
  const auto lacks_room = [](const PodPtr& pod) {
    const kube::PodCondition* scheduled = failed_scheduling(*pod);
    return scheduled != nullptr &&
           (scheduled->message.contains("Insufficient") || scheduled->reason == "SchedulingGated");
  };
  // A stopping pod is about to make room, and so is one that the user already lets go.
  if (std::ranges::any_of(pods, [](const PodPtr& pod) { return pod->metadata.deleting(); }) ||
      (workload.metadata.annotations.contains(kMaxUnavailable) &&
       unavailable_pods_max(desired, "", workload.metadata.annotation(kMaxUnavailable)) > 0))
    return "";
  // A quota refuses the pod itself.
  const json::object* failure = pod_refusal(workload);
  const std::string_view refusal =
      failure != nullptr && is_for_quota(*failure) ? text_in(*failure, "message") : "";
  if (!has_old_pods || integer_in(status, "readyReplicas") < desired ||
      (refusal.empty() && std::ranges::none_of(pods, lacks_room)))
    return "";
  return fmt::format(
      "{}; the old pods keep their resources until a new one is ready: to stop one first, give the "
      "component's podTemplate the annotation {}: \"1\"",
      pod_trouble(pods).empty() ? refusal : "", kMaxUnavailable);
}

}  // namespace dynamod::controllers::graph
