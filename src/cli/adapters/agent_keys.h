// Where the agent gets its engine's keys: its own flags, then the engine's environment variables.
#pragma once

#include "agent/engine/keyed_transport.h"
#include "cli/adapters/agent_options.h"

namespace dynamod::cli {

// Error kInvalid if a flag's key cannot be sent. Files and the engine's variables are checked only
// when they are used, because the engine may need no key.
[[nodiscard]] Result<engine::EngineKeys> engine_keys(const AgentFlags& flags, const Env& env);

}  // namespace dynamod::cli
