// `dynamod demo`: the guided first run. It is `dynamod up` with manifests, images and a store of
// its own.
#pragma once

#include <string>

#include "cli/machine/up_options.h"

namespace dynamod::cli {

struct DemoFlags {
  std::string engine;  // "": vllm, or the mock on a machine that cannot run it
  bool on_demand = false;
  UpOptions up;  // data_dir "" is chosen by the demo
};

// `flags` outlives the command.
void add_demo_flags(Command& command, DemoFlags& flags, const Env& env);
[[nodiscard]] Result<> run_demo(const DemoFlags& flags, const Env& env);

}  // namespace dynamod::cli
