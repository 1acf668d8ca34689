// The flag that keeps the agent's polls and the probes out of vLLM's access log.
#pragma once

#include <string_view>

namespace dynamod::engines {

// Older releases of vLLM lack the flag, so it is only for engines whose version dynamod chooses.
inline constexpr std::string_view kUnloggedPollsFlag =
    "--disable-access-log-for-endpoints="
    "/health,/metrics,/metrics/,/v1/models,/version,/is_sleeping,/is_paused";

}  // namespace dynamod::engines
