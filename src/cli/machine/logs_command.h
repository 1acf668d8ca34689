// `dynamod logs`: the logs of a `dynamod serve`, `demo` or `up`, also after it has stopped.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/system/env.h"
#include "cli/framework/command.h"

namespace dynamod::cli {

struct LogsFlags {
  std::vector<std::string> parts;
  std::string data_dir;
  std::int64_t tail_lines = 1000;  // vLLM prints some hundred after the cause of a crash
  bool follow = false;
};

void add_logs_flags(Command& command, LogsFlags& flags);

// With `follow`, it runs until a signal, which is no error.
[[nodiscard]] Result<> run_logs(const LogsFlags& flags, const Env& env);

}  // namespace dynamod::cli
