// The commands of `kubectl dynamo`. Each is defined in the file of its name.
#pragma once

#include <vector>

#include "cli/plugin/command.h"

namespace dynamod::plugin {

// Returns the commands in the order in which the help lists them.
[[nodiscard]] std::vector<SessionCommand> all_commands();

// Everyday use; list, status and top are in overview_commands.cc.
[[nodiscard]] SessionCommand add_command();
[[nodiscard]] SessionCommand apply_command();
[[nodiscard]] SessionCommand list_command();
[[nodiscard]] SessionCommand status_command();
// This is `dynamod status` without flags, which covers all namespaces of an instance.
[[nodiscard]] SessionCommand instance_status_command();
[[nodiscard]] SessionCommand top_command();
[[nodiscard]] SessionCommand ask_command();
[[nodiscard]] SessionCommand ui_command();

// Diagnosis; both are in diagnosis_commands.cc.
[[nodiscard]] SessionCommand why_command();
[[nodiscard]] SessionCommand doctor_command();

// Changes; all are in rollout_commands.cc.
[[nodiscard]] SessionCommand set_command();
[[nodiscard]] SessionCommand delete_command();
[[nodiscard]] std::vector<SessionCommand> rollout_commands();
[[nodiscard]] std::vector<SessionCommand> canary_commands();

[[nodiscard]] SessionCommand slots_command();
[[nodiscard]] std::vector<SessionCommand> key_commands();

}  // namespace dynamod::plugin
