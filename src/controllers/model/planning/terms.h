// The terms under which agents keep a model's copies: its UID, the revision, the terms of its
// source, and whether the copy moves when its pod terminates. Pure.
#pragma once

#include "controllers/model/planning/plan.h"

namespace dynamod::controllers::model {

// The terms of a load of `version` on this worker.
[[nodiscard]] CopyTerms copy_terms(const ModelWorld& world, const ModelVersion& version,
                                   const EndpointView& endpoint);

// Repeats the load of each copy that an agent keeps under other terms, once. The agent does not
// reload it unless the revision differs.
void plan_amendments(const ModelWorld& world, ModelPlan& plan, SteadyTime now);

}  // namespace dynamod::controllers::model
