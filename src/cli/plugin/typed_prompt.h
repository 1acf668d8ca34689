// Reads the prompts of a chat from a terminal, without blocking the loop that handles signals.
#pragma once

#include <optional>
#include <string>

#include "base/async.h"
#include "base/system/clock.h"

namespace dynamod::plugin {

[[nodiscard]] bool is_input_a_terminal();

// Shows a marker on standard error, and waits for a line that is not blank. Lines that are pasted
// together make one prompt. It returns nothing at the end of the input. `clock` outlives the call.
[[nodiscard]] Task<std::optional<std::string>> read_typed_prompt(Clock* clock);

}  // namespace dynamod::plugin
