// `dynamod gateway`: one endpoint for the base models and adapters of a namespace.
#pragma once

#include "base/system/env.h"
#include "cli/services/gateway_options.h"

namespace dynamod::cli {

// Runs until SIGTERM or SIGINT, then drains. Errors: no access to a cluster, a port that cannot be
// bound, and key or certificate files that cannot be used.
[[nodiscard]] Result<> run_gateway(const GatewayFlags& flags, const Env& env);

}  // namespace dynamod::cli
