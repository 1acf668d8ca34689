// The condition Degraded, and Ready where no worker can serve the model. Pure.
#pragma once

#include "controllers/model/planning/plan.h"

namespace dynamod::controllers::model {

// `status` is complete but for these. Degraded exists only while it is true.
void put_degraded(const ModelWorld& world, const ModelPlan& plan, WallTime now,
                  kinds::DynamoModelStatus& status);

// Whether the two differ in a condition that an outage changes on many models at once.
[[nodiscard]] bool changes_health(const kinds::DynamoModelStatus& stored,
                                  const kinds::DynamoModelStatus& next);

}  // namespace dynamod::controllers::model
