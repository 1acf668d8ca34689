#include <algorithm>

#include "controllers/model/planning/copy_rules.h"
#include "controllers/model/planning/plan_parts.h"
#include "controllers/model/state/witness.h"

namespace dynamod::controllers::model {

namespace {

// A former name is forgotten when it is gone from every worker, or belongs to another model.
std::vector<std::string> names_to_keep(const ModelWorld& world) {
  std::vector<std::string> names;
  if (!world.conflict_owner) names.push_back(world.name());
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

Applied record_rollout(const ModelWorld& world, const Goal& goal,
                       std::span<const EndpointPlan> endpoints) {
  const Versions& versions = goal.versions;
  Applied next{.source = versions.wanted.source,
               .from = goal.from,
               .integrity = versions.wanted.integrity,
               .revision = versions.rollout_revision};
  if (world.applied) next.request = world.applied->request;
  if (goal.handles_request) next.request = world.source.request;
  const bool all_settled = std::ranges::all_of(endpoints, is_settled);
  if (std::ranges::any_of(endpoints, &EndpointPlan::needs_last_good)) {
    // No later process may take such a copy for the wanted one.
    next.from = goal.from.value_or(world.history.last_good->source);
  } else if (all_settled && world.applied && world.applied->from == goal.from) {
    next.from.reset();  // a change that is only written now cannot be finished yet
  }
  // The revision that a request has resolved binds only its own rollout, while that can succeed.
  if (!next.revision.empty() && !versions.tracks_revision) {
    const bool is_abandoned =
        !goal.handles_request && !versions.promoted && is_gone_from_source(world, next.revision);
    if (is_abandoned || (all_settled && !next.from)) next.revision.clear();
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

std::optional<Applied> next_applied(const ModelWorld& world, const Goal& goal,
                                    std::span<const EndpointPlan> endpoints) {
  const bool withdraws =
      goal.mode == Mode::kConflict && !world.model->spec.suspend && world.applied;
  if (goal.mode != Mode::kActive && !withdraws) return world.applied;
  Applied next = withdraws ? *world.applied : record_rollout(world, goal, endpoints);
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
