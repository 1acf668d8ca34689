// The parts of a plan that concern the source: when it is resolved, what dynamod.dev/reconcile
// does, and which loads are held back. Pure.
#pragma once

#include "controllers/model/planning/plan.h"

namespace dynamod::controllers::model {

// Whether a pending dynamod.dev/reconcile needs no further resolve, so that this plan completes it.
[[nodiscard]] bool completes_request(const ModelWorld& world, const Versions& versions);

// Has spec.source resolved, unless that is under way.
void resolve_source(const ModelWorld& world, ModelPlan& plan);

// Requires plan.versions, plan.handles_request and plan.verdicts. Adds to plan.resolves, takes a
// missing digest of the wanted version from a current copy, makes failed loads due for a request,
// and removes the loads from the verdicts while the source is unresolved.
void plan_resolution(const ModelWorld& world, ModelPlan& plan, SteadyTime now);

// For a halted model: removes the loads from the verdicts, which then say why.
void withhold_loads(const ModelWorld& world, ModelPlan& plan);

}  // namespace dynamod::controllers::model
