// `dynamod agent`: the /v1/loras server beside an inference engine.
#pragma once

#include "cli/adapters/agent_options.h"

namespace dynamod::cli {

// Runs until SIGTERM or SIGINT. Errors: an address that cannot be bound, a cache that cannot be
// written, a base model that cannot be read.
[[nodiscard]] Result<> run_agent(const AgentFlags& given, const Env& process_env);

}  // namespace dynamod::cli
