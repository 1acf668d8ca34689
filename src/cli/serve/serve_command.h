// `dynamod serve`: a base model and its adapters behind OpenAI's API, in one command.
#pragma once

#include "base/system/env.h"
#include "cli/framework/command.h"

namespace dynamod::cli {

// `env` outlives the command.
[[nodiscard]] Command serve_command(const Env& env);

}  // namespace dynamod::cli
