// What a preStop hook asks of an agent, as the query of GET kDrainPath. Pure.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

namespace dynamod::placement {

// The kubelet has no token, so a call of kDrainPath proves nothing. Gateways and the operator watch
// the pod, and add this header to their own calls once it is being deleted.
inline constexpr std::string_view kTerminatingHeader = "x-dynamod-terminating";

struct DrainRequest {
  // If false, the call only waits: loads go on, and gateways are told nothing.
  bool starts_drain = true;
  // How long a terminating worker takes new requests, and waits for its kept copies to move.
  // Without it, only the pod's grace period ends the former.
  std::optional<std::chrono::seconds> serve_limit = std::nullopt;
  // Requests reach the engine without passing the agent, so the engine's own count decides too.
  bool asks_engine = false;

  friend bool operator==(const DrainRequest&, const DrainRequest&) = default;
};

// Returns the path and the query, such as "/v1/drain?serve=120".
[[nodiscard]] std::string drain_target(const DrainRequest& request);
// Ignores unknown and malformed parameters, because a hook that fails lets the engine stop at once.
[[nodiscard]] DrainRequest parse_drain_query(std::string_view query);

}  // namespace dynamod::placement
