// How far a starting vLLM has come, read from its log. Pure.
#pragma once

#include <string>
#include <string_view>

namespace dynamod::serve {

// Completes "vLLM is ...", from the last line that begins a phase; "" if no line does. It contains
// no text of the log but a percentage.
[[nodiscard]] std::string engine_phase(std::string_view log);

}  // namespace dynamod::serve
