// Compares the copies of the old and the new version.
#include "controllers/model/placement/accepted.h"

#include <algorithm>

namespace dynamod::controllers::model {

namespace {

bool new_version_serves(const ModelWorld& world, const ModelPlan& plan,
                        const kinds::AcceptedVersion& old) {
  if (world.placement && world.placement->copies == 0) return true;
  if (is_on_demand(*world.model) &&
      std::ranges::none_of(world.endpoints, &EndpointView::should_hold))
    return true;
  const bool is_renamed = old.model_name != world.model->spec.model_name;
  // Another model may take a name that this one has given up.
  if (is_renamed && std::ranges::count(world.owned_names, old.model_name) == 0) return true;
  std::size_t new_copies = 0;
  std::size_t old_copies = 0;
  std::size_t assigned = 0;
  for (std::size_t i = 0; i < world.endpoints.size(); ++i) {
    const EndpointView& endpoint = world.endpoints[i];
    const Verdict& verdict = plan.verdicts[i];
    if (!endpoint.is_endpoint) continue;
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

}  // namespace

std::optional<kinds::AcceptedVersion> accepted_version(const ModelWorld& world,
                                                       const ModelPlan& plan) {
  const kinds::DynamoModel& model = *world.model;
  const std::optional<kinds::AcceptedVersion>& stored = model.status.accepted;
  if (model.metadata.deleting() || model.spec.model_type != kinds::ModelType::kLora)
    return std::nullopt;
  if (!world.problems.empty()) return stored;
  if (world.conflict_owner) return std::nullopt;
  if (world.discovery_failure || (is_on_demand(model) && plan.revision.empty())) return stored;
  const kinds::AcceptedVersion wanted{.model_name = model.spec.model_name,
                                      .source_hash = source_hash(model.spec.source->uri),
                                      .revision = plan.revision};
  if (!stored) return wanted;
  const bool is_same =
      stored->model_name == wanted.model_name && stored->source_hash == wanted.source_hash;
  return is_same || new_version_serves(world, plan, *stored) ? wanted : *stored;
}

}  // namespace dynamod::controllers::model
