// Flags of `dynamod operator` and their twins in the environment: --load-timeout is
// DYNAMOD_LOAD_TIMEOUT, and so on.
#pragma once

#include <cstdint>
#include <string>

#include "base/log.h"
#include "base/system/env.h"
#include "base/text/duration.h"
#include "controllers/operator/operator_settings.h"

namespace CLI {
class App;
}

namespace dynamod::cli {

// Declares the flags on `command`; `options` outlives it. The values of `env` are the defaults.
void add_operator_flags(CLI::App& command, OperatorOptions& options);

// Declares --controllers, which `manifests` and `uninstall` share with the operator.
void add_controllers_flag(CLI::App& command, ControllerSet& target);
// Declares a flag that takes what parse_duration() takes. The value of `target` is the default.
void add_duration_flag(CLI::App& command, const std::string& flag, Duration& target,
                       const std::string& help);
// The same, and "0" or "0s" for no delay.
void add_delay_flag(CLI::App& command, const std::string& flag, Duration& target,
                    const std::string& help);

}  // namespace dynamod::cli
