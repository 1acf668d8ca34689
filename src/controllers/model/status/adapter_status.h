// Derives status.adapter and status.canary.adapter from what agents have reported. Pure.
#pragma once

#include "controllers/model/planning/model_plan.h"

namespace dynamod::controllers::model {

// `status` must already have its accepted version and its canary. Each version is described by the
// agents that keep a copy of it, or else by the one that resolved it. If this process has heard
// from neither, the stored description of the same version stays.
void put_adapter_status(const ModelWorld& world, kinds::DynamoModelStatus& status);

}  // namespace dynamod::controllers::model
