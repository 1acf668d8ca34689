// Settings for parallel and overlapped execution with which an engine cannot load adapters at run
// time, or only within limits. Pure.
#pragma once

#include <string>
#include <vector>

#include "protocol/engines/command_line.h"

namespace dynamod::controllers::graph {

// Whether the engine's version may be one that does not start with these settings and LoRA.
[[nodiscard]] bool may_refuse_lora(const engines::CommandLine& line);
// Whether the engine's version may be one that does not start with these settings and loading at
// run time.
[[nodiscard]] bool may_refuse_runtime_loading(const engines::CommandLine& line);

// The startup conflict, also if it is only possible, and all other restrictions. One sentence each.
[[nodiscard]] std::vector<std::string> parallel_warnings(const engines::CommandLine& line);

}  // namespace dynamod::controllers::graph
