// Decides the state of a model's canary, its status, and the calls that are due. Pure.
#pragma once

#include "controllers/model/planning/plan.h"

namespace dynamod::controllers::model {

// An accepted canary outlasts a shorter absence of gateways: a restarted agent has not seen one.
inline constexpr Duration kGatewayAbsenceLimit = std::chrono::minutes(1);

// Each round retries what has failed, and ensures the loaded copies again. That is cheap while the
// agent has the copy, keeps it recently used, and brings it back after an eviction.
inline constexpr Duration kCanaryRoundPeriod = std::chrono::seconds(30);

// Sets plan.canary. Requires plan.versions and plan.accepted.
void plan_canary(const ModelWorld& world, ModelPlan& plan, SteadyTime now);

}  // namespace dynamod::controllers::model
