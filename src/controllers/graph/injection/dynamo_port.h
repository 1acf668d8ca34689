// Moves the system port of Dynamo's worker out of the way of an agent in the same pod. Pure.
#pragma once

#include <cstdint>

#include "base/document/json.h"

namespace dynamod::controllers::graph {

// The port after the move: the worker's own DYN_SYSTEM_PORT, unless that is the agent's.
[[nodiscard]] std::int64_t moved_system_port(const json::object& worker);

// Changes the variable, the declared port and the probes. The port's new name is `worker`. A second
// call changes nothing.
void move_system_port(json::object& worker);

}  // namespace dynamod::controllers::graph
