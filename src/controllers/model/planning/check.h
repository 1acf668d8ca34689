// Confirms that the accepted version fails, or works again, with the operator's own load and
// request. What clients send can start a check, but never decides it. Pure.
#pragma once

#include <set>

#include "controllers/model/planning/plan.h"

namespace dynamod::controllers::model {

// Between two checks of a version that is reported as failing.
inline constexpr Duration kCheckPeriod = std::chrono::seconds(20);

// Whether agents, an earlier check or the stored status say that the accepted version may fail.
[[nodiscard]] bool is_suspected(const ModelWorld& world);

// The pods whose engines have loaded the accepted version, and fail its requests.
[[nodiscard]] std::set<Text> failing_engines(const ModelWorld& world);

// Sets plan.check. Requires plan.accepted.
void plan_check(const ModelWorld& world, ModelPlan& plan, SteadyTime now);

}  // namespace dynamod::controllers::model
