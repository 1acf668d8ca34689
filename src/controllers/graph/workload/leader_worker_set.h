// Renders the LeaderWorkerSet of a multinode component. Pure.
#pragma once

#include "controllers/graph/multinode/group_templates.h"
#include "controllers/graph/render/labels.h"
#include "controllers/graph/render/wanted.h"

namespace dynamod::controllers::graph {

// Error kInvalid if an annotation for rollouts is neither a number nor a percentage.
[[nodiscard]] Result<Wanted> render_leader_worker_set(
    const kinds::DynamoComponentDeployment& component, const ComponentLabels& labels,
    GroupTemplates templates);

}  // namespace dynamod::controllers::graph
