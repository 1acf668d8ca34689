// The preStop hooks that let a terminating worker serve until its adapters have moved. A hook or a
// grace period of the user's is never replaced. Pure.
#pragma once

#include "base/document/json.h"
#include "base/result.h"
#include "kube/metadata.h"

namespace dynamod::controllers::graph {

// Makes a container of a pod with an agent wait for the agent's GET /v1/drain.
void wait_for_agent_drain(json::object& pod_spec, json::object& container);

// Makes a worker without that hook sleep before it stops, for as long as the pod's annotation
// dynamod.dev/drain-seconds says, if it has one. Error kInvalid if the value is no number in range.
[[nodiscard]] Result<> wait_for_drain_seconds(json::object& pod_spec, json::object& container,
                                              const kube::Labels& annotations);

}  // namespace dynamod::controllers::graph
