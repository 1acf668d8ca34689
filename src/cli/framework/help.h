// The texts that describe commands: --help, the reference page and the manual page. Pure.
#pragma once

#include <string>
#include <string_view>

#include "cli/framework/split_words.h"

namespace dynamod::cli {

// Returns the help of the last command in `path`.
[[nodiscard]] std::string help_text(const CommandPath& path);
// Returns the help of the last command in `path`, and of all commands below it.
[[nodiscard]] std::string whole_help_text(const CommandPath& path);

// docs/reference/cli.md.
[[nodiscard]] std::string reference_page(const Command& program);
// dynamod(1), in roff.
[[nodiscard]] std::string manual_page(const Command& program, std::string_view version);

}  // namespace dynamod::cli
