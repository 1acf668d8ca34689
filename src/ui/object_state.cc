// One function a kind. A status that is about an older generation says nothing yet.
#include "ui/object_state.h"

#include <string_view>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/text/ascii.h"
#include "kinds/model/assessment.h"
#include "kinds/model/proposal.h"
#include "kinds/model/warnings.h"
#include "kinds/weights_pod.h"
#include "kube/decode.h"
#include "kube/pod.h"

namespace dynamod::cli {

namespace {

constexpr std::string_view kNotSeen = "not reconciled yet";

const json::object& status_of(const json::object& object) {
  return object_in(object, "status");
}

bool is_seen(const json::object& object) {
  const std::int64_t generation = integer_in(object_in(object, "metadata"), "generation");
  return integer_in(status_of(object), "observedGeneration") >= generation;
}

const json::object* find_condition(const json::object& object, std::string_view type) {
  for (const json::value& condition : array_in(status_of(object), "conditions"))
    if (const auto* found = condition.if_object(); found && text_in(*found, "type") == type)
      return found;
  return nullptr;
}

bool is_true(const json::object* condition) {
  return condition && text_in(*condition, "status") == "True";
}

std::string message_of(const json::object* condition) {
  if (!condition) return "";
  const std::string_view message = text_in(*condition, "message");
  return std::string(message.empty() ? text_in(*condition, "reason") : message);
}

ObjectState of_deployment(const json::object& object) {
  if (!is_seen(object)) return {Progress::kWaiting, std::string(kNotSeen)};
  const json::object& status = status_of(object);
  const std::int64_t wanted = integer_in(object_in(object, "spec"), "replicas", 1);
  const std::int64_t updated = integer_in(status, "updatedReplicas");
  const std::int64_t available = integer_in(status, "availableReplicas");
  const std::string text = fmt::format("{} of {} pods available", available, wanted);
  const json::object* progressing = find_condition(object, "Progressing");
  // The deadline stops nothing, and a large model takes longer than its default.
  if (progressing && text_in(*progressing, "reason") == "ProgressDeadlineExceeded")
    return {Progress::kWaiting, text + ": " + message_of(progressing)};
  if (updated < wanted)
    return {Progress::kWaiting,
            fmt::format("{} of {} pods are of the new version", updated, wanted)};
  const bool surplus = integer_in(status, "replicas") > updated;
  return {available >= wanted && !surplus ? Progress::kReady : Progress::kWaiting, text};
}

ObjectState of_pod(const json::object& object) {
  std::vector<kube::Problem> problems;
  const auto pod = kube::from_json<kube::Pod>(json::value(object), problems);
  if (pod.status.phase == "Succeeded") return {Progress::kReady, "ended well"};
  if (pod.status.phase == "Failed") return {Progress::kFailed, kube::unready_text(pod)};
  if (kube::is_ready(pod)) return {};
  if (const auto wait = kinds::weights_wait(pod)) {
    return {Progress::kWaiting,
            (wait->is_failure() ? "it cannot get its weights: " : "its weights: ") + wait->text()};
  }
  return {Progress::kWaiting, kube::unready_text(pod)};
}

// Kubernetes' own message gives only the length of the back-off.
std::string crash_text(const json::object& container) {
  const json::object& last = object_at(container, "lastState.terminated");
  std::string text = fmt::format("CrashLoopBackOff: container {} ended with exit code {}",
                                 text_in(container, "name"), integer_in(last, "exitCode"));
  for (const std::string_view detail :
       {text_in(last, "reason"), trimmed(text_in(last, "message"))}) {
    if (!detail.empty() && detail != "Error") text.append(": ").append(detail);
  }
  return text;
}

ObjectState with_restarts(ObjectState state, const json::object& pod) {
  for (const std::string_view list : {"initContainerStatuses", "containerStatuses"}) {
    for (const json::value& entry : array_in(status_of(pod), list)) {
      if (!entry.is_object()) continue;
      const json::object& container = entry.get_object();
      state.restarts += integer_in(container, "restartCount");
      if (text_at(container, "state.waiting.reason") != "CrashLoopBackOff") continue;
      state.crashing_container = text_in(container, "name");
      if (find_in(container, "lastState.terminated")) state.text = crash_text(container);
    }
  }
  return state;
}

ObjectState of_pod_set(const json::object& object, std::int64_t wanted,
                       std::string_view ready_field) {
  if (!is_seen(object)) return {Progress::kWaiting, std::string(kNotSeen)};
  const std::int64_t ready = integer_in(status_of(object), ready_field);
  return {ready >= wanted ? Progress::kReady : Progress::kWaiting,
          fmt::format("{} of {} pods ready", ready, wanted)};
}

ObjectState of_job(const json::object& object) {
  if (true_in(object_in(object, "spec"), "suspend")) return {Progress::kReady, "suspended"};
  if (is_true(find_condition(object, "Complete"))) return {Progress::kReady, "complete"};
  const json::object* failed = find_condition(object, "Failed");
  if (is_true(failed)) return {Progress::kFailed, message_of(failed)};
  return {Progress::kWaiting,
          fmt::format("{} of {} pods ended well", integer_in(status_of(object), "succeeded"),
                      integer_in(object_in(object, "spec"), "completions", 1))};
}

ObjectState of_model(const json::object& object) {
  if (!is_seen(object)) return {.progress = Progress::kWaiting, .text = std::string(kNotSeen), .reason = word_of(kinds::Reason::kPending)};
  std::vector<kube::Problem> problems;
  const auto model = kube::from_json<kinds::DynamoModel>(json::value(object), problems);
  const kinds::Assessment found = kinds::assess(model);
  const kinds::DynamoModelStatus& status = model.status;
  if (kinds::is_parked(model.metadata)) return {.text = "kept, not served"};
  if (found.condition == kinds::kStalledCondition)
    return {.progress = Progress::kFailed, .text = std::string(found.message)};
  if (found.reason == kinds::Reason::kCheckpointRefused)
    return {.progress = Progress::kWaiting, .text = fmt::format("its latest checkpoint was refused: {}", found.message), .reason = std::string(found.reason)};
  if (found.is_ready()) {
    std::string text = status.total_endpoints == 0
                           ? "loaded on demand"
                           : fmt::format("{} of {} endpoints ready", status.ready_endpoints,
                                         status.total_endpoints);
    if (kinds::is_idle_or_waking(found.ready->reason))
      text = kinds::find_reason(found.ready->reason).cause;
    const std::vector<std::string> warnings = kinds::warnings_of(model);
    for (const std::string& warning : warnings) text += "; warning: " + warning;
    return {.text = std::move(text), .has_warning = !warnings.empty()};
  }
  if (found.health == kinds::Health::kSuspended)
    return {.text = model.spec.suspend ? "suspended" : "scaled to zero"};
  return {.progress = Progress::kWaiting,
          .text = found.ready == nullptr ? "" : found.ready->message,
          .reason = std::string(found.reason)};
}

ObjectState of_graph(const json::object& object) {
  if (!is_seen(object)) return {Progress::kWaiting, std::string(kNotSeen)};
  const std::string_view state = text_in(status_of(object), "state");
  const std::string message = message_of(find_condition(object, "Ready"));
  if (state == "failed") return {Progress::kFailed, message};
  return {state == "successful" ? Progress::kReady : Progress::kWaiting, message};
}

ObjectState of_any(const json::object& object) {
  const json::object* ready = find_condition(object, "Ready");
  if (!ready || is_true(ready)) return {};
  return {Progress::kWaiting, message_of(ready)};
}

}  // namespace

ObjectState state_of(const json::object& object) {
  const std::string_view kind = text_in(object, "kind");
  if (kind == "Deployment") return of_deployment(object);
  if (kind == "StatefulSet")
    return of_pod_set(object, integer_in(object_in(object, "spec"), "replicas", 1),
                      "readyReplicas");
  if (kind == "DaemonSet")
    return of_pod_set(object, integer_in(status_of(object), "desiredNumberScheduled"),
                      "numberReady");
  if (kind == "Pod") return with_restarts(of_pod(object), object);
  if (kind == "Job") return of_job(object);
  if (kind == "DynamoModel") return of_model(object);
  if (kind == "DynamoGraphDeployment" || kind == "DynamoComponentDeployment")
    return of_graph(object);
  return of_any(object);
}

}  // namespace dynamod::cli
