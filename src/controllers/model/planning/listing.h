// Keeps an update from switching to a versioned name that Dynamo's frontend does not serve. A
// worker can load an adapter and yet fail to announce it. Pure.
#pragma once

#include <span>

#include "controllers/model/planning/endpoint_plan.h"

namespace dynamod::controllers::model {

class TrialRound;

// Returns the frontends that do not list the new version yet, and whether they are overdue. A
// frontend that cannot be asked does not delay the update. Nor does one that serves no other
// version of the model, since its clients have nothing to lose.
[[nodiscard]] Listing check_listing(const ModelWorld& world, const Goal& goal,
                                    std::span<const EndpointPlan> endpoints, WallTime now);

// Does the same for a model without kept copies, whose trial has loaded the version on one worker.
[[nodiscard]] Listing check_listing(const ModelWorld& world, TrialRound& round, SteadyTime now);

}  // namespace dynamod::controllers::model
