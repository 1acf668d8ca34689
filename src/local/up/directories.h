// Finds the instances of this user: the data directories of `dynamod up`, `demo` and `serve`.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "base/system/env.h"
#include "ui/shell_command.h"
#include "ui/target_choice.h"

namespace dynamod::cli {

// Returns $XDG_STATE_HOME/dynamod, or .local/state/dynamod in the home directory.
[[nodiscard]] std::string default_data_dir(const Env& env);

// This file marks a directory of `dynamod serve`.
inline constexpr std::string_view kServeMarker = "serve-1";
[[nodiscard]] bool is_serve_directory(const std::string& data_dir);
[[nodiscard]] bool is_demo_directory(const std::string& data_dir);
// Returns "dynamod serve", "dynamod demo" or "dynamod up".
[[nodiscard]] std::string_view start_command(const std::string& data_dir);

// Returns the adapter cache that all workers of the instance share.
[[nodiscard]] std::string machine_cache_dir(const std::string& data_dir);

// Fails with kAlreadyExists if an instance runs on the directory.
[[nodiscard]] Result<> check_not_running(const std::string& data_dir);

// Lets known_directories() find a directory anywhere. If that fails, commands need --data-dir.
void record_directory(const Env& env, const std::string& data_dir);
// Returns those that exist, whether or not they run. The default ones come first.
[[nodiscard]] std::vector<std::string> known_directories(const Env& env);

// Reads the variables, ~/.kube/config, and which instances run.
[[nodiscard]] ui::Targets find_targets(const Env& env);

// Returns "dynamod" if PATH leads to this program, and otherwise its quoted path.
[[nodiscard]] std::string program_word(const Env& env);
// The commands have --data-dir only if they would not find this instance without it.
[[nodiscard]] ui::ShellCommands commands_for(const Env& env, const std::string& data_dir);

}  // namespace dynamod::cli
