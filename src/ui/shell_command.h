// Commands that are printed for the user to paste into a shell.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace dynamod::ui {

// `word` as one word of a POSIX shell, on one line; unchanged if it needs no quotes. Control
// characters are written as $'\xNN', so the result is also safe to print.
[[nodiscard]] std::string shell_quote(std::string_view word);

// "dynamod logs --data-dir DIRECTORY"
[[nodiscard]] std::string logs_command_for(const std::string& data_dir);

// Whether the program of a printed command is kubectl.
[[nodiscard]] inline bool runs_kubectl(const std::string& command) {
  return command.starts_with("kubectl ");
}

// Builds commands that reach the same cluster and namespace as the one that the user typed.
struct ShellCommands {
  std::string plugin_name = "kubectl dynamo";  // It may also be "dynamod kubectl" or "dynamod".
  // Each is "" if the user's defaults select it.
  std::string ns = {};
  std::string context = {};
  std::string kubeconfig = {};
  std::vector<std::string> other_flags = {};  // such as --as and its value
  // This replaces kubectl's commands for a user of one machine who may not have it.
  std::string logs_command = {};
  // If set, dynamod's commands name this instance and not the kubeconfig. With "", they name
  // neither.
  std::optional<std::string> data_dir = {};

  // Returns a copy for an object in another namespace.
  [[nodiscard]] ShellCommands in(std::string other_ns) const;

  // Each word is quoted. The flags come last, or before a word "--".
  [[nodiscard]] std::string kubectl(const std::vector<std::string>& words) const;
  [[nodiscard]] std::string plugin(const std::vector<std::string>& words) const;
};

}  // namespace dynamod::ui
