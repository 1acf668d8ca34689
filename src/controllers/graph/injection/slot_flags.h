// The slots of an engine and of its agent. Behind a gateway, those that the user left out are
// filled in: batch = min(8, host), and host = max(32, batch). Pure.
#pragma once

#include <string>
#include <vector>

#include "controllers/graph/injection/agent_role.h"
#include "protocol/engines/command_line.h"

namespace dynamod::controllers::graph {

// Adds the missing slot flags to the container that `line` was read from, and returns them as text.
// Returns "" if none is missing, or if adding one might override or contradict the user's.
std::string add_slot_flags(json::object& container, const engines::CommandLine& line);

// What to write where add_slot_flags() could not; one sentence or none.
[[nodiscard]] std::vector<std::string> slot_warnings(const engines::CommandLine& line);

// Tells the agent the engine's slots, and the flags that decide what they cost and hold, unless
// the user gave it some. They are variables, which an older agent image ignores.
void share_slots(json::object& agent, const engines::CommandLine& line, AgentRole role);

}  // namespace dynamod::controllers::graph
