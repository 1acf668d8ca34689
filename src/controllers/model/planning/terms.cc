// Compares what agents report with what the model wants.
#include "controllers/model/planning/terms.h"

namespace dynamod::controllers::model {

CopyTerms copy_terms(const ModelWorld& world, const ModelVersion& version,
                     const EndpointView& endpoint) {
  // Behind a gateway, a terminating worker serves for as long as it has the only copy. An agent
  // shows its versioned names before a gateway has connected.
  const worker::WorkerTraits& traits = endpoint.traits;
  return {.uid = world.model->metadata.uid,
          .revision = version.revision,
          .moves = is_placed(*world.model) || traits.has_gateway || traits.holds_versions,
          .source = version.terms};
}

void plan_amendments(const ModelWorld& world, ModelPlan& plan, SteadyTime now) {
  const kinds::DynamoModel& model = *world.model;
  const Versions& versions = plan.versions;
  if (versions.is_unresolved()) return;
  for (std::size_t i = 0; i < world.endpoints.size(); ++i) {
    const EndpointView& endpoint = world.endpoints[i];
    if (!endpoint.traits.reads_uids || !endpoint.should_hold ||
        plan.verdicts[i].loaded != Loaded::kWanted)
      continue;
    const AdapterView& adapter = endpoint.adapter(model.spec.model_name);
    const auto& told = adapter.told;
    if (adapter.running || !told || told->state != worker::AdapterState::kLoaded) continue;
    CopyTerms terms = copy_terms(world, versions.wanted, endpoint);
    // Without a revision, the agent would read the source again.
    if (terms.revision.empty() && terms.uid == told->uid) terms.revision = told->revision;
    const bool agrees =
        terms.uid == told->uid && terms.moves == told->moves && terms.revision == told->revision;
    // An older agent reports no revision, and `moves` is not worth new weights to an All model.
    const bool risks_content = terms.revision.empty() && terms.uid == told->uid && !world.placement;
    if (agrees || risks_content || adapter.amended == terms) continue;
    if (adapter.failed && adapter.failed->retry_at > now) {
      wake_at(plan, adapter.failed->retry_at);
      continue;
    }
    plan.actions.push_back({.pod_uid = endpoint.pod_uid,
                            .name = model.spec.model_name,
                            .uri = versions.wanted.uri,
                            .source = versions.wanted.source,
                            .terms = std::move(terms),
                            .amends = true});
  }
}

}  // namespace dynamod::controllers::model
