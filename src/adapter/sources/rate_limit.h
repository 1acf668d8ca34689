// The RateLimit header (an IETF draft), in which Hugging Face's hub states the wait after a 429.
#pragma once

#include <chrono>
#include <optional>
#include <string_view>

namespace dynamod::adapter {

// For `"api";r=0;t=55, "pages";r=9;t=80`: the longest time `t` until a policy without remaining
// requests `r` resets, at most a day. Nothing if no policy is exhausted. Pure.
[[nodiscard]] std::optional<std::chrono::seconds> rate_limit_reset(std::string_view header);

}  // namespace dynamod::adapter
