// The probes of a plain engine beside an agent. An HTTP probe of the engine fails while it is busy,
// and one of the agent fails while only the agent is down. These run a few lines of Python in the
// engine's container instead, which tell a failure from a missing answer. Pure.
#pragma once

#include <cstdint>

#include "kinds/graph/graph_component.h"
#include "kube/metadata.h"
#include "protocol/engines/command_line.h"

namespace dynamod::controllers::graph {

// `container` is the component's engine, with any default probes; `line` and `port` are its own.
// Replaces the handlers that the user did not write, and those that cannot reach an engine on
// loopback. Behind a gateway, adds a liveness probe if there is none. Idempotent.
void set_engine_probes(json::object& container, const kinds::Component& component,
                       const engines::CommandLine& line, std::int64_t port);

// Passes a pod's stall and queue annotations to its agent as variables, which an older agent
// ignores. Error kInvalid if one is not a duration.
[[nodiscard]] Result<> set_agent_settings(json::object& pod_spec, const kube::Labels& annotations);

}  // namespace dynamod::controllers::graph
