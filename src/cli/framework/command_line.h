// Parses a command line by the declared commands, and runs the one that it names.
#pragma once

#include <string>
#include <vector>

#include "base/system/env.h"
#include "cli/framework/split_words.h"

namespace dynamod::cli {

// After a problem, the other members hold what was understood.
struct CommandLine {
  CommandPath path = {};
  Arguments arguments = {};
  std::vector<std::string> ignored = {};  // see Command::ignores_unknown_flags
  std::string problem = {};               // "" if the usage is right

  [[nodiscard]] const Command& command() const { return *path.back(); }
};

// "dynamod runtime install"
[[nodiscard]] std::string path_text(const CommandPath& path);

// `words` follow the program's name. The result points into `program`. Nothing is stored yet.
[[nodiscard]] CommandLine parse_command_line(const Command& program, std::vector<std::string> words,
                                             const Env& env);

// The same, and each given value goes to its argument's `store`. Error kInvalid is wrong usage.
[[nodiscard]] Result<CommandLine> parse_and_store(const Command& program,
                                                  std::vector<std::string> words, const Env& env);

// Prints the problem and where to find help. Returns kExitWrongUsage.
[[nodiscard]] int report_usage(const CommandPath& path, const std::string& problem);

// Prints the error, if there is one. Returns the exit status.
[[nodiscard]] int report_result(const Result<>& result);

// Prints help or a problem, or runs the command. Returns the exit status.
[[nodiscard]] int run_program(const Command& program, std::vector<std::string> words,
                              const Env& env);

// 'unknown command "stauts". Did you mean "status"?'
[[nodiscard]] std::string unknown_command_text(const Command& parent, const std::string& word);

}  // namespace dynamod::cli
