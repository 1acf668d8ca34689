// `dynamod inject`: flags, input and output around install/inject.h.
#pragma once

#include <string>

#include "install/inject.h"

namespace dynamod::cli {

struct Command;

struct InjectFlags {
  std::string file;  // "-" for standard input
  install::InjectOptions options;
};

// `flags` outlives the command.
void add_inject_flags(Command& command, InjectFlags& flags);
// Prints the YAML to standard output and the notes to standard error.
[[nodiscard]] Result<> run_inject(const InjectFlags& flags);

}  // namespace dynamod::cli
