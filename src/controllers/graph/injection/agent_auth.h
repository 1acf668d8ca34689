// Makes an agent require ServiceAccount tokens, and gives a gateway its token. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/document/json.h"
#include "base/result.h"

namespace dynamod::controllers::graph {

// The ServiceAccount of the Helm chart's gateway.
inline constexpr std::string_view kChartGatewayAccount = "dynamod-gateway";

// Names the accounts whose tokens an agent accepts.
struct AgentCallers {
  std::string operator_account = {};  // NAMESPACE/NAME
  std::string gateway_accounts = {};  // names in the agent's namespace, separated by commas
};

// Configures the pod's agent to serve only `callers` and to restrict the addresses of sources, and
// gives it a token for its peers, and API access whether or not the pod automounts a token.
// Variables that the agent already has stay; the result names those whose value differs. Error
// kInvalid for a malformed account.
[[nodiscard]] Result<std::vector<std::string>> require_tokens(json::object& pod_spec,
                                                              const AgentCallers& callers);

// Mounts a token that the agents of `name_space` accept, and passes its path to the gateway.
void add_gateway_token(json::object& pod_spec, json::object& gateway, std::string_view name_space);

}  // namespace dynamod::controllers::graph
