// An update of which no copy is kept is loaded once before gateways switch to it. Pure.
#pragma once

#include "controllers/model/planning/plan.h"

namespace dynamod::controllers::model {

// Sets plan.update. Requires plan.versions.
void plan_update_trial(const ModelWorld& world, ModelPlan& plan, SteadyTime now);

}  // namespace dynamod::controllers::model
