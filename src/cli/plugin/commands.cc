// The table of commands.
#include "cli/plugin/commands.h"

namespace dynamod::plugin {

std::vector<SessionCommand> all_commands() {
  std::vector<SessionCommand> commands = {
      // Everyday use.
      list_command(),
      add_command(),
      apply_command(),
      set_command(),
      delete_command(),
      status_command(),
      top_command(),
      ask_command(),
      ui_command(),

      // Diagnosis.
      why_command(),
      doctor_command(),

      slots_command(),

      // Rollouts and keys follow.
  };
  for (const std::vector<SessionCommand>& group :
       {rollout_commands(), canary_commands(), key_commands()})
    commands.insert(commands.end(), group.begin(), group.end());
  return commands;
}

}  // namespace dynamod::plugin
