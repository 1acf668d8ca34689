// The flags that commands share with kubectl: the cluster, the user, the namespace and the output.
#pragma once

#include <string>
#include <vector>

#include "cli/plugin/command.h"
#include "cli/plugin/session.h"

namespace dynamod::plugin {

// They are accepted before, between and after a command's words.
[[nodiscard]] std::vector<Argument> shared_flags();
// -o and -A, if the command has them.
[[nodiscard]] std::vector<Argument> output_flags(const SessionCommand& command);

[[nodiscard]] SessionOptions session_options(const Arguments& arguments, std::string plugin_name);
// "" if the shared flags suit the command.
[[nodiscard]] std::string shared_flags_problem(const SessionCommand& command,
                                               const Arguments& arguments);

}  // namespace dynamod::plugin
