// The rules about copies that several steps of the planner share. Pure.
#pragma once

#include <cstddef>
#include <span>
#include <string>

#include "controllers/model/planning/endpoint_plan.h"

namespace dynamod::controllers::model {

// Whether the adapter is certainly not on this worker, and cannot come to be there.
[[nodiscard]] bool surely_absent(const WorkerView& worker, const AdapterView& adapter);

// Delays the unload of a copy after a failure, and wakes the model when an unseen load has ended.
void pace_unload(CopyPlan& copy, SteadyTime now);

// What keeps a worker from taking this version under this name; kMissing if nothing does.
[[nodiscard]] CopyState obstacle_to(const ModelWorld& world, const EndpointView& view,
                                    const std::string& name, const ModelVersion& version);

// A former name that Dynamo confuses with `name`, while the worker may have it; null if there is
// none. Both have one entry in its discovery, which goes with the first that is unloaded.
[[nodiscard]] const std::string* colliding_former_name(const ModelWorld& world,
                                                       const EndpointView& view,
                                                       const std::string& name);

// A frontend or a gateway learns of a new copy later than the operator does: Dynamo's frontend took
// up to 0.7 s. The stored times have whole seconds, so the actual wait is 1 to 2 s.
inline constexpr Duration kHandoverDelay = std::chrono::seconds(2);
// The successor of a deleted pod has an address by then, unless there is none or it has no node.
inline constexpr Duration kReplacementWait = std::chrono::seconds(10);

// handover.cc: blocks the unloads and reloads that would leave a group with too few copies of the
// version that clients are sent to.
void await_handovers(const ModelWorld& world, const Goal& goal, std::span<EndpointPlan> endpoints,
                     PlanTime now);

// Whether a former name stays loaded, because the stored status still sends clients to it.
[[nodiscard]] bool serves_until_renamed(const ModelWorld& world, const std::string& former_name);

// Whether the worker got the last good version back after a failure, and a retry would unload it.
[[nodiscard]] bool retry_is_disruptive(const AdapterView& adapter);

// Changes with each new source and each handled dynamod.dev/reconcile; see Operation::update.
[[nodiscard]] std::size_t update_id(const ModelWorld& world);

// The terms of a load of `version` on this worker.
[[nodiscard]] CopyTerms copy_terms(const ModelWorld& world, const ModelVersion& version,
                                   const WorkerView& worker);
// The same for a copy that the agent has. It reloads that only if the revision differs.
[[nodiscard]] CopyTerms amended_terms(const ModelWorld& world, const ModelVersion& version,
                                      const CopyPlan& copy);

}  // namespace dynamod::controllers::model
