// What a gateway in front of Dynamo needs from its graph, and what a graph lacks without one. Pure.
#pragma once

#include <optional>
#include <span>

#include "controllers/graph/gateway/gateway_plan.h"
#include "controllers/graph/render/engine.h"

namespace dynamod::controllers::graph {

// The component must already have inherited the settings of its graph.
[[nodiscard]] bool has_versioned_names(const kinds::Component& component);

// Error kInvalid if the graph asks for versioned names and cannot have them.
[[nodiscard]] Result<> check_versioned_names(const kinds::DynamoGraphDeployment& graph,
                                             std::span<const GraphMember> members);

// The gateway's environment variables that describe `frontend` and the workers that it reaches.
[[nodiscard]] kube::Labels frontend_variables(const kinds::DynamoGraphDeployment& graph,
                                              const kinds::Component& frontend,
                                              std::span<const GraphMember> members);

// Says why adapters would be reported as loaded, and yet fail on this worker's account.
[[nodiscard]] std::optional<std::string> adapter_gap(const kinds::DynamoGraphDeployment& graph,
                                                     const kinds::Component& worker);

// A warning if a completed Dynamo worker can give wrong answers, or cannot serve tenants.
[[nodiscard]] std::optional<Addition> review_dynamo_worker(
    const kinds::DynamoGraphDeployment& graph, kinds::Component worker);

// Returns whether a new pod of this worker could prefill with the base model while it still loads
// its adapters.
[[nodiscard]] bool needs_adapter_gate(const kinds::DynamoGraphDeployment& graph,
                                      const kinds::Component& worker);

}  // namespace dynamod::controllers::graph
