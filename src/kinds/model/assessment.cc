// Finds the cause first, then whether requests are answered, and from both the health.
#include "kinds/model/assessment.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "kinds/model/proposal.h"
#include "kinds/model/serving.h"
#include "kinds/names.h"

namespace dynamod::kinds {

namespace {

const kube::Condition* condition_with(const DynamoModelStatus& status, std::string_view type,
                                      kube::ConditionStatus wanted) {
  const kube::Condition* condition = kube::find_condition(status.conditions, type);
  return condition != nullptr && condition->status == wanted ? condition : nullptr;
}

const kube::Condition* true_condition(const DynamoModelStatus& status, std::string_view type) {
  return condition_with(status, type, kube::ConditionStatus::kTrue);
}

void take_cause(const kube::Condition& condition, Assessment& found) {
  found.reason = condition.reason;
  found.message = condition.message;
  found.condition = condition.type;
  found.pod = {};
}

// How much an endpoint says about why its model is not ready; kGood for nothing.
Outlook endpoint_outlook(const ModelEndpoint& endpoint) {
  if (endpoint.ready || endpoint.lora_fallback_covered || endpoint.reason.empty())
    return Outlook::kGood;
  const Outlook outlook = find_reason(endpoint.reason).outlook;
  // An endpoint that is loaded and not ready waits for its pod.
  return outlook == Outlook::kGood ? Outlook::kAwaitsPods : outlook;
}

// The cause of a Ready that is False.
void take_unready_cause(const DynamoModelStatus& status, Assessment& found) {
  take_cause(*found.ready, found);
  if (found.reason != Reason::kNotReady && found.reason != Reason::kNoReadyEndpoints) return;
  const auto worst = std::ranges::max_element(status.endpoints, {}, endpoint_outlook);
  if (worst == status.endpoints.end() || endpoint_outlook(*worst) == Outlook::kGood) return;
  found.reason = endpoint_outlook(*worst) == Outlook::kAwaitsPods ? word_of(Reason::kPodNotReady)
                                                                  : worst->reason.view();
  found.message = worst->message;
  found.pod = worst->pod_name;
  found.condition = {};
}

// The condition Degraded, if it says that no worker can serve the accepted version.
const kube::Condition* failed_check(const DynamoModelStatus& status) {
  const kube::Condition* degraded = true_condition(status, kDegradedCondition);
  return degraded != nullptr && is_outage(degraded->reason) ? degraded : nullptr;
}

// Whether a request would load the accepted version of an OnDemand model that is not ready.
bool loads_for_requests(const DynamoModel& model, const DynamoModelStatus& status,
                        const Assessment& found) {
  if (found.outlook() == Outlook::kAwaitsPods) return false;
  // Without kept copies, the slot that is missing is the one for requests.
  if (found.condition == kReadyCondition && found.reason == Reason::kCapacityExceeded)
    return model.spec.policy() == PlacementPolicy::kAll ||
           model.spec.placement->kept_copies() > 0 ||
           true_condition(status, kDegradedCondition) != nullptr;
  // While the policy changes, the operator's check tells whether loads on demand fail.
  if (found.pod.empty() || !find_reason(found.reason).is_failure() ||
      model.spec.policy() != PlacementPolicy::kOnDemand)
    return true;
  // If the other workers fail too, the operator's check reports it.
  if (is_storage_fault(found.reason)) return true;
  // A worker cannot load the wanted version, which says nothing about an earlier one, nor about the
  // workers that have the files.
  const kube::Condition* degraded = true_condition(status, kDegradedCondition);
  return accepts_other_source(model, status) ||
         (degraded != nullptr && (degraded->reason == Reason::kUpdateFailed ||
                                  degraded->reason == Reason::kSomeLoadsFailing));
}

bool answers_requests(const DynamoModel& model, const DynamoModelStatus& status,
                      const Assessment& found) {
  const Availability availability = serving_of(model.spec, status).availability;
  if (found.ready == nullptr || availability == Availability::kScaledToZero) return false;
  if (found.is_ready()) return true;
  if (status.gone) return false;
  if (failed_check(status) != nullptr || is_outage(found.reason)) return false;
  if (is_idle_or_waking(found.ready->reason)) return status.accepted.has_value();
  // Its requests pass a gateway, which uses only copies of an accepted version.
  if (!status.accepted && model.spec.policy() == PlacementPolicy::kOnDemand) return false;
  if (status.ready_endpoints + status.outdated_endpoints > 0) return true;
  if (availability == Availability::kOnDemand) return loads_for_requests(model, status, found);
  return status.served_by_spares;
}

Health broken_health(const Assessment& found) {
  return found.serves ? Health::kDegraded : Health::kFailed;
}

Health assess_unready(const DynamoModel& model, const DynamoModelStatus& status,
                      Assessment& found) {
  if (const kube::Condition* degraded = true_condition(status, kDegradedCondition)) {
    // A retry shows as progress, and must not hide the failure.
    found.is_retried = found.outlook() == Outlook::kProgress;
    if (!find_reason(found.reason).is_failure() ||
        (degraded == failed_check(status) && found.pod.empty()))
      take_cause(*degraded, found);
    return broken_health(found);
  }
  const Outlook outlook = found.outlook();
  if (model.spec.suspend || outlook == Outlook::kIntended) return Health::kSuspended;
  // A pod that starts concerns every model of its base. It is reported once, as a worker.
  const bool awaits_a_pod = outlook == Outlook::kAwaitsPods && !found.pod.empty() && found.serves;
  return outlook == Outlook::kProgress || awaits_a_pod ? Health::kProgressing
                                                       : broken_health(found);
}

bool accepts_other_secret(const DynamoModel& model, const DynamoModelStatus& status) {
  const auto& source = model.spec.source;
  return status.accepted && source &&
         status.accepted->secret_name != (source->secret_ref ? source->secret_ref->name : "");
}

Health assess_ready(const DynamoModel& model, const DynamoModelStatus& status, Assessment& found) {
  for (const auto type : {kDegradedCondition, kFetchFailedCondition}) {
    if (const kube::Condition* condition = true_condition(status, type)) {
      take_cause(*condition, found);
      return Health::kDegraded;
    }
  }
  found.reason = model.spec.suspend ? to_string(Reason::kSuspended) : to_string(Reason::kReady);
  if (model.spec.suspend) return Health::kSuspended;
  if (accepts_other_secret(model, status)) {
    found.reason = to_string(Reason::kResolving);
    return Health::kProgressing;
  }
  const kube::Condition* canary =
      condition_with(status, kCanaryReadyCondition, kube::ConditionStatus::kFalse);
  if (canary == nullptr) {
    if (!is_idle_or_waking(found.ready->reason)) return Health::kReady;
    take_cause(*found.ready, found);
    return Health::kIdle;
  }
  take_cause(*canary, found);
  const bool is_loading =
      found.outlook() == Outlook::kProgress || found.reason == Reason::kNoReadyEndpoints;
  return is_loading ? Health::kProgressing : Health::kDegraded;
}

// Any other problem of the model comes first.
void take_refused_checkpoint(const DynamoModel& model, Assessment& found) {
  const std::string_view refusal = model.metadata.annotation(kRefusedCheckpointAnnotation);
  if (refusal.empty() || found.health < Health::kSuspended) return;
  const std::string generation = std::to_string(model.metadata.generation) + " ";
  if (!refusal.starts_with(generation)) return;
  found = {.health = broken_health(found),
           .serves = found.serves,
           .reason = to_string(Reason::kCheckpointRefused),
           .message = refusal.substr(generation.size()),
           .ready = found.ready};
}

}  // namespace

Assessment assess(const DynamoModel& model, const DynamoModelStatus& status) {
  Assessment found{.ready = kube::find_condition(status.conditions, kReadyCondition)};
  if (found.ready == nullptr)
    found.ready = kube::find_condition(status.conditions, kEndpointsReadyCondition);
  if (model.metadata.deleting())
    return {.reason = to_string(Reason::kDeleting), .ready = found.ready};
  if (!model.metadata.annotation(kParkedAnnotation).empty()) {
    return {.health = Health::kSuspended, .reason = to_string(Reason::kKept), .ready = found.ready};
  }
  if (found.ready != nullptr && !found.is_ready()) take_unready_cause(status, found);
  // The operator has not seen yet that the model is no longer parked.
  if (found.reason == Reason::kKept)
    return {.reason = to_string(Reason::kPending), .ready = found.ready};
  found.serves = answers_requests(model, status, found);

  const kube::Condition* stalled = true_condition(status, kStalledCondition);
  // While discovery fails, the status keeps the generation at which the workers were last seen.
  if (found.ready != nullptr && found.ready->status == kube::ConditionStatus::kUnknown) {
    found.health = Health::kDegraded;
  } else if (has_unseen_change(model, status) || (found.ready == nullptr && stalled == nullptr)) {
    return {.serves = found.serves, .reason = to_string(Reason::kPending), .ready = found.ready};
  } else if (stalled != nullptr) {
    take_cause(*stalled, found);
    found.health = broken_health(found);
  } else {
    found.health = found.is_ready() ? assess_ready(model, status, found)
                                    : assess_unready(model, status, found);
  }
  take_refused_checkpoint(model, found);
  return found;
}

bool has_failing_container(const ModelEndpoint& endpoint) {
  return lora::parse_cause(endpoint.cause.view()) == lora::Cause::kContainerFails;
}

std::optional<Assessment> without_failing_workers(const DynamoModel& model, Assessment found) {
  const DynamoModelStatus& status = model.status;
  const auto is_settled = [](const ModelEndpoint& one) {
    return one.ready || one.lora_fallback_covered || has_failing_container(one);
  };
  if (found.pod.empty() || !found.serves || status.ready_endpoints == 0 ||
      status.outdated_endpoints > 0 || !std::ranges::all_of(status.endpoints, is_settled) ||
      is_update_pending(model))
    return std::nullopt;
  found.health = assess_ready(model, status, found);
  return found;
}

bool has_unseen_change(const DynamoModel& model, const DynamoModelStatus& status) {
  // Dynamo's own operator sets no observedGeneration.
  return status.observed_generation > 0 && status.observed_generation < model.metadata.generation;
}

bool accepts_other_source(const DynamoModel& model, const DynamoModelStatus& status) {
  const auto& source = model.spec.source;
  return status.accepted && source && !is_source_of(*source, *status.accepted);
}

bool is_outage(std::string_view word) {
  return word == Reason::kLoadsFailing || word == Reason::kRequestsFailing;
}

bool is_idle_or_waking(std::string_view word) {
  return word == Reason::kIdle || word == Reason::kWaking;
}

bool is_storage_fault(std::string_view word) {
  return word == Reason::kCapacityExceeded || word == Reason::kVolumeFailed ||
         word == Reason::kFollowerFailed;
}

std::string_view to_string(Health health) {
  constexpr std::array kNames = {"Failed", "Degraded", "Progressing", "Suspended", "Idle", "Ready"};
  return kNames.at(std::to_underlying(health));
}

}  // namespace dynamod::kinds
