#include "controllers/model/planning/accepted_copies.h"

#include <algorithm>

namespace dynamod::controllers::model {

namespace {

bool is_routed_by_version(const WorkerView& worker) {
  return worker.traits.has_gateway && !worker.is_routed_by_name();
}

bool may_be_accepted(const DemandReport& spare, const kinds::AcceptedVersion& accepted) {
  return !spare.failure && !spare.is_past && spare.source == accepted.source_hash &&
         (accepted.revision.empty() || spare.revision == accepted.revision);
}

}  // namespace

bool serves_from_spare(const ModelWorld& world, const WorkerView& worker,
                       const kinds::AcceptedVersion& accepted) {
  return worker.is_usable() && is_routed_by_version(worker) &&
         std::ranges::any_of(world.demand, [&](const DemandReport& spare) {
           return spare.pod_uid == worker.pod_uid && may_be_accepted(spare, accepted) &&
                  (accepted.digest.empty() || spare.digest == accepted.digest);
         });
}

bool may_answer(const ModelWorld& world, const EndpointPlan& endpoint,
                const kinds::AcceptedVersion& accepted) {
  const AdapterView& adapter = endpoint.view.adapter(accepted.model_name);
  if (!is_routed_by_version(endpoint.worker)) return adapter.listed || endpoint.adapter.listed;
  const bool is_kept =
      adapter.listed && (!adapter.source || *adapter.source == accepted.source_hash) &&
      (accepted.revision.empty() || !adapter.told || adapter.told->revision == accepted.revision);
  return is_kept || std::ranges::any_of(world.demand, [&](const DemandReport& spare) {
           return spare.pod_uid == endpoint.worker.pod_uid && may_be_accepted(spare, accepted);
         });
}

}  // namespace dynamod::controllers::model
