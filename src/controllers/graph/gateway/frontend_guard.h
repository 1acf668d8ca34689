// Closes the ways around a gateway that has API keys, because Dynamo's frontend needs none. Pure.
#pragma once

#include <string>

#include "controllers/graph/render/render_graph.h"

namespace dynamod::controllers::graph {

// These pods may call a guarded frontend, beside those of its own graph.
struct FrontendCallers {
  std::string operator_namespace = {};
  json::array scrapers = {};  // Each is a peer of a NetworkPolicy.
};

[[nodiscard]] bool has_gateway_keys(const kinds::DynamoGraphDeployment& graph);

// Returns whether the graph has a frontend, and a gateway with keys.
[[nodiscard]] bool needs_frontend_guard(const kinds::DynamoGraphDeployment& graph);

[[nodiscard]] kube::ObjectKey frontend_policy_key(const kube::ObjectKey& graph);

// Adds the NetworkPolicy, and gives each frontend kBehindGateway, which redirects its Ingress.
void guard_frontends(const kinds::DynamoGraphDeployment& graph, const FrontendCallers& callers,
                     RenderedGraph& rendered);

}  // namespace dynamod::controllers::graph
