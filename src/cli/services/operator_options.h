// Flags of `dynamod operator` and their twins in the environment: --load-timeout is
// DYNAMOD_LOAD_TIMEOUT, and so on.
#pragma once

#include <cstdint>
#include <string>

#include "base/log.h"
#include "base/system/env.h"
#include "base/text/duration.h"
#include "controllers/operator/operator_settings.h"

namespace dynamod::cli {

struct Command;

// Declares the flags on `command`; `options` outlives it. The values of `env` are the defaults.
void add_operator_flags(Command& command, OperatorOptions& options);

// Declares --controllers, which `manifests` and `uninstall` share with the operator.
void add_controllers_flag(Command& command, ControllerSet& target);

// Accepts --agent-auth without showing it. Agents always require tokens, so it has no effect.
void add_agent_auth_flag(Command& command);

}  // namespace dynamod::cli
