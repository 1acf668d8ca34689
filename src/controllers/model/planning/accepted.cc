// Compares the copies of the old and the new version.
#include "controllers/model/planning/accepted.h"

#include <algorithm>

#include "kinds/model/reasons.h"
#include "kube/condition.h"

namespace dynamod::controllers::model {

namespace {

using kinds::PlacementPolicy;

bool new_version_serves(const ModelWorld& world, const ModelPlan& plan,
                        const kinds::AcceptedVersion& old) {
  if (is_on_demand(*world.model) &&
      std::ranges::none_of(world.endpoints, &EndpointView::should_hold))
    return !plan.update.holds_back();
  if (world.placement && world.placement->copies == 0) return true;
  const bool is_renamed = old.model_name != world.model->spec.model_name;
  // Another model may take a name that this one has given up.
  if (is_renamed && std::ranges::count(world.owned_names, old.model_name) == 0) return true;
  std::size_t new_copies = 0;
  std::size_t old_copies = 0;
  std::size_t assigned = 0;
  for (std::size_t i = 0; i < world.endpoints.size(); ++i) {
    const EndpointView& endpoint = world.endpoints[i];
    const Verdict& verdict = plan.verdicts[i];
    // A worker without the agent will never hold the new version.
    if (!endpoint.is_endpoint || verdict.reason == lora::EndpointReason::kAgentRequired) continue;
    assigned += endpoint.should_hold ? 1 : 0;
    new_copies += verdict.ready ? 1 : 0;
    const bool holds_old = is_renamed ? endpoint.adapter(old.model_name).listed && !endpoint.contact
                                      : verdict.loaded == Loaded::kOther;
    old_copies += holds_old && endpoint.pod_ready ? 1 : 0;
  }
  // Old copies that are on their way out will never be replaced.
  if (world.placement) {
    const std::size_t wanted = world.placement->copies * world.placement->groups.size();
    old_copies = std::min({old_copies, wanted, assigned});
  }
  return new_copies >= std::max<std::size_t>(old_copies, 1);
}

// The stored version, under the current source policy.
std::optional<kinds::AcceptedVersion> kept_version(const ModelWorld& world) {
  std::optional<kinds::AcceptedVersion> kept = world.model->status.accepted;
  if (!kept) return kept;
  kept->loads_denied = !world.source.permits_accepted;
  const ModelVersion& spec = world.source.version;
  if (!world.source.denial && kept->source_hash == spec.source)
    kept->allowed_prefixes = to_status(spec, "").allowed_prefixes;
  return kept;
}

kinds::AcceptedVersion next_version(const ModelWorld& world, const ModelPlan& plan) {
  const Versions& versions = plan.versions;
  kinds::AcceptedVersion next = to_status(versions.wanted, world.model->spec.model_name);
  // The next reconcile, or the next process, finds an inherited revision here.
  if (!versions.tracks_revision && (!versions.inherits_revision || plan.is_rolled_out))
    next.revision.clear();
  // After an edit during the rollout, the copies may have been read with an earlier Secret.
  const auto& record = world.history.record;
  if (versions.is_update && record && record->generation != world.model->metadata.generation &&
      world.source.resolution.revision.empty() && !versions.promoted)
    next.secret_name = versions.accepted->secret();
  return next;
}

std::optional<kinds::AcceptedVersion> choose_version(const ModelWorld& world,
                                                     const ModelPlan& plan) {
  const kinds::DynamoModel& model = *world.model;
  const std::optional<kinds::AcceptedVersion>& stored = model.status.accepted;
  const Versions& versions = plan.versions;
  const bool is_unchecked = !versions.wanted.integrity.empty() && versions.wanted.digest.empty();
  if (!versions.is_unresolved() && !is_unchecked) {
    const bool changes_at_once =
        !stored || (stored->model_name == model.spec.model_name && !versions.is_update);
    if (changes_at_once || new_version_serves(world, plan, *stored))
      return next_version(world, plan);
  }

  std::optional<kinds::AcceptedVersion> kept = kept_version(world);
  if (!kept || !kept->revision.empty()) return kept;
  const auto& last_good = world.history.last_good;
  if (versions.inherits_revision) {
    kept->revision = versions.wanted.revision;
  } else if (versions.tracks_revision && has_same_source(*versions.accepted, versions.wanted)) {
    kept->revision = served_revision(model.status, versions.wanted.uri);  // it is the last good one
  } else if (is_on_demand(model) && last_good && has_same_source(*versions.accepted, *last_good)) {
    kept->revision = served_revision(model.status, last_good->uri);  // for loads on demand
  }
  return kept;
}

// An operator before this field wrote no policy, so the rest of its status has to tell.
PlacementPolicy stored_policy(const kinds::DynamoModel& model) {
  const kinds::DynamoModelStatus& status = model.status;
  if (status.accepted->policy) return *status.accepted->policy;
  if (status.selector.empty()) return PlacementPolicy::kAll;
  const kube::Condition* ready = kube::find_condition(status.conditions, kinds::kReadyCondition);
  const bool is_on_demand = ready != nullptr && ready->reason == kinds::reason::kOnDemand;
  return is_on_demand ? PlacementPolicy::kOnDemand : model.spec.policy();
}

bool can_follow_placement(const ModelWorld& world, const ModelPlan& plan,
                          const kinds::AcceptedVersion& next) {
  if (is_on_demand(*world.model)) return !next.revision.empty();
  if (stored_policy(*world.model) != PlacementPolicy::kOnDemand) return true;
  if (world.placement && world.placement->copies == 0) return true;
  return plan.is_rolled_out || std::ranges::any_of(world.endpoints, [&](const EndpointView& one) {
           const AdapterView& adapter = one.adapter(next.model_name);
           return one.pod_ready && adapter.listed && adapter.source == next.source_hash;
         });
}

void put_placement(const kinds::DynamoModel& model, bool follows_spec,
                   kinds::AcceptedVersion& next) {
  const std::optional<kinds::AcceptedVersion>& stored = model.status.accepted;
  // An upgrade of the operator must not rewrite every status.
  if (stored && !stored->policy && model.status.observed_generation == model.metadata.generation)
    return;
  next.policy = follows_spec ? model.spec.policy() : stored_policy(model);
  if (!follows_spec && stored->policy) {
    next.max_replicas = stored->max_replicas;
  } else {
    const bool has_limit = next.policy == PlacementPolicy::kOnDemand && model.spec.placement;
    next.max_replicas = has_limit ? model.spec.placement->max_replicas : std::nullopt;
  }
}

}  // namespace

std::optional<kinds::AcceptedVersion> accepted_version(const ModelWorld& world,
                                                       const ModelPlan& plan) {
  const kinds::DynamoModel& model = *world.model;
  const std::optional<kinds::AcceptedVersion>& stored = model.status.accepted;
  if (model.metadata.deleting() || model.spec.model_type != kinds::ModelType::kLora)
    return std::nullopt;
  if (world.conflict_owner && world.problems.empty()) {
    const bool keeps_former_name = model.spec.suspend && stored &&
                                   std::ranges::count(world.owned_names, stored->model_name) > 0;
    if (!keeps_former_name) return std::nullopt;
  }
  const bool is_frozen = !world.problems.empty() || world.discovery_failure || is_halted(world);
  auto next = is_frozen ? kept_version(world) : choose_version(world, plan);
  if (next)
    put_placement(model, !stored || (!is_frozen && can_follow_placement(world, plan, *next)),
                  *next);
  return next;
}

}  // namespace dynamod::controllers::model
