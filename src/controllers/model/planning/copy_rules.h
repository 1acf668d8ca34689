// The rules about copies that several steps of the planner share. Pure.
#pragma once

#include <cstddef>
#include <span>
#include <string>

#include "controllers/model/planning/endpoint_plan.h"

namespace dynamod::controllers::model {

// Returns whether the adapter is certainly not on this worker, and no pending load can put it
// there. A running worker that does not answer may still hold it.
[[nodiscard]] bool surely_absent(const WorkerView& worker, const AdapterView& adapter);

// Blocks an unload until its retry is due. If an unanswered load may still make the adapter appear,
// it schedules a reconcile for that load's deadline.
void pace_unload(CopyPlan& copy, SteadyTime now);

// Returns the state that keeps the worker from loading this version under this name, or kMissing if
// nothing does.
[[nodiscard]] CopyState obstacle_to(const ModelWorld& world, const EndpointView& view,
                                    const std::string& name, const ModelVersion& version);

// Returns a former name that the worker may still hold and that Dynamo confuses with `name`, or
// null. Such names share one discovery entry, which disappears when either is unloaded.
[[nodiscard]] const std::string* colliding_former_name(const ModelWorld& world,
                                                       const EndpointView& view,
                                                       const std::string& name);

// A frontend or a gateway learns of a new copy later than the operator does: Dynamo's frontend took
// up to 0.7 s. The stored times have whole seconds, so the actual wait is 1 to 2 s.
inline constexpr Duration kHandoverDelay = std::chrono::seconds(2);
// If its group has too few copies and no other worker is getting one, a terminating worker with an
// agent releases its copy after this time. A successor pod has an address by then, unless it cannot
// be scheduled. The limit does not apply to stock workers, or to a placed model's copy on a worker
// that would answer with the base model.
inline constexpr Duration kReplacementWait = std::chrono::seconds(10);

// Blocks the unloads and reloads that would leave a group with too few copies of the version that
// clients are sent to. Defined in handover.cc.
void await_handovers(const ModelWorld& world, const Goal& goal, std::span<EndpointPlan> endpoints,
                     PlanTime now);

// Whether a former name stays loaded, because the stored status still sends clients to it.
[[nodiscard]] bool serves_until_renamed(const ModelWorld& world, const std::string& former_name);

// Whether the worker got the last good version back after a failure, and a retry would unload it.
[[nodiscard]] bool retry_is_disruptive(const AdapterView& adapter);

// Returns an ID that changes with each new source and each handled request in an annotation. It
// distinguishes the failures of this update from those of an earlier one.
[[nodiscard]] std::size_t update_id(const ModelWorld& world);

// Returns the terms to send with a load of `version` on this worker.
[[nodiscard]] CopyTerms copy_terms(const ModelWorld& world, const ModelVersion& version,
                                   const WorkerView& worker);
// Returns the terms to send for a copy that the agent already has. The agent reloads the copy only
// if its content differs. Requires copy.adapter.told.
[[nodiscard]] CopyTerms amended_terms(const ModelWorld& world, const ModelVersion& version,
                                      const CopyPlan& copy);

}  // namespace dynamod::controllers::model
