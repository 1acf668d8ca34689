// The RateLimit header (an IETF draft), in which Hugging Face's hub states the wait after a 429.
#pragma once

#include <chrono>
#include <optional>
#include <string_view>

namespace dynamod::adapter {

// Reads a header such as `"api";r=0;t=55, "pages";r=9;t=80`. Returns the longest time `t` until a
// policy without remaining requests `r` resets, at most a day, or nothing if no policy is
// exhausted.
[[nodiscard]] std::optional<std::chrono::seconds> rate_limit_reset(std::string_view header);

}  // namespace dynamod::adapter
