// Splits the text of `sh -c` into commands and words without running it. It follows quotes,
// comments, redirections, variables and `$(cat FILE)`; anything else yields an unknown word.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>
#include <vector>

#include "protocol/engines/words.h"

namespace dynamod::engines {

struct TextSpan {
  std::size_t begin = 0;
  std::size_t end = 0;
};

struct ShellCommand {
  std::vector<Word> words = {};  // never empty
  // For each word, the part of the script that it comes from. The words of an unquoted variable or
  // of "$@" share one token.
  std::vector<TextSpan> tokens = {};
  // False for the elements of an array, and in a script with an unclosed quote.
  bool is_certain = true;

  // Whether text can be inserted before words[index], or after the last word if that is the size.
  [[nodiscard]] bool starts_token(std::size_t index) const {
    return index == 0 || index == tokens.size() || tokens[index].begin != tokens[index - 1].begin;
  }
};

// `script` is the text before the kubelet's expansion, and `arguments` are $1 and the following.
// The script's assignments are applied to `variables`; one that may be conditional makes its
// variable unknown. Any text is accepted, in linear time.
[[nodiscard]] std::vector<ShellCommand> split_shell_script(std::string_view script,
                                                           std::span<const Word> arguments,
                                                           Variables& variables);

}  // namespace dynamod::engines
