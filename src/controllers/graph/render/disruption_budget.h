// The PodDisruptionBudgets that a graph's annotation asks for.
#pragma once

#include <string>
#include <vector>

#include "controllers/graph/render/wanted.h"
#include "kinds/graph/graph_deployment.h"

namespace dynamod::controllers::graph {

[[nodiscard]] bool wants_budgets(const kinds::DynamoGraphDeployment& graph);

// Those that the graph may have had with an earlier spec.
[[nodiscard]] std::vector<kube::ObjectKey> unwanted_budgets(
    const kinds::DynamoGraphDeployment& graph);

// One for each component that requests pass through, and one for the gateway. `graph` is valid.
[[nodiscard]] std::vector<Wanted> render_budgets(const kinds::DynamoGraphDeployment& graph);

}  // namespace dynamod::controllers::graph
