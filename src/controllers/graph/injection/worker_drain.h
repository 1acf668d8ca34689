// The preStop hooks that let a terminating worker serve until its adapters have moved. A hook or a
// grace period of the user's is never replaced. Pure.
//
// An engine that has a hook of its own gets SIGTERM when that hook ends, even if requests are
// running.
#pragma once

#include <cstdint>

#include "base/document/json.h"
#include "base/result.h"
#include "kube/metadata.h"

namespace dynamod::controllers::graph {

// A pod's short grace period is the first, and with an agent's hook the sum of both.
inline constexpr std::int64_t kShutdownSeconds = 60;
inline constexpr std::int64_t kAgentDrainSeconds = 60;

// Makes a container of a pod with an agent wait for the agent's GET /v1/drain.
void add_drain_hook(json::object& container);
// Does the same, and gives the pod the time for it.
void wait_for_agent_drain(json::object& pod_spec, json::object& container);

// Makes a worker without that hook sleep before it stops, for as long as the pod's annotation
// dynamod.dev/drain-seconds says, if it has one. Error kInvalid if the value is no number in range.
[[nodiscard]] Result<> wait_for_drain_seconds(json::object& pod_spec, json::object& container,
                                              const kube::Labels& annotations);

}  // namespace dynamod::controllers::graph
