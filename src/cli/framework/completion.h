// What a shell offers for the word that is being typed. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/framework/command.h"

namespace dynamod::cli {

struct Completion {
  struct Candidate {
    std::string word = {};
    std::string description = {};
  };

  std::vector<Candidate> candidates = {};
  Completes source = Completes::kNothing;  // Says where further candidates come from.
  std::string prefix = {};
  Arguments arguments = {};
};

// `words` follow the program's name; the last is the one being typed.
[[nodiscard]] Completion plan_completion(const Command& program, std::vector<std::string> words);

enum class CompletionFormat : std::uint8_t {
  kWords,    // The scripts below read this. With no line, the shell completes file names.
  kKubectl,  // It has descriptions, and a directive for the shell.
};

// One line for each candidate that has the prefix. A candidate that would need quotes is left out,
// because shells expand the candidates.
[[nodiscard]] std::string completion_text(const Completion& completion, CompletionFormat format);

// The hidden command that the scripts call.
inline constexpr std::string_view kCompleteCommand = "__complete";
// `shell` is "bash", "zsh" or "fish".
[[nodiscard]] std::string_view completion_script(std::string_view shell);

}  // namespace dynamod::cli
