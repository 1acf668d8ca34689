// What a user has written for a vLLM that is about to start on this machine: its flags, its config
// file and its variables. Unlike in a pod's template, every variable and file can be read. Pure.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "protocol/engines/engine_options.h"
#include "protocol/engines/words.h"

namespace dynamod::cli {

using EngineVariables = std::map<std::string, std::string>;
using ReadFile = std::function<Result<std::string>(const std::string& path)>;

struct EngineCommand {
  bool is_vllm = false;  // It is false for a script, which may or may not start vLLM.
  // Whether all flags are known, and further ones can be added.
  bool takes_flags = false;
  std::vector<engines::Word> words = {};  // The config file's flags come first.
  engines::Options options = {};
  EngineVariables variables = {};  // They include the assignments in a shell's text.

  // Returns the last value of a flag that `options` does not cover, in any spelling that vLLM
  // accepts for its long name. The value is "" if it cannot be read.
  [[nodiscard]] std::optional<std::string> flag(std::string_view name) const;

  [[nodiscard]] std::optional<std::string> variable(const std::string& name) const;
};

// `words` are a process's program and arguments.
[[nodiscard]] EngineCommand read_engine_command(const std::vector<std::string>& words,
                                                EngineVariables variables,
                                                const ReadFile& read_file);

// Returns `words` with `flags` in the engine's call. It needs a command that takes flags.
[[nodiscard]] Result<std::vector<std::string>> add_engine_flags(
    const std::vector<std::string>& words, const EngineVariables& variables,
    const std::vector<std::string>& flags);

}  // namespace dynamod::cli
