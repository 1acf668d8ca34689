// Compares what agents report with what the model wants.
#include "controllers/model/planning/terms.h"

namespace dynamod::controllers::model {

CopyTerms copy_terms(const ModelWorld& world, const ModelPlan& plan) {
  return {.uid = world.model->metadata.uid,
          .revision = plan.target.revision,
          .moves = is_placed(*world.model),
          .source = world.source.terms};
}

void plan_amendments(const ModelWorld& world, ModelPlan& plan, SteadyTime now) {
  const kinds::DynamoModel& model = *world.model;
  if (tracks_revision(world) && plan.target.revision.empty()) return;
  const CopyTerms terms = copy_terms(world, plan);
  for (std::size_t i = 0; i < world.endpoints.size(); ++i) {
    const EndpointView& endpoint = world.endpoints[i];
    if (!endpoint.traits.reads_uids || !endpoint.should_hold ||
        plan.verdicts[i].loaded != Loaded::kWanted)
      continue;
    const AdapterView& adapter = endpoint.adapter(model.spec.model_name);
    const auto& told = adapter.told;
    if (adapter.running || !told || told->state != worker::AdapterState::kLoaded) continue;
    const bool agrees = terms.uid == told->uid && terms.moves == told->moves &&
                        (terms.revision.empty() || terms.revision == told->revision);
    if (agrees || adapter.amended == terms) continue;
    if (adapter.failed && adapter.failed->retry_at > now) {
      wake_at(plan, adapter.failed->retry_at);
      continue;
    }
    const std::string& uri = model.spec.source->uri;
    plan.actions.push_back({.pod_uid = endpoint.pod_uid,
                            .name = model.spec.model_name,
                            .uri = uri,
                            .source = source_hash(uri),
                            .amends = true});
  }
}

}  // namespace dynamod::controllers::model
