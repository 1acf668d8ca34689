// `dynamod runtime install|ls|rm`: flags and output.
#pragma once

#include <string>

#include "base/result.h"
#include "base/system/env.h"

namespace dynamod::cli {

struct Command;

struct RuntimeFlags {
  std::string action = "ls";
  std::string name;
  std::string device = "auto";
};

// `flags` outlives the command.
void add_runtime_flags(Command& command, RuntimeFlags& flags);
[[nodiscard]] Result<> run_runtime(const RuntimeFlags& flags, const Env& env);

}  // namespace dynamod::cli
