// The terms under which agents keep a model's copies: its UID, the revision of an OnDemand model,
// and whether the copy moves when its pod terminates. Pure.
#pragma once

#include "controllers/model/plan.h"

namespace dynamod::controllers::model {

// The terms of the plan's loads.
[[nodiscard]] CopyTerms copy_terms(const kinds::DynamoModel& model, const ModelPlan& plan);

// For an OnDemand model: sets plan.revision. While there is none, it asks for the source to be
// resolved, and removes the loads and reloads from the verdicts.
void plan_resolution(const ModelWorld& world, ModelPlan& plan, SteadyTime now);

// Repeats the load of each copy that an agent keeps under other terms, once. The agent does not
// reload it unless the revision differs.
void plan_amendments(const ModelWorld& world, ModelPlan& plan, SteadyTime now);

}  // namespace dynamod::controllers::model
