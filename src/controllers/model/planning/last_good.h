// Serving the last good version where an update has failed. Pure.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>

#include "controllers/model/planning/plan.h"
#include "kinds/model/source_policy.h"

namespace dynamod::controllers::model {

// A stock worker must unload the last good version to try the new one again, which fails requests.
// So it waits this long, doubled after each failure.
inline constexpr Duration kDisruptiveRetryFirst = std::chrono::minutes(5);
inline constexpr Duration kDisruptiveRetryMax = std::chrono::minutes(30);

// The record's last good source, or else the accepted revision of a source that has moved on.
// Returns nothing if it is invalid or denied, or if it would read the content that the update is
// about: that is, the same URI without an earlier pin or revision.
[[nodiscard]] std::optional<ModelVersion> last_good_version(const ModelWorld& world,
                                                            const HistoryRecord& record,
                                                            const kinds::SourcePolicy& policy);

// Changes with each new source and each handled dynamod.dev/reconcile; see Operation::update.
[[nodiscard]] std::size_t update_id(const ModelWorld& world);

// Whether the worker got the last good version back after a failure, and a retry would unload it.
[[nodiscard]] bool retry_is_disruptive(const AdapterView& adapter);

// Loads the last good version on workers that hold nothing, if the update has failed there or is
// paused, and delays disruptive retries. Call it before the loads of the wanted source are planned.
// It keeps `from` in `wanted.applied`, so that no later process takes such a copy for the wanted
// one.
void plan_last_good(const ModelWorld& world, Wanted& wanted, ModelPlan& plan, PlanTime now);

}  // namespace dynamod::controllers::model
