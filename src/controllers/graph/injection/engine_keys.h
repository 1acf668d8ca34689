// Passes an engine's API keys to the agent without repeating one in the pod's specification. A
// Secret or a file is shared by reference. The engine's container also writes each key that it has
// in a variable to a memory volume, where the agent finds a literal, a generated or a rotated one.
#pragma once

#include <string>
#include <vector>

#include "protocol/engines/command_line.h"

namespace dynamod::controllers::graph {

// Changes the engine's container so that it generates and writes the keys that cannot be shared
// by reference, and adds the volume for them. A second call changes nothing.
void prepare_keys(json::object& engine, json::array& volumes, engines::EngineKind kind);

// `engine` has been prepared, and `line` was read from it.
void share_keys(json::object& agent, const json::object& engine, const engines::CommandLine& line);

// The keys that a prepared engine cannot pass on, with the remedy. One sentence each.
[[nodiscard]] std::vector<std::string> key_warnings(const json::object& engine,
                                                    const engines::CommandLine& line);

}  // namespace dynamod::controllers::graph
