// Reads conditions only after the operator has observed the current generation.
#include "ui/rollout/progress.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "kinds/model/assessment.h"
#include "kinds/model/proposal.h"
#include "kinds/model/serving.h"
#include "kinds/model/wait.h"
#include "protocol/lora/plain_message.h"
#include "protocol/lora/source_uri.h"
#include "ui/plugin/output_text.h"

namespace dynamod::rollout {

namespace {

std::string text_of(const kube::Condition& condition) {
  return fmt::format("{}: {}", condition.reason, lora::plain_message(condition.message));
}

Progress failed_progress(const kinds::Assessment& found) {
  return {Stage::kFailed, fmt::format("{}{}{}: {}", found.pod, found.pod.empty() ? "" : ": ",
                                      found.reason, lora::plain_message(found.message))};
}

Progress unready_progress(const kinds::DynamoModel& model, const kinds::Assessment& found) {
  // The condition Degraded stays until the load that may end an outage has succeeded.
  const bool may_recover = found.is_retried && kinds::is_outage(found.reason);
  if (kinds::ends_wait(found.reason) && !may_recover) return failed_progress(found);
  const kinds::DynamoModelStatus& status = model.status;
  if (status.total_endpoints == 0) return {Stage::kWaiting, text_of(*found.ready)};
  std::string text = fmt::format("{} of {} workers serve the current source",
                                 status.ready_endpoints, status.total_endpoints);
  if (status.outdated_endpoints > 0)
    text += fmt::format(", and {} the previous one", status.outdated_endpoints);
  // A worker whose container fails is the cause only if no other is awaited.
  const auto awaited = std::ranges::min_element(status.endpoints, {}, [&](const auto& one) {
    return std::tuple(one.ready || one.lora_fallback_covered, kinds::has_failing_container(one),
                      one.pod_name.view() != found.pod);
  });
  if (!found.pod.empty() && found.outlook() != kinds::Outlook::kProgress) {
    text += fmt::format("; {}: {}: {}", awaited->pod_name.view(), awaited->reason.view(),
                        lora::plain_message(awaited->message.view()));
  }
  return {Stage::kWaiting, std::move(text)};
}

// The versions of a reused directory have one URI.
std::string version_text(const kinds::ModelSource& source, const std::string& digest) {
  const std::string uri = lora::source_text(source.uri);
  return digest.empty() ? uri : fmt::format("{} ({})", uri, ui::short_digest(digest));
}

const kube::Condition* fetch_failure(const kinds::DynamoModel& model) {
  const auto* found = kube::find_condition(model.status.conditions, kinds::kFetchFailedCondition);
  return found != nullptr && found->status == kube::ConditionStatus::kTrue ? found : nullptr;
}

bool reports_zero_replicas(const kinds::DynamoModel& model) {
  return kinds::assess(model).reason == kinds::Reason::kScaledToZero;
}

}  // namespace

std::string object_name(const kinds::DynamoModel& model) {
  return "dynamomodel/" + model.metadata.name;
}

Progress observed_progress(const kinds::DynamoModel& model) {
  if (model.metadata.deleting()) return {Stage::kFailed, "the model is being deleted"};
  const kube::Condition* ready = kinds::assess(model).ready;
  if (ready != nullptr && ready->status == kube::ConditionStatus::kUnknown)
    return {Stage::kWaiting, text_of(*ready)};
  if (model.status.observed_generation < model.metadata.generation)
    return {Stage::kWaiting, "the operator has not seen the change yet"};
  return {Stage::kDone, "the operator has seen the change"};
}

Progress request_progress(const kinds::DynamoModel& model) {
  Progress observed = observed_progress(model);
  if (observed.stage != Stage::kDone) return observed;
  if (kinds::is_parked(model.metadata)) return {Stage::kFailed, "it is kept, but not served"};
  if (!kinds::has_pending_request(model) || reports_zero_replicas(model) ||
      kube::is_condition_true(model.status.conditions, kinds::kStalledCondition))
    return observed;
  if (model.spec.suspend) return {Stage::kFailed, "the model is suspended by spec.suspend"};
  const kinds::Assessment found = kinds::assess(model);
  const bool lacks_pods = found.ready != nullptr && found.outlook() == kinds::Outlook::kAwaitsPods;
  return {Stage::kWaiting, lacks_pods ? text_of(*found.ready) : "the files are being read"};
}

Progress source_progress(const kinds::DynamoModel& model) {
  if (Progress request = request_progress(model); request.stage != Stage::kDone) return request;
  const kinds::Assessment found = kinds::assess(model);
  if (found.ready == nullptr) return {Stage::kWaiting, "the status has no Ready condition"};
  if (reports_zero_replicas(model)) return {Stage::kDone, found.ready->message};
  const auto served = found.is_ready() ? found : kinds::without_failing_workers(model, found);
  if (!served) return unready_progress(model, found);
  if (served->reason == kinds::Reason::kUpdateFailed) return failed_progress(*served);
  // Gateways switch to a new source some time after the first worker has loaded it.
  if (kinds::is_update_pending(model))
    return {Stage::kWaiting, "gateways still serve the previous version"};
  if (!model.spec.source) return {Stage::kDone, "ready"};
  const std::string digest = accepted_digest(model);
  const std::string source = version_text(*model.spec.source, digest);
  if (kinds::is_idle_or_waking(found.ready->reason))
    return {Stage::kDone, source + " is served once its idle workers have woken"};
  if (model.status.total_endpoints == 0) {
    return {Stage::kDone, source + " is served on demand" +
                              (digest.empty() ? "; its weights are not checked yet" : "")};
  }
  std::string text = fmt::format("{} is served by {} of {} workers", source,
                                 model.status.ready_endpoints, model.status.total_endpoints);
  if (!found.is_ready()) text += fmt::format(", and a container of {} fails", found.pod);
  return {Stage::kDone, std::move(text)};
}

Progress reread_progress(const kinds::DynamoModel& model) {
  if (Progress request = request_progress(model); request.stage != Stage::kDone) return request;
  const kube::Condition* failure = fetch_failure(model);
  return failure != nullptr ? Progress{Stage::kFailed, text_of(*failure)} : source_progress(model);
}

Progress canary_progress(const kinds::DynamoModel& model) {
  Progress seen = model.spec.canary ? request_progress(model) : observed_progress(model);
  if (seen.stage != Stage::kDone) return seen;
  const auto& canary = model.status.canary;
  if (!model.spec.canary) {
    if (canary && canary->accepted) return {Stage::kWaiting, "the canary still gets requests"};
    return {Stage::kDone, "the stable version gets all requests"};
  }
  const kube::Condition* ready =
      kube::find_condition(model.status.conditions, kinds::kCanaryReadyCondition);
  if (ready == nullptr)
    return {Stage::kWaiting, "the status has no canary; is the operator as new as this program?"};
  if (ready->status != kube::ConditionStatus::kTrue) {
    return {kinds::ends_wait(ready->reason) || reports_zero_replicas(model) ? Stage::kFailed
                                                                            : Stage::kWaiting,
            "canary: " + text_of(*ready)};
  }
  const std::int32_t weight = model.spec.canary->weight;
  if (!canary || canary->weight != weight) {
    if (model.spec.suspend) return {Stage::kFailed, "the model is suspended"};
    return {Stage::kWaiting, "the canary has its previous weight"};
  }
  return {Stage::kDone,
          fmt::format("the canary {} gets {} % of the requests",
                      version_text(model.spec.canary->source, canary_digest(model)), weight)};
}

Progress canary_reread_progress(const kinds::DynamoModel& model) {
  const Progress canary = canary_progress(model);
  const kube::Condition* failure = fetch_failure(model);
  return canary.stage == Stage::kDone && failure != nullptr
             ? Progress{Stage::kFailed, text_of(*failure)}
             : canary;
}

Progress rollout_progress(const kinds::DynamoModel& model) {
  Progress source = has_refused_files(model) ? reread_progress(model) : source_progress(model);
  if (source.stage != Stage::kDone || !model.spec.canary || reports_zero_replicas(model))
    return source;
  Progress canary = canary_progress(model);
  if (canary.stage == Stage::kDone) canary.text = source.text + "; " + canary.text;
  return canary;
}

bool has_refused_files(const kinds::DynamoModel& model) {
  using enum kinds::Proposal::Kind;
  const kinds::Proposal::Kind kind = kinds::proposal_of(model).kind;
  return fetch_failure(model) != nullptr && model.spec.source &&
         model.spec.source->interval.empty() &&
         !model.metadata.annotation(kinds::kReconcileAnnotation).empty() &&
         (kind == kFiles || kind == kAllFiles);
}

std::string accepted_digest(const kinds::DynamoModel& model) {
  return model.status.accepted ? model.status.accepted->digest : "";
}

std::string canary_digest(const kinds::DynamoModel& model) {
  const auto& canary = model.status.canary;
  if (!model.spec.canary || !canary || !canary->accepted ||
      !kinds::is_source_of(model.spec.canary->source, *canary->accepted))
    return "";
  return canary->accepted->digest;
}

WayBack way_back(const kinds::DynamoModel& model) {
  if (model.metadata.deleting() || model.spec.suspend) return WayBack::kNone;
  if (model.spec.canary)
    return canary_progress(model).stage == Stage::kFailed ? WayBack::kAbort : WayBack::kNone;
  // An undo changes the content, so it does not reverse a change of the Secret or the placement.
  const bool is_update = model.status.outdated_endpoints > 0 || kinds::is_update_pending(model);
  return is_update && source_progress(model).stage == Stage::kFailed ? WayBack::kUndo
                                                                     : WayBack::kNone;
}

}  // namespace dynamod::rollout
