#include <algorithm>

#include "controllers/model/planning/copy_rules.h"
#include "controllers/model/planning/plan_parts.h"
#include "controllers/model/state/witness.h"

namespace dynamod::controllers::model {

namespace {

// A former name is forgotten when it is gone from every worker, or belongs to another model.
std::vector<std::string> names_to_keep(const ModelWorld& world) {
  std::vector<std::string> names;
  if (!world.conflict_owner && !kinds::is_parked(world.model->metadata))
    names.push_back(world.name());
  if (!world.applied) return names;
  for (const std::string& name : world.applied->names) {
    const auto is_absent = [&](const EndpointView& view) {
      return surely_absent(*view.worker, view.adapter(name));
    };
    if (world.owns(name) && std::ranges::count(names, name) == 0 &&
        (serves_until_renamed(world, name) || !std::ranges::all_of(world.endpoints, is_absent)))
      names.push_back(name);
  }
  return names;
}

bool is_settled(const EndpointPlan& one) {
  return surely_absent(one.worker, one.adapter) ||
         (one.loaded == Loaded::kWanted && !one.adapter.running);
}

// A first version and a trial's are in the status as soon as they are known, which saves a write.
// So does leaving the record of an accepted version as it is.
void record_content(const ModelWorld& world, const Versions& versions, Applied& next) {
  const ModelVersion& wanted = versions.wanted;
  const bool is_rolled = versions.is_update && !wanted.digest.empty() && !wanted.is_pinned() &&
                         world.has_assigned_copy();
  if (!versions.is_recorded && !is_rolled) return;
  next.revision = wanted.revision;
  next.digest = wanted.digest;
  if (!world.applied || versions.is_update || versions.begins_update) return;
  const Applied& stored = *world.applied;
  const ModelVersion recorded{stored.source, stored.integrity, stored.revision, stored.digest};
  if (!recorded.names_content() || compare(recorded, wanted) != Match::kSame) return;
  next.revision = stored.revision;
  next.digest = stored.digest;
}

// A model that loses its name loses status.accepted too, but not its version.
void keep_accepted_content(const ModelWorld& world, Applied& next) {
  const auto& accepted = world.status().accepted;
  if (!world.conflict_owner || !accepted || accepted->digest.empty() ||
      accepted->source_hash != next.source || !next.digest.empty() ||
      (!next.revision.empty() && next.revision != accepted->revision))
    return;
  next.revision = accepted->revision;
  next.digest = accepted->digest;
}

Applied record_rollout(const ModelWorld& world, const Goal& goal,
                       std::span<const EndpointPlan> endpoints) {
  const Versions& versions = goal.versions;
  Applied next{
      .source = versions.wanted.source, .from = goal.from, .integrity = versions.wanted.integrity};
  record_content(world, versions, next);
  if (world.applied) {
    next.request = world.applied->request;
    next.retry = world.applied->retry;
  }
  if (goal.handles_request && !world.source.request.empty()) next.request = world.source.request;
  if (goal.handles_request && !world.source.retry.empty()) next.retry = world.source.retry;
  const bool all_settled = std::ranges::all_of(endpoints, is_settled);
  if (std::ranges::any_of(endpoints, &EndpointPlan::needs_last_good)) {
    // No later process may take such a copy for the wanted one.
    next.from = goal.from.value_or(world.history.last_good->source);
  } else if (all_settled && world.applied && world.applied->from == goal.from) {
    next.from.reset();  // a change that is only written now cannot be finished yet
  }
  return next;
}

}  // namespace

std::optional<std::string> replaced_source(const ModelWorld& world, const Versions& versions) {
  const kube::ObjectMeta& metadata = world.model->metadata;
  if (!world.applied) {
    // If another operator managed the model, the source of its copies is known only while the spec
    // is at its first generation. One that no operator has touched has loaded nothing, so what has
    // its name came from elsewhere.
    const bool is_unknown = metadata.has_finalizer(kinds::kFinalizer)
                                ? metadata.generation != 1
                                : world.is_listed(world.name());
    return is_unknown ? std::optional<std::string>("") : std::nullopt;
  }
  const Applied& stored = *world.applied;
  if (stored.source != versions.wanted.source) return stored.source;
  if (stored.from.value_or("").empty() && changes_content(world, versions)) return stored.source;
  // Copies under a former name may have missed a change of the source.
  const bool takes_name_back = stored.holds(world.name()) && stored.names.front() != world.name();
  return takes_name_back && !stored.from ? "" : stored.from;
}

std::optional<std::vector<kinds::SeenFiles>> next_seen(const ModelWorld& world,
                                                       const Versions& versions) {
  const std::vector<kinds::SeenFiles> stored = kinds::seen_of(*world.model);
  std::vector<kinds::SeenFiles> next;
  if (versions.seen) next.push_back(*versions.seen);
  for (const kinds::SeenFiles& files : stored) {
    if (files.source != versions.wanted.source && next.size() < kinds::kSeenSourcesMax)
      next.push_back(files);
  }
  return next == stored ? std::nullopt : std::optional(std::move(next));
}

std::optional<Applied> next_applied(const ModelWorld& world, const Goal& goal,
                                    std::span<const EndpointPlan> endpoints) {
  const bool withdraws =
      world.applied &&
      (goal.mode == Mode::kParked || (goal.mode == Mode::kConflict && !world.model->spec.suspend));
  std::optional<Applied> stored = world.applied;
  if (stored && goal.mode != Mode::kDeleting) keep_accepted_content(world, *stored);
  if (goal.mode != Mode::kActive && !withdraws) return stored;
  Applied next = withdraws ? *stored : record_rollout(world, goal, endpoints);
  next.names = names_to_keep(world);
  next.unsure = unsure_names(world, next);
  if (withdraws) return next;
  const bool is_new = !world.model->metadata.has_finalizer(kinds::kFinalizer);
  next.unsent =
      (world.applied ? world.applied->unsent : is_new) &&
      std::ranges::none_of(next.names, [&](const auto& one) { return world.is_listed(one); });
  return next;
}

}  // namespace dynamod::controllers::model
