// `dynamod runtime install|ls|rm`: flags and output.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"
#include "base/system/env.h"

namespace CLI {
class App;
}

namespace dynamod::cli {

struct RuntimeFlags {
  enum class Action : std::uint8_t { kList, kInstall, kRemove };

  Action action = Action::kList;
  std::string name;
  std::string device = "auto";
};

// `flags` outlives the command.
void add_runtime_flags(CLI::App& command, RuntimeFlags& flags);
[[nodiscard]] Result<> run_runtime(const RuntimeFlags& flags, const Env& env);

}  // namespace dynamod::cli
