// The parts of plan_model() that decide about the model as a whole; endpoint_plan.h has those that
// decide about each worker. All are pure. A part that takes an Agenda may add calls to it.
#pragma once

#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "controllers/model/planning/model_plan.h"

namespace dynamod::controllers::model {

// Returns the hash of the source that the workers' copies may still come from, "" if that source is
// unknown, or nothing if no rollout is in progress. Defined in annotation.cc.
[[nodiscard]] std::optional<std::string> replaced_source(const ModelWorld& world,
                                                         const Versions& versions);
// Returns the next value of the annotation dynamod.dev/applied. A restarted operator trusts it, so
// it records the end of a rollout only when every worker has the wanted version or certainly has no
// copy, and none needs the last good version. The caller clears `unsent` if it sends an operation.
[[nodiscard]] std::optional<Applied> next_applied(const ModelWorld& world, const Goal& goal,
                                                  std::span<const EndpointPlan> endpoints);

// Returns the next value of the annotation dynamod.dev/seen if it changes. It may be empty.
[[nodiscard]] std::optional<std::vector<kinds::SeenFiles>> next_seen(const ModelWorld& world,
                                                                     const Versions& versions);

// Returns whether dynamod.dev/reconcile or dynamod.dev/retry is pending, and needs no further call.
// This function and the next are defined in source_plan.cc.
[[nodiscard]] bool completes_request(const ModelWorld& world, const Versions& versions);
// Asks agents to resolve a source, to find a digest or to read the present files. A new reason
// makes a call due at once, and a retry waits for the time that the resolver has set. The plan's
// endpoints, trial and check must have been decided.
void plan_resolves(const ModelWorld& world, SteadyTime now, ModelPlan& plan);
// Plans a trial load for the update of an OnDemand model without kept copies. Otherwise gateways
// would switch to a version that no worker has tried to load.
[[nodiscard]] UpdateTrial plan_update_trial(const ModelWorld& world, const Versions& versions,
                                            SteadyTime now, Agenda& agenda);

// Returns the next status.accepted, which is the version that gateways serve, or nothing if they
// must not serve the model. A first version does not wait for any copy. It is accepted as soon as
// it has the revision and the verified digest that it needs, if any, so an accepted model may not
// be ready. During an update the stored version normally stays until the new one has as many ready
// copies as the old one, and at least one. accepted.cc lists the rules.
[[nodiscard]] std::optional<kinds::AcceptedVersion> accepted_version(const ModelWorld& world,
                                                                     const ModelPlan& plan);

// Each round retries what has failed, and ensures the loaded copies again. That is cheap while the
// agent has the copy, keeps it recently used, and brings it back after an eviction.
inline constexpr Duration kCanaryRoundPeriod = std::chrono::seconds(30);
// An accepted canary is rejected only after no worker has seen a gateway for this long. A shorter
// absence is normal after an agent restarts.
inline constexpr Duration kGatewayAbsenceLimit = std::chrono::minutes(1);
// Decides the state of the canary, and plans its resolve and its loads. plan.accepted must have
// been decided. Defined in canary_plan.cc.
[[nodiscard]] CanaryResult plan_canary(const ModelWorld& world, const ModelPlan& plan,
                                       SteadyTime now, Agenda& agenda);

// The time between two checks of a version that is reported as failing.
inline constexpr Duration kCheckPeriod = std::chrono::seconds(20);
// Confirms that the accepted version fails, or works again, with the operator's own load and
// request. Clients' failures can start a check, but never decide it. Several workers are asked, so
// that one worker's fault is not blamed on the model. dynamod.dev/retry starts one too, for a
// version that loads on demand. Defined in check.cc.
[[nodiscard]] CheckResult plan_check(const ModelWorld& world,
                                     const std::optional<kinds::AcceptedVersion>& accepted,
                                     SteadyTime now, Agenda& agenda);
// Returns the UIDs of up to three pods whose engines loaded the accepted version in a check, but
// produced no output with it.
[[nodiscard]] std::set<Text> failing_engines(const ModelWorld& world);

}  // namespace dynamod::controllers::model
