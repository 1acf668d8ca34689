// Declares `dynamod down` and `status`, which act only on an instance of this machine.
#pragma once

#include "base/system/env.h"
#include "cli/framework/command.h"

namespace dynamod::cli {

// `env` outlives both commands. `overview` is the plugin's `status`, which answers -o, -n and -A.
[[nodiscard]] Command down_command(const Env& env);
[[nodiscard]] Command machine_status_command(Command overview, const Env& env);

}  // namespace dynamod::cli
