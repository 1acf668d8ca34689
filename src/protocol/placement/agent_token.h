// How the operator and gateways identify themselves to an agent, and how the agent refuses them.
#pragma once

#include <string>
#include <string_view>

namespace dynamod::placement {

// A ServiceAccount token, without a scheme. Authorization is left to the engine's own API key.
inline constexpr std::string_view kTokenHeader = "x-dynamod-token";
// Marks an answer as the agent's refusal of its caller, which an engine's 401 is not. The value
// names the cause. The request has had no effect.
inline constexpr std::string_view kDeniedHeader = "x-dynamod-denied";

// Where a rendered gateway has its projected token, in the file `token`.
inline constexpr std::string_view kGatewayTokenDirectory = "/dynamod/agent-token";

// The audience of the token with which an agent reads files from other agents. They accept it for
// nothing else, and only from their own ServiceAccount.
inline constexpr std::string_view kPeerAudience = "dynamod.dev/peer";
// Where a rendered agent has that token, in the file `token`, and the variable that names the file.
inline constexpr std::string_view kPeerTokenDirectory = "/dynamod/peer-token";
inline constexpr std::string_view kPeerTokenVariable = "DYNAMOD_PEER_TOKEN_FILE";

// The audience of the tokens that the agents of a namespace accept.
[[nodiscard]] inline std::string agent_audience(std::string_view name_space) {
  return std::string("dynamod.dev/agent/").append(name_space);
}

}  // namespace dynamod::placement
