// Finds the copies that can answer for a model's accepted version. A gateway uses only copies of
// that version: kept ones, and the spares that an agent has left from an update or from a load on
// demand. All functions are pure.
#pragma once

#include "controllers/model/planning/endpoint_plan.h"

namespace dynamod::controllers::model {

// Returns whether the worker has a spare that is known to be the accepted version, and that a
// gateway can send requests to.
[[nodiscard]] bool serves_from_spare(const ModelWorld& world, const WorkerView& worker,
                                     const kinds::AcceptedVersion& accepted);

// Returns whether the endpoint may be able to answer for the accepted version, with its kept copy
// or with a spare. A kept copy whose source is unknown counts.
[[nodiscard]] bool may_answer(const ModelWorld& world, const EndpointPlan& endpoint,
                              const kinds::AcceptedVersion& accepted);

}  // namespace dynamod::controllers::model
