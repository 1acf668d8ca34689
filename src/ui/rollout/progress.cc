// Reads conditions only after the operator has observed the current generation.
#include "ui/rollout/progress.h"

#include <fmt/format.h>

#include "kinds/model/assessment.h"
#include "kinds/model/snapshots.h"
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
  if (kinds::ends_wait(found.reason)) return failed_progress(found);
  const kinds::DynamoModelStatus& status = model.status;
  if (status.total_endpoints == 0) return {Stage::kWaiting, text_of(*found.ready)};
  std::string text = fmt::format("{} of {} workers serve the current source",
                                 status.ready_endpoints, status.total_endpoints);
  if (status.outdated_endpoints > 0)
    text += fmt::format(", and {} the previous one", status.outdated_endpoints);
  return {Stage::kWaiting, std::move(text)};
}

// The versions of a reused directory have one URI.
std::string version_text(const kinds::DynamoModel& model, const kinds::ModelSource& source) {
  const auto snapshots = kinds::snapshots_of(model);
  const std::string uri = lora::source_text(source.uri);
  if (!snapshots || !snapshots->has_pinned(source)) return uri;
  return fmt::format("{} ({})", uri, ui::short_digest(source.digest));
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

Progress source_progress(const kinds::DynamoModel& model) {
  if (Progress observed = observed_progress(model); observed.stage != Stage::kDone) return observed;
  const kinds::Assessment found = kinds::assess(model);
  if (found.ready == nullptr) return {Stage::kWaiting, "the status has no Ready condition"};
  if (reports_zero_replicas(model)) return {Stage::kDone, found.ready->message};
  if (!found.is_ready()) return unready_progress(model, found);
  if (found.reason == kinds::Reason::kUpdateFailed) return failed_progress(found);
  // Gateways switch to a new source some time after the first worker has loaded it.
  if (kinds::accepts_other_source(model, model.status))
    return {Stage::kWaiting, "gateways still serve the previous source"};
  if (!model.spec.source) return {Stage::kDone, "ready"};
  const std::string source = version_text(model, *model.spec.source);
  if (kinds::is_idle_or_waking(found.ready->reason))
    return {Stage::kDone, source + " is served once its idle workers have woken"};
  if (model.status.total_endpoints == 0) return {Stage::kDone, source + " is served on demand"};
  return {Stage::kDone, fmt::format("{} is served by {} of {} workers", source,
                                    model.status.ready_endpoints, model.status.total_endpoints)};
}

Progress reread_progress(const kinds::DynamoModel& model) {
  const kinds::DynamoModelStatus& status = model.status;
  if (model.spec.suspend) return {Stage::kFailed, "the model is suspended"};
  if (status.last_handled_reconcile_at != model.metadata.annotation(kinds::kReconcileAnnotation) &&
      !model.metadata.deleting() && !reports_zero_replicas(model)) {
    const bool is_stalled = kube::is_condition_true(status.conditions, kinds::kStalledCondition);
    return is_stalled ? source_progress(model)
                      : Progress{Stage::kWaiting, "the source is being read again"};
  }
  if (kube::is_condition_true(status.conditions, kinds::kFetchFailedCondition))
    return {Stage::kFailed,
            text_of(*kube::find_condition(status.conditions, kinds::kFetchFailedCondition))};
  return source_progress(model);
}

Progress canary_progress(const kinds::DynamoModel& model) {
  if (Progress observed = observed_progress(model); observed.stage != Stage::kDone) return observed;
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
  return {Stage::kDone, fmt::format("the canary {} gets {} % of the requests",
                                    version_text(model, model.spec.canary->source), weight)};
}

Progress rollout_progress(const kinds::DynamoModel& model) {
  Progress source = source_progress(model);
  if (source.stage != Stage::kDone || !model.spec.canary || reports_zero_replicas(model))
    return source;
  Progress canary = canary_progress(model);
  if (canary.stage == Stage::kDone) canary.text = source.text + "; " + canary.text;
  return canary;
}

WayBack way_back(const kinds::DynamoModel& model) {
  if (model.metadata.deleting() || model.spec.suspend) return WayBack::kNone;
  if (model.spec.canary)
    return canary_progress(model).stage == Stage::kFailed ? WayBack::kAbort : WayBack::kNone;
  // An undo changes the content, so it does not reverse a change of the Secret or the placement.
  const bool is_update =
      model.status.outdated_endpoints > 0 || kinds::accepts_other_source(model, model.status);
  return is_update && source_progress(model).stage == Stage::kFailed ? WayBack::kUndo
                                                                     : WayBack::kNone;
}

}  // namespace dynamod::rollout
