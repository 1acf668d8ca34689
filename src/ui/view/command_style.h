// How the commands that a view suggests reach the cluster that it shows.
#pragma once

#include <string>

namespace dynamod::view {

struct CommandStyle {
  std::string plugin_name = "kubectl dynamo";
  std::string cluster_flags = {};            // such as " --context prod", quoted for a shell
  std::string logs_command = {};             // See ui::ShellCommands.
  std::string plugin_flags = cluster_flags;  // dynamod's own commands may need fewer.
  bool is_serve = false;  // `dynamod serve` runs the cluster, and chooses its workers' flags.
};

}  // namespace dynamod::view
