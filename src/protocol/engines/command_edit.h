// Changes the command that starts an engine, in a container's arguments or in its shell's text.
// Pure. Each function takes the `line` that was read from the container as it is now. It returns
// false, and changes nothing, if the command has no place for the change.
//
// In a shell's text, flags go after the model and before the user's own, so that the user's win. If
// one variable holds both the model and flags, as in `vllm serve $ARGS`, the added flags come last
// and override those in it. A call inside quotes, a here-document, an array or $(...) is not
// edited.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "protocol/engines/command_line.h"

namespace dynamod::engines {

// Adds flags and their values where they override none of the user's. They are not quoted, so they
// must not contain the user's text. A value may contain $(NAME), and in a shell's text $((...)).
bool insert_flags(json::object& container, const CommandLine& line,
                  std::span<const std::string> words);

// Replaces the value of the flag's last occurrence, or adds the flag. option_named() must know it,
// and the value must be a literal that needs no quotes.
bool set_flag(json::object& container, const CommandLine& line, const Flag& flag);

// Runs `script` in /bin/sh in place of the engine, with the engine's command as "$@". Whatever the
// user's shell has exported applies to it. The script must not contain a single quote.
bool wrap_engine(json::object& container, const CommandLine& line, std::string_view script);

// The text in which a shell starts the engine; "" unless it can be edited.
[[nodiscard]] std::string shell_text(const json::object& container);

}  // namespace dynamod::engines
