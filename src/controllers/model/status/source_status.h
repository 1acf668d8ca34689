// The parts of a status that concern the source. Pure.
#pragma once

#include <cstddef>

#include "controllers/model/planning/plan.h"

namespace dynamod::controllers::model {

// Of status.lastHandledReconcileAt. An annotation may have 256 kB.
inline constexpr std::size_t kHandledRequestBytesMax = 256;

// Sets lastHandledReconcileAt, and adds or removes the conditions FetchFailed and ContentDiffers,
// which exist only while they are true. `status` starts with the stored conditions.
void put_source_status(const ModelWorld& world, const ModelPlan& plan, WallTime now,
                       kinds::DynamoModelStatus& status);

}  // namespace dynamod::controllers::model
