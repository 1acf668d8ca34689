// When a copy may be taken out of service: only after the copies
// that replace it can receive requests. Pure.
#pragma once

#include <cstddef>
#include <string>

#include "controllers/model/planning/plan.h"

namespace dynamod::controllers::model {

// A frontend or a gateway learns of a new copy later than the operator does: Dynamo's frontend took
// up to 0.7 s. The stored times have whole seconds, so the actual wait is 1 to 2 s.
inline constexpr Duration kHandoverDelay = std::chrono::seconds(2);
// The successor of a deleted pod has an address by then, unless there is none or it has no node.
inline constexpr Duration kReplacementWait = std::chrono::seconds(10);

// Unloads the wanted adapter from workers to which it is not assigned, as far as the other copies
// allow, and replaces those workers' verdicts. Requires world.placement and plan.verdicts.
void plan_releases(const ModelWorld& world, ModelPlan& plan, PlanTime now);

// For an All model: releases the copies that terminating agents wait for, once another worker
// serves the model.
void plan_departures(const ModelWorld& world, ModelPlan& plan, PlanTime now);

// For a model that gets no replacement: releases the copies that terminating agents wait for.
void release_terminating(const ModelWorld& world, ModelPlan& plan, SteadyTime now);

// The workers that give up a former name although it serves until the rename is accepted: those
// that need its slot, and terminating ones whose copy is not the last.
[[nodiscard]] std::vector<EndpointView> yielding_former_name(const ModelWorld& world,
                                                             const ModelPlan& plan,
                                                             const std::string& former_name);

// Whether a former name stays loaded, because the stored status still sends clients to it.
[[nodiscard]] bool serves_until_renamed(const ModelWorld& world, const std::string& former_name);

// Whether the reload of the endpoint must wait, because it would leave its group without a copy of
// the version that clients are sent to.
[[nodiscard]] bool delays_reload(const ModelWorld& world, ModelPlan& plan, std::size_t endpoint,
                                 PlanTime now);

}  // namespace dynamod::controllers::model
