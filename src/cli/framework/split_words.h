// Assigns the words of a command line to commands and arguments, without judging the values.
#pragma once

#include <string>
#include <vector>

#include "cli/framework/command.h"

namespace dynamod::cli {

// The program, then each command that was named.
using CommandPath = std::vector<const Command*>;

struct SplitWords {
  CommandPath path = {};
  Arguments given = {};
  std::vector<std::string> unknown = {};
  std::string problem = {};  // Describes a flag that lacks its value.
};

// The arguments of the last command, then --help and those that it shares with the commands above.
[[nodiscard]] std::vector<const Argument*> accepted_arguments(const CommandPath& path);

// The result points into `program`.
[[nodiscard]] SplitWords split_words(const Command& program, std::vector<std::string> words);

}  // namespace dynamod::cli
