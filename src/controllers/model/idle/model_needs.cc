#include "controllers/model/idle/model_needs.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "base/system/clock.h"
#include "controllers/model/state/placement_view.h"
#include "controllers/model/state/world.h"
#include "kinds/model/assessment.h"
#include "kinds/model/dynamo_model.h"
#include "kinds/model/proposal.h"
#include "kinds/model/reasons.h"
#include "kinds/model/serving.h"
#include "kinds/names.h"
#include "kinds/worker/idle_state.h"
#include "kinds/worker/serving_facts.h"
#include "kube/condition.h"

namespace dynamod::controllers::model {

namespace {

// Returns whether a model that was served before the workers stopped still lacks copies on them.
bool awaits_reload(const kinds::DynamoModel& model, const NeedsScene& scene) {
  if (scene.state == kinds::IdleState::kIdle) return false;
  if (is_on_demand(model) && (model.spec.suspend || model.spec.placement->kept_copies() <= 0))
    return !scene.loads_on_demand;
  const kinds::DynamoModelStatus& status = model.status;
  const std::int32_t copies =
      status.ready_endpoints + status.outdated_endpoints + status.lora_fallback_covered_endpoints;
  return copies == 0 ||
         copies < std::min(status.total_endpoints, static_cast<std::int32_t>(scene.ready_workers));
}

// Returns whether the source had other files when it was last read, as after a rollback or with a
// canary. The hub keeps every commit.
bool has_other_files(const kinds::DynamoModel& model) {
  if (kinds::seen_of(model).empty() || !model.status.accepted || !model.spec.source ||
      model.spec.source->uri.starts_with("hf://"))
    return false;
  const std::string digest = kinds::last_seen(model).digest;
  return !digest.empty() && digest != model.status.accepted->digest;
}

// Returns why the source may no longer have the version that the model serves.
std::optional<kinds::ModelNeeds::Kept> kept_reason(const kinds::DynamoModel& model) {
  using enum kinds::ModelNeeds::Kept;
  if (model.spec.suspend) return kSuspended;
  if (is_published(model)) return kPublished;
  const auto& conditions = model.status.conditions;
  const kube::Condition* degraded = kube::find_condition(conditions, kinds::kDegradedCondition);
  const bool is_last_good = (degraded != nullptr && !kinds::is_outage(degraded->reason)) ||
                            kube::is_condition_true(conditions, kinds::kFetchFailedCondition) ||
                            kube::is_condition_true(conditions, kinds::kStalledCondition);
  return is_last_good || has_other_files(model) ? std::optional(kLastGood) : std::nullopt;
}

void note_kept_version(const kinds::DynamoModel& model, kinds::ModelNeeds& needs) {
  const std::optional<kinds::ModelNeeds::Kept> kept = kept_reason(model);
  if (!kept || needs.is_never_reloaded) return;
  needs.is_never_reloaded =
      (model.spec.suspend ||
       kube::is_condition_true(model.status.conditions, kinds::kStalledCondition)) &&
      !kinds::is_served_on_demand(model.spec, model.status.accepted);
  if (!needs.only_in_cache.empty() && !needs.is_never_reloaded) return;
  needs.only_in_cache = model.metadata.name;
  needs.kept = *kept;
}

}  // namespace

kinds::ModelNeeds NeedsTracker::update(const NeedsScene& scene, SteadyTime now) {
  kinds::ModelNeeds needs;
  const std::map<std::string, Need> known = std::exchange(needs_, {});
  for (const ModelPtr& model : scene.models) {
    const kinds::Assessment found = kinds::assess(*model);
    if (found.serves && model->spec.model_type == kinds::ModelType::kLora)
      note_kept_version(*model, needs);
    const bool is_resting = found.ready != nullptr && kinds::is_idle_or_waking(found.ready->reason);
    const bool is_requested = kinds::has_pending_request(*model) && !model->spec.suspend;
    const bool is_progressing = found.health == kinds::Health::kProgressing;
    if (!is_requested && !is_progressing && !(is_resting && awaits_reload(*model, scene))) continue;

    const std::string key =
        fmt::format("{} {} {} {}", model->metadata.uid, model->metadata.generation,
                    model->metadata.annotation(kinds::kReconcileAnnotation),
                    model->metadata.annotation(kinds::kRetryAnnotation));
    const auto earlier = known.find(key);
    Need need = earlier == known.end() ? Need{now} : earlier->second;
    if (scene.ready_workers == 0) need.since = now;
    need.is_overdue |= now - need.since >= kNeedLimit;
    needs_.emplace(key, need);
    if (need.is_overdue) continue;
    if (needs.loading.empty()) needs.loading = model->metadata.name;
    // An edit counts once the model's reconcile has found that it needs a worker.
    const bool is_edited =
        is_requested || (is_resting && is_progressing && found.reason != kinds::Reason::kPending);
    if (is_edited && needs.edited.empty()) needs.edited = model->metadata.name;
  }
  return needs;
}

}  // namespace dynamod::controllers::model
