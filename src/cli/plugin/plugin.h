// `kubectl dynamo` as a tree of commands, and its entry points.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/system/env.h"
#include "cli/framework/completion.h"
#include "cli/plugin/command.h"

namespace dynamod::plugin {

// kubectl finds the plugin and its completion in PATH under these names.
inline constexpr std::string_view kProgramName = "kubectl-dynamo";
inline constexpr std::string_view kCompleterName = "kubectl_complete-dynamo";

// `name` is how the user called the plugin. `env` outlives the results of both.
[[nodiscard]] cli::Command plugin_program(std::string name,
                                          const std::vector<SessionCommand>& commands,
                                          const base::Env& env);
// Returns the same commands for the top level of `dynamod`, each with the flags that choose its
// target.
[[nodiscard]] std::vector<cli::Command> top_level_commands(
    const std::vector<SessionCommand>& commands, const base::Env& env);

// `words` follow `name`. Returns the exit status.
[[nodiscard]] int run_plugin(const std::string& name, std::vector<std::string> words,
                             const base::Env& env);

// Prints the completions of the last word, with names from the cluster. Returns the exit status.
[[nodiscard]] int run_completer(const cli::Command& program, std::vector<std::string> words,
                                cli::CompletionFormat format, const base::Env& env);

}  // namespace dynamod::plugin
