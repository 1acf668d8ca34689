// The parts of a status that concern the source. Pure.
#pragma once

#include <cstddef>

#include "controllers/model/planning/plan.h"

namespace dynamod::controllers::model {

// Of status.lastHandledReconcileAt. An annotation may have 256 kB.
inline constexpr std::size_t kHandledRequestBytesMax = 256;

// Whether the stored status is from before the current value of dynamod.dev/reconcile.
[[nodiscard]] bool has_unreported_request(const kinds::DynamoModel& model);

// Sets a condition that exists only while it is true, or removes it.
void put_problem(const kinds::DynamoModel& model, std::string_view type,
                 const std::optional<Obstacle>& problem, WallTime now,
                 kinds::DynamoModelStatus& status);

// Sets lastHandledReconcileAt, and adds or removes the conditions FetchFailed and ContentDiffers,
// which exist only while they are true. `status` starts with the stored conditions.
void put_source_status(const ModelWorld& world, const ModelPlan& plan, WallTime now,
                       kinds::DynamoModelStatus& status);

}  // namespace dynamod::controllers::model
