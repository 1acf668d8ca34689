// The objects of a graph's gateway. Pure.
#pragma once

#include <string>
#include <vector>

#include "controllers/graph/apply/pod_upkeep.h"
#include "controllers/graph/gateway/gateway_plan.h"
#include "controllers/graph/render/pod_template.h"
#include "controllers/graph/render/wanted.h"

namespace dynamod::controllers::graph {

// The Deployment, then the Service.
[[nodiscard]] std::vector<Wanted> render_gateway(const GatewayPlan& plan,
                                                 const RenderOptions& options);

// Hash of what the user wrote for the gateway's pods. They are replaced only when it changes.
[[nodiscard]] PodSource gateway_source(const GatewayPlan& plan);

// Returns whether a stored gateway publishes without requiring a lasting cache, as one that release
// 0.5.0 rendered does. It may go on doing so for as long as it has --publish-from.
[[nodiscard]] bool publishes_to_any_cache(const Child& deployment);

}  // namespace dynamod::controllers::graph
