// Keeps a model's status calm while the workers of its base model are idle or waking. Pure.
//
// The stored condition Ready carries what is known about the model from one cycle to the next, and
// across restarts of the operator:
//
//   True, Idle or Waking   It was ready, and will be loaded again.
//   False, Waking          It is new or edited, and needs a worker. This wakes idle workers.
//   False, Idle            It served in spite of a failure, and will serve again.
//   False, a failure       It did not serve. The reason stays until a worker has tried again.
#pragma once

#include "base/system/clock.h"
#include "controllers/model/planning/model_plan.h"
#include "controllers/model/state/world.h"
#include "kinds/model/dynamo_model.h"

namespace dynamod::controllers::model {

// Changes `status`, which was derived as if nothing idled. Returns false, and changes nothing, if
// that status is to be shown: the workers are awake or cannot start, or the model is ready or has
// failed on a worker that has started.
[[nodiscard]] bool put_idle_status(const ModelWorld& world, const ModelPlan& plan, WallTime now,
                                   kinds::DynamoModelStatus& status);

}  // namespace dynamod::controllers::model
