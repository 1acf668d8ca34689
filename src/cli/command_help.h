// What helps a user find commands and flags, all derived from the declared command tree:
// suggestions, shell completion and the manual page.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace CLI {
class App;
}

namespace dynamod::cli {

// The visible sub-command of `parent` that `word` most likely means; "" if none is close.
[[nodiscard]] std::string suggest_command(const CLI::App& parent, std::string_view word);

// Completions of the last of `words`, which follow the program's name. None means that the shell
// should complete file names.
[[nodiscard]] std::vector<std::string> complete(const CLI::App& program,
                                                std::span<const std::string> words);

// The hidden command through which the scripts below call complete().
inline constexpr std::string_view kCompleteCommand = "__complete";
// `shell` is "bash", "zsh" or "fish".
[[nodiscard]] std::string_view completion_script(std::string_view shell);

// Makes --help show each flag's values, default and environment variable in words. Call it before
// commands are added, which inherit it.
void use_plain_help(CLI::App& program);

// docs/reference/cli.md.
[[nodiscard]] std::string reference_page(const CLI::App& program);
// dynamod(1), in roff.
[[nodiscard]] std::string manual_page(const CLI::App& program, std::string_view version);

}  // namespace dynamod::cli
