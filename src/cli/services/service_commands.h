// The commands that run in a cluster's pods, for both `dynamod` and `dynamod-core`.
#pragma once

#include "base/system/env.h"
#include "cli/framework/command_list.h"

namespace dynamod::cli {

// Corrects the process's environment for a pod, and returns it. Call it before any thread starts.
[[nodiscard]] Env prepare_environment();

// Adds `operator`, `agent` and `gateway`. `env` outlives the commands.
void add_service_commands(Commands& commands, const Env& env);

}  // namespace dynamod::cli
