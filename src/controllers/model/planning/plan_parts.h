// The parts of plan_model() beside those of endpoint_plan.h, in the order in which it calls them.
// Each returns its result, and may add calls to the agenda. Pure.
#pragma once

#include <optional>
#include <set>
#include <span>
#include <string>

#include "controllers/model/planning/model_plan.h"

namespace dynamod::controllers::model {

// annotation.cc: Applied::from before the copies are examined. "" stands for an unknown source.
[[nodiscard]] std::optional<std::string> replaced_source(const ModelWorld& world,
                                                         const Versions& versions);
// The next dynamod.dev/applied. The caller clears `unsent` if it sends an operation.
[[nodiscard]] std::optional<Applied> next_applied(const ModelWorld& world, const Goal& goal,
                                                  std::span<const EndpointPlan> endpoints);

// source_plan.cc: whether a pending dynamod.dev/reconcile needs no further resolve.
[[nodiscard]] bool completes_request(const ModelWorld& world, const Versions& versions);
// The digest of the wanted version. A current copy tells it if no resolve has.
[[nodiscard]] std::string verified_digest(const Versions& versions,
                                          std::span<const EndpointPlan> endpoints);
// A resolve is due at once for a new reason, and otherwise at the time that the resolver has set.
void plan_resolve(const ModelWorld& world, const Goal& goal, SteadyTime now, Agenda& agenda);
// An update of which no copy is kept is loaded once before gateways switch to it.
[[nodiscard]] UpdateTrial plan_update_trial(const ModelWorld& world, const Versions& versions,
                                            SteadyTime now, Agenda& agenda);

// accepted.cc: the one place that decides which version gateways serve.
[[nodiscard]] std::optional<kinds::AcceptedVersion> accepted_version(const ModelWorld& world,
                                                                     const ModelPlan& plan);

// Each round retries what has failed, and ensures the loaded copies again. That is cheap while the
// agent has the copy, keeps it recently used, and brings it back after an eviction.
inline constexpr Duration kCanaryRoundPeriod = std::chrono::seconds(30);
// An accepted canary outlasts a shorter absence of gateways: a restarted agent has not seen one.
inline constexpr Duration kGatewayAbsenceLimit = std::chrono::minutes(1);
// canary_plan.cc: the state of the canary. Requires plan.accepted.
[[nodiscard]] CanaryResult plan_canary(const ModelWorld& world, const ModelPlan& plan,
                                       SteadyTime now, Agenda& agenda);

// Between two checks of a version that is reported as failing.
inline constexpr Duration kCheckPeriod = std::chrono::seconds(20);
// check.cc: confirms that the accepted version fails, or works again, with the operator's own load
// and request. What clients send can start a check, but never decides it.
[[nodiscard]] CheckResult plan_check(const ModelWorld& world,
                                     const std::optional<kinds::AcceptedVersion>& accepted,
                                     SteadyTime now, Agenda& agenda);
// The pods whose engines have loaded the accepted version, and fail its requests.
[[nodiscard]] std::set<Text> failing_engines(const ModelWorld& world);

}  // namespace dynamod::controllers::model
