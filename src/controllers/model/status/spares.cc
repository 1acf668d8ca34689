#include "controllers/model/status/spares.h"

#include "controllers/model/planning/accepted_copies.h"
#include "kinds/model/serving.h"

namespace dynamod::controllers::model {

namespace {

bool has_answering_endpoint(const ModelWorld& world, const ModelPlan& plan,
                            const kinds::DynamoModelStatus& status, bool prefills) {
  return status.ready_endpoints + status.outdated_endpoints > 0 &&
         std::ranges::any_of(plan.endpoints, [&](const EndpointPlan& one) {
           return one.worker.prefills() == prefills && may_answer(world, one, *plan.accepted);
         });
}

}  // namespace

bool lacks_kept_copies(const ModelWorld& world, const ModelPlan& plan,
                       const kinds::DynamoModelStatus& status) {
  return plan.accepted && !kinds::is_served_on_demand(world.model->spec, plan.accepted) &&
         !in_each_role(world, [&](bool prefills) {
           return has_answering_endpoint(world, plan, status, prefills);
         });
}

bool is_served_by_spares(const ModelWorld& world, const ModelPlan& plan,
                         const kinds::DynamoModelStatus& status) {
  if (world.demand.empty() || world.model->metadata.deleting() ||
      kinds::wants_no_copies(world.model->spec) || !lacks_kept_copies(world, plan, status))
    return false;
  return in_each_role(world, [&](bool prefills) {
    return has_answering_endpoint(world, plan, status, prefills) ||
           std::ranges::any_of(*world.workers, [&](const WorkerView& one) {
             return one.prefills() == prefills && serves_from_spare(world, one, *plan.accepted);
           });
  });
}

}  // namespace dynamod::controllers::model
