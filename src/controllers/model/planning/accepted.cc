// Decides status.accepted. It is the version in the spec, unless the stored one must stay:
//   - while the spec is invalid, denied or suspended, or the workers are unknown;
//   - while the source is unresolved, or no agent has found content that meets its pin or keys;
//   - during an update or a rename, until as many kept copies serve the new version as the old one,
//     and at least one; with versioned names, one for each Dynamo frontend and role, in one
//     generation, under a name that the frontend lists. An OnDemand
//     model without kept copies waits for its trial, and one that is scaled to zero for the
//     scale-up.
// A first version gains its digest once gateways can find every kept copy by it.
// If an update has failed and workers hold only the last good version, that one is accepted.
// accepted.policy changes once the accepted version can be served under the new policy.
// A model that is being deleted, has lost its name, or is not a lora has none.
#include <algorithm>
#include <map>
#include <ranges>

#include "controllers/model/planning/pairs.h"
#include "controllers/model/planning/plan_parts.h"
#include "controllers/model/state/loaded_content.h"
#include "kinds/model/reasons.h"
#include "kinds/model/serving.h"
#include "kube/condition.h"

namespace dynamod::controllers::model {

namespace {

using kinds::PlacementPolicy;

// Returns whether gateways can switch from `old` to the wanted version. Switching too early would
// send all requests to a few new copies, or to a name that a frontend does not route yet.
bool new_version_serves(const ModelWorld& world, const ModelPlan& plan,
                        const kinds::AcceptedVersion& old) {
  if (is_on_demand(*world.model) && !world.has_assigned_copy()) return !plan.update.holds_back();
  if (kinds::wants_no_copies(world.model->spec))
    return !plan.goal.versions.is_update || plan.goal.versions.is_promotion();
  const bool is_renamed = old.model_name != world.name();
  // Another model may take a name that this one has given up.
  if (is_renamed && !world.owns(old.model_name)) return true;
  std::size_t new_copies = 0;
  std::size_t old_copies = 0;
  std::size_t assigned = 0;
  std::map<std::uint64_t, bool> is_in_group;  // Lists the groups that hold versions side by side.
  Pairs ready;
  for (const EndpointPlan& one : plan.endpoints) {
    // A worker without the agent will never hold the new version.
    if (!one.view.is_endpoint || one.state == CopyState::kAgentRequired) continue;
    assigned += one.view.should_hold ? 1 : 0;
    const bool serves =
        one.is_ready() && !is_mislabelled(plan.goal.versions.wanted, one.worker, one.adapter);
    new_copies += serves ? 1 : 0;
    if (serves && one.worker.traits.holds_versions) ready.add(one.worker);
    const bool holds_old = is_renamed
                               ? one.view.adapter(old.model_name).listed && !one.worker.contact
                               : one.remaining() == Loaded::kOther;
    old_copies += holds_old && one.worker.pod_ready ? 1 : 0;
    if (one.worker.traits.holds_versions && one.worker.is_usable() && one.view.should_hold)
      is_in_group[one.worker.group] |= serves;
  }
  if (is_in_group.size() > 1 && std::ranges::count(std::views::values(is_in_group), false) > 0)
    return false;
  const auto is_split = [&](const EndpointPlan& one) { return ready.is_split(one.worker.graph); };
  if (std::ranges::any_of(plan.endpoints, is_split) || plan.listing.holds_back()) return false;
  // Broken workers may keep their old copies for good, and must not hold up a trainer.
  if (is_published(*world.model) && is_on_demand(*world.model)) return new_copies > 0;
  // Old copies that are on their way out will never be replaced.
  if (world.placement) {
    const std::size_t wanted = world.placement->copies * world.placement->groups.size();
    old_copies = std::min({old_copies, wanted, assigned});
  }
  return new_copies >= std::max<std::size_t>(old_copies, 1);
}

bool has_mislabelled_copy(const ModelWorld& world, const ModelVersion& version,
                          const std::string& name) {
  return std::ranges::any_of(world.endpoints, [&](const EndpointView& one) {
    return one.should_hold && one.worker->is_reachable() &&
           is_mislabelled(version, *one.worker, one.adapter(name));
  });
}

// Returns the stored version, with the digest of its first load and with its permissions updated to
// the current source policy.
std::optional<kinds::AcceptedVersion> kept_version(const ModelWorld& world, const ModelPlan& plan) {
  std::optional<kinds::AcceptedVersion> kept = world.status().accepted;
  if (!kept) return kept;
  if (const ModelVersion& loaded = *plan.goal.versions.accepted;
      !has_mislabelled_copy(world, loaded, kept->model_name)) {
    kept->revision = loaded.revision;
    kept->digest = loaded.digest;
  }
  kept->loads_denied = !world.source.permits_accepted;
  const ModelVersion& spec = world.source.version;
  if (!world.source.denial && kept->source_hash == spec.source)
    kept->allowed_prefixes = to_status(spec, "").allowed_prefixes;
  return kept;
}

kinds::AcceptedVersion next_version(const ModelWorld& world, const ModelPlan& plan) {
  const Versions& versions = plan.goal.versions;
  kinds::AcceptedVersion next = to_status(versions.wanted, world.model->spec.model_name);
  if (!versions.is_update && has_mislabelled_copy(world, versions.wanted, world.name())) {
    const auto& stored = world.status().accepted;
    if (stored || !is_on_demand(*world.model)) next.revision = stored ? stored->revision : "";
    if (stored || next.integrity.empty()) next.digest = stored ? stored->digest : "";
  }
  // After an edit during the rollout, the copies may have been read with an earlier Secret.
  const auto& record = world.history.record;
  if (versions.is_update && record && record->generation != world.model->metadata.generation &&
      world.source.resolution.revision.empty() && !versions.promoted)
    next.secret_name = versions.accepted->secret();
  return next;
}

// Returns the last good version if the accepted one fails to load and ready workers hold only the
// last good one. The accepted version may never have been loaded: a tested canary can be promoted
// while no copy is wanted, and a status from release 0.2.0 may accept any source in that case.
std::optional<kinds::AcceptedVersion> restored_version(const ModelWorld& world,
                                                       const ModelPlan& plan) {
  const auto& stored = world.status().accepted;
  std::optional<ModelVersion> good = world.history.last_good;
  if (!good || !stored || kinds::is_served_on_demand(world.model->spec, stored) ||
      has_same_source(*plan.goal.versions.accepted, *good) || world.awaits_worker() ||
      std::ranges::none_of(plan.endpoints, &EndpointPlan::has_failed))
    return std::nullopt;
  bool has_copy = false;
  for (const EndpointView& view : world.endpoints) {
    const AdapterView& adapter = view.adapter(stored->model_name);
    if (!adapter.listed || !view.worker->pod_ready || view.worker->contact) continue;
    const std::string integrity = adapter.told ? adapter.told->integrity : "";
    if (adapter.source != good->source ||
        (integrity != good->integrity && integrity != integrity_with(*good, good->digest)))
      return std::nullopt;
    if (!integrity.empty()) good->digest = adapter.told->digest;
    has_copy = true;
  }
  return has_copy ? std::optional(to_status(*good, stored->model_name)) : std::nullopt;
}

// Chooses among three versions, in this order: the last good one if workers have fallen back to it,
// the wanted one if it is verified and can take over, and otherwise the stored one. A first version
// need not wait for copies, because it takes requests away from no other.
std::optional<kinds::AcceptedVersion> choose_version(const ModelWorld& world,
                                                     const ModelPlan& plan) {
  if (auto restored = restored_version(world, plan)) return restored;
  const kinds::DynamoModel& model = *world.model;
  const std::optional<kinds::AcceptedVersion>& stored = model.status.accepted;
  const Versions& versions = plan.goal.versions;
  if (!versions.is_unresolved() && !versions.is_unverified()) {
    const bool changes_at_once =
        !stored || (stored->model_name == world.name() && !versions.is_update);
    if (changes_at_once || new_version_serves(world, plan, *stored))
      return next_version(world, plan);
  }

  std::optional<kinds::AcceptedVersion> kept = kept_version(world, plan);
  // An autoscaler scales up on the requests for the new name.
  if (kept && kinds::wants_no_copies(model.spec)) kept->model_name = world.name();
  return kept;
}

// Returns accepted.policy, or infers it if the status comes from an operator that does not write
// it.
PlacementPolicy stored_policy(const kinds::DynamoModel& model) {
  const kinds::DynamoModelStatus& status = model.status;
  if (status.accepted->policy) return *status.accepted->policy;
  if (status.selector.empty()) return PlacementPolicy::kAll;
  const kube::Condition* ready = kube::find_condition(status.conditions, kinds::kReadyCondition);
  const bool is_on_demand = ready != nullptr && ready->reason == kinds::Reason::kOnDemand;
  return is_on_demand ? PlacementPolicy::kOnDemand : model.spec.policy();
}

// Returns whether gateways can serve `next` under the spec's placement policy. Loads on demand need
// a revision, and a model that stops being OnDemand needs a kept copy first.
bool can_follow_placement(const ModelWorld& world, const ModelPlan& plan,
                          const kinds::AcceptedVersion& next) {
  if (is_on_demand(*world.model)) return !next.revision.empty();
  if (stored_policy(*world.model) != PlacementPolicy::kOnDemand) return true;
  if (kinds::wants_no_copies(world.model->spec)) return true;
  return plan.is_rolled_out || std::ranges::any_of(world.endpoints, [&](const EndpointView& one) {
           const AdapterView& adapter = one.adapter(next.model_name);
           return one.worker->pod_ready && adapter.listed && adapter.source == next.source_hash;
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
  if (plan.goal.mode == Mode::kDeleting || !world.is_lora()) return std::nullopt;
  if (world.conflict_owner && world.problems.empty()) {
    const bool keeps_former_name = model.spec.suspend && stored && world.owns(stored->model_name);
    if (!keeps_former_name) return std::nullopt;
  }
  const bool is_frozen = plan.goal.mode != Mode::kActive;
  auto next = is_frozen ? kept_version(world, plan) : choose_version(world, plan);
  if (next)
    put_placement(model, !stored || (!is_frozen && can_follow_placement(world, plan, *next)),
                  *next);
  return next;
}

}  // namespace dynamod::controllers::model
