// Splits the text of `sh -c` into commands and words without running it. It follows quotes,
// comments, redirections, variables and `$(cat FILE)`; anything else yields an unknown word.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "protocol/engines/words.h"

namespace dynamod::engines {

using ShellCommand = std::vector<Word>;

// `script` is the text before the kubelet's expansion, and `arguments` are $1 and the following.
// The script's assignments are applied to `variables`; one that may be conditional makes its
// variable unknown. Any text is accepted, in linear time.
[[nodiscard]] std::vector<ShellCommand> split_shell_script(std::string_view script,
                                                           std::span<const Word> arguments,
                                                           Variables& variables);

}  // namespace dynamod::engines
