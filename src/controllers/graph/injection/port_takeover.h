// Without a gateway, the agent takes over the port that clients call, and the plain engine moves to
// loopback. The pod's annotation dynamod.dev/client-port records that. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "kinds/graph/graph_component.h"
#include "protocol/engines/command_line.h"

namespace dynamod::controllers::graph {

// The engine moves to the port that Dynamo's worker has beside an agent.
inline constexpr std::int64_t kMovedEnginePort = engines::kSystemPort + 1;

// Returns the port that the component's agent has taken over, if any.
[[nodiscard]] std::optional<std::int64_t> client_port(const kinds::Component& component);

// Moves the engine's port if that is wanted and possible. It moves the port back if that no longer
// holds, as after an edit. A second call changes nothing.
void settle_engine_port(kinds::Component& component, engines::EngineKind engine);

// Returns one sentence if clients can reach the engine's routes for loading, and otherwise none.
[[nodiscard]] std::vector<std::string> open_port_warnings(const kinds::Component& component,
                                                          const engines::CommandLine& line);

}  // namespace dynamod::controllers::graph
