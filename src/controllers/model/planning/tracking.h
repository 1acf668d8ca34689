// Follows a model's source through its changes, and decides when the annotation is written. Pure.
#pragma once

#include <optional>

#include "controllers/model/planning/plan.h"
#include "kinds/model/source_policy.h"

namespace dynamod::controllers::model {

// Everything but `adopt_at`. `unstored` stands in for an annotation that is still to be written.
[[nodiscard]] HistoryView describe_history(const ModelWorld& world,
                                           const kinds::SourcePolicy& policy,
                                           const std::optional<HistoryRecord>& unstored = {});

// Whether every worker that answers and should hold the spec's version does, and there is one.
// An OnDemand model without kept copies has to be resolved, and to pass its trial.
[[nodiscard]] bool is_rolled_out(const ModelWorld& world, const ModelPlan& plan);

// Sets `write_history`. Call it when the rest of the plan is complete.
void plan_history(const ModelWorld& world, ModelPlan& plan, SteadyTime now);

}  // namespace dynamod::controllers::model
