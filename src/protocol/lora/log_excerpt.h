// Finds the reason of a crash in a container's termination message, which is usually the last 80
// lines of its log.
#pragma once

#include <string>
#include <string_view>

namespace dynamod::lora {

// Returns one line as worker_text() cleans it, without terminal escape sequences: the last
// exception or panic, else the last line that reports an error. Shutdown noise and errors that only
// refer to an earlier one rank below those. If no line is an error, returns a message of one line
// as it is, and otherwise "... (last log line)". Reads only the last 16 KiB.
[[nodiscard]] std::string log_excerpt(std::string_view message);

// If `tail`, the end of `log`, has no exception but refers to an earlier error, as vLLM's "See root
// cause above" does: the last exception in `log`, as log_excerpt() would return it. Otherwise "".
// Reads only the last 256 KiB.
[[nodiscard]] std::string cause_before(std::string_view tail, std::string_view log);

}  // namespace dynamod::lora
