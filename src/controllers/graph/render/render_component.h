// What a component becomes in the cluster: a workload, mostly a Service, sometimes an Ingress.
#pragma once

#include <vector>

#include "controllers/graph/render/pod_template.h"
#include "controllers/graph/render/wanted.h"

namespace dynamod::controllers::graph {

// Pure. The workload comes first. Error kInvalid says what its user has to change.
[[nodiscard]] Result<std::vector<Wanted>> render_component(
    kinds::DynamoComponentDeployment deployment, const RenderOptions& options);

}  // namespace dynamod::controllers::graph
