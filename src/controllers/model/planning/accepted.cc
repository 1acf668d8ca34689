// Compares the copies of the old and the new version.
#include "controllers/model/planning/accepted.h"

#include <algorithm>

namespace dynamod::controllers::model {

namespace {

using Prefixes = std::vector<std::string>;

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

// The stored version, under the current policy.
std::optional<kinds::AcceptedVersion> kept_version(const ModelWorld& world) {
  std::optional<kinds::AcceptedVersion> kept = world.model->status.accepted;
  if (!kept) return kept;
  kept->loads_denied = !world.source.permits_accepted;
  const auto& source = world.model->spec.source;
  if (source && !world.source.denial && kept->source_hash == source_hash(source->uri))
    kept->allowed_prefixes = world.source.terms ? world.source.terms->allowed : Prefixes();
  return kept;
}

kinds::AcceptedVersion wanted_version(const ModelWorld& world, const Target& target) {
  const SourceView& source = world.source;
  return {.model_name = world.model->spec.model_name,
          .source_hash = source_hash(world.model->spec.source->uri),
          .revision = tracks_revision(world) ? target.revision : "",
          .digest = target.digest,
          .secret_name = source.terms ? source.terms->secret : "",
          .allowed_prefixes = source.terms ? source.terms->allowed : Prefixes(),
          .integrity = source.integrity,
          .signers_hash = source.signers_hash};
}

}  // namespace

std::optional<kinds::AcceptedVersion> accepted_version(const ModelWorld& world,
                                                       const ModelPlan& plan) {
  const kinds::DynamoModel& model = *world.model;
  const std::optional<kinds::AcceptedVersion>& stored = model.status.accepted;
  if (model.metadata.deleting() || model.spec.model_type != kinds::ModelType::kLora)
    return std::nullopt;
  if (!world.problems.empty()) return kept_version(world);
  if (world.conflict_owner) {
    const bool keeps_former_name = model.spec.suspend && stored &&
                                   std::ranges::count(world.owned_names, stored->model_name) > 0;
    return keeps_former_name ? kept_version(world) : std::nullopt;
  }
  const bool lacks_revision = tracks_revision(world) && plan.target.revision.empty();
  const bool is_unchecked = !world.source.integrity.empty() && plan.target.digest.empty();
  if (world.discovery_failure || is_halted(world) || lacks_revision || is_unchecked)
    return kept_version(world);
  const bool changes_at_once = !stored || (stored->model_name == model.spec.model_name &&
                                           is_target(*stored, world, plan.target));
  if (changes_at_once || new_version_serves(world, plan, *stored))
    return wanted_version(world, plan.target);
  return kept_version(world);
}

}  // namespace dynamod::controllers::model
