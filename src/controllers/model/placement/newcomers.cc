#include "controllers/model/placement/newcomers.h"

#include <algorithm>
#include <map>
#include <optional>
#include <ranges>

#include <fmt/format.h>

#include "controllers/model/state/applied.h"
#include "kinds/model/reasons.h"
#include "kinds/names.h"

namespace dynamod::controllers::model {

bool is_newcomer(const kinds::DynamoModel& model) {
  if (model.spec.model_type != kinds::ModelType::kLora || is_placed(model)) return false;
  const kinds::DynamoModelStatus& status = model.status;
  if (status.accepted && status.accepted->policy == kinds::PlacementPolicy::kOnDemand)
    return status.ready_endpoints + status.outdated_endpoints == 0;
  // Dynamo's own operator leaves only its finalizer.
  const std::optional<Applied> applied = applied_of(model);
  return applied ? applied->unsent : !model.metadata.has_finalizer(kinds::kFinalizer);
}

Admission judge_newcomer(const Occupancy& occupancy) {
  if (!occupancy.demand.has_on_demand) return Admission::kGranted;
  const std::vector<WorkerView>& workers = occupancy.fleet.workers();
  if (std::ranges::none_of(workers, &WorkerView::takes_trials)) return Admission::kUndecided;
  std::map<bool, bool> role_keeps_slot;  // The key says whether the role prefills.
  for (const WorkerView& worker : workers) {
    if (worker.takes_trials() && worker.traits.has_agent)
      role_keeps_slot[worker.prefills()] |= occupancy.free_slots(worker) > 1;
  }
  return std::ranges::count(std::views::values(role_keeps_slot), false) == 0 ? Admission::kGranted
                                                                             : Admission::kRefused;
}

Obstacle newcomer_refusal(const kinds::DynamoModel& model) {
  return {word_of(kinds::Reason::kCapacityExceeded),
          fmt::format("With the policy All, it would leave the OnDemand models of base model {} no "
                      "host slot: give it the policy OnDemand, or free a slot by giving that "
                      "policy to another All model. It is loaded as soon as there is room",
                      model.spec.base_model_name)};
}

}  // namespace dynamod::controllers::model
