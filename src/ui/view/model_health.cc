// Words for kinds::assess(), and the limits after which progress counts as a problem. A reason that
// this version does not know is shown as it is.
#include "ui/view/model_health.h"

#include <fmt/format.h>

#include "kinds/model/reasons.h"
#include "kinds/names.h"
#include "protocol/lora/plain_message.h"
#include "protocol/lora/worker_text.h"

namespace dynamod::view {

namespace {

// A model without any status for longer than this suggests that no operator runs.
constexpr Duration kFirstStatusLimit = std::chrono::minutes(1);

std::string cause_of(std::string_view reason) {
  const std::string_view cause = kinds::find_reason(reason).cause;
  return cause.empty() ? "the reason is " + message_text(reason) : std::string(cause);
}

std::string sentence_of(std::string_view reason) {
  std::string text = cause_of(reason) + ".";
  text.front() = static_cast<char>(text.front() - 'a' + 'A');
  return text;
}

std::string summary_of(const kinds::DynamoModel& model, const kinds::Assessment& found) {
  const std::int32_t count = model.status.ready_endpoints;
  if (found.health == Health::kReady) {
    if (count == 0 && model.status.weights) return sentence_of(word_of(kinds::Reason::kVerified));
    return count == 0 ? sentence_of(to_string(kinds::Reason::kOnDemand))
                      : fmt::format("It is ready on {} worker{}.", count, count == 1 ? "" : "s");
  }
  if (found.health == Health::kIdle) return sentence_of(found.reason);
  if (found.reason == kinds::Reason::kIdle) return "It had a failure before its workers idled.";
  if (found.health == Health::kSuspended && model.spec.suspend) {
    if (!found.serves) return "It is suspended and no worker has it, so its requests fail.";
    if (found.is_ready()) return "It serves, and is suspended.";
  }
  const kube::Condition* condition = kube::find_condition(model.status.conditions, found.condition);
  return found.is_ready() && condition != nullptr ? describe_condition(*condition).summary
                                                  : sentence_of(found.reason);
}

}  // namespace

void describe_health(const kinds::DynamoModel& model, WallTime now, Model& row) {
  const kinds::Assessment found = kinds::assess(model);
  row.health = found.health;
  row.serves = found.serves;
  const std::optional<kinds::Assessment> rest = kinds::without_failing_workers(model, found);
  row.lacks_only_failing_workers = row.is_lora && rest && rest->health == Health::kReady;
  if (found.is_ready()) row.ready_since = found.ready->last_transition_time;
  row.reason = message_text(found.reason);
  row.summary = summary_of(model, found);
  row.message = message_text(found.pod.empty() ? std::string(found.message)
                                               : fmt::format("{}: {}", found.pod, found.message));
  if (found.health == Health::kIdle) row.message.clear();  // It repeats the summary.
  if (model.metadata.deleting() && model.metadata.has_finalizer(kinds::kWeightsFinalizer)) {
    row.summary = "It is deleted when no workload names it any more.";
  } else if (now - model.metadata.deletion_timestamp.value_or(now) > kinds::kDeletionOverdue) {
    row.health = Health::kDegraded;
    row.reason = "DeletionStuck";
    row.summary = "A finalizer has held up its deletion for minutes.";
  } else if (found.reason == kinds::Reason::kPending && found.ready == nullptr &&
             now - model.metadata.creation_timestamp.value_or(now) > kFirstStatusLimit) {
    row.health = Health::kFailed;
    row.reason = "NoStatus";
    row.summary = "No operator has reported on it; is one running?";
  } else if (found.reason == kinds::Reason::kNoEndpoints && row.weights &&
             row.weights->reason.empty()) {
    row.summary = "No pod names it in dynamod.dev/weights, and no worker serves its base model.";
  }
}

CopyState copy_state_of(const kinds::ModelEndpoint& endpoint) {
  const std::string_view reason = endpoint.reason;
  if (endpoint.ready) return CopyState::kLoaded;
  if (reason == kinds::Reason::kLoading || reason == kinds::Reason::kReloading)
    return CopyState::kLoading;
  if (reason == kinds::Reason::kUnloading) return CopyState::kUnloading;
  if (reason == kinds::Reason::kWorkerStarting || reason == kinds::Reason::kSuspended)
    return CopyState::kWaiting;
  return kinds::find_reason(reason).is_failure() ? CopyState::kFailed : CopyState::kUnavailable;
}

ConditionText describe_condition(const kube::Condition& condition) {
  const std::string& type = condition.type;
  const bool is_true = condition.status == kube::ConditionStatus::kTrue;
  const auto because = [&condition](std::string_view what) {
    return ConditionText{false, fmt::format("{}: {}.", what, cause_of(condition.reason))};
  };
  const auto either = [&](const char* good, std::string_view bad) {
    return is_true ? ConditionText{true, good} : because(bad);
  };
  if (type == kinds::kReadyCondition) return either("The model is ready.", "It is not ready");
  if (type == kinds::kEndpointsReadyCondition)
    return either("Every worker that should have it is ready.",
                  "Not all of its endpoints are ready");
  if (type == kinds::kCanaryReadyCondition)
    return either("The canary is ready for its share.", "The canary gets no requests");
  if (type == kinds::kServicesFoundCondition)
    return {is_true, is_true ? "The base model has workers." : "The base model has no workers."};
  if (is_true && type == kinds::kStalledCondition) return because("Waiting will not help");
  if (is_true && type == kinds::kFetchFailedCondition)
    return because("The last check for a new version failed");
  if (is_true && type == kinds::kDegradedCondition) return {false, sentence_of(condition.reason)};
  if (is_true && type == "Reconciling") return {false, "A change is not complete yet."};
  return {true, fmt::format("{} is {}true.", message_text(type), is_true ? "" : "not ")};
}

std::string message_text(std::string_view message) {
  constexpr std::size_t kMessageBytesMax = 1024;
  return message.empty() ? ""
                         : lora::worker_text(lora::plain_message(message), {}, kMessageBytesMax);
}

}  // namespace dynamod::view
