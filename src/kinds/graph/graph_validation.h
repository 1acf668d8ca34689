// Whether a graph or a component makes sense: one set of rules for the admission webhook, the
// embedded API server and the controllers. All problems at once, each with its path, what is
// allowed, and what to do.
#pragma once

#include <cstdint>

#include "kinds/graph/graph_component_deployment.h"
#include "kinds/graph/graph_deployment.h"
#include "kube/validation.h"

namespace dynamod::kinds {

// On a graph: how many pods of each component may be unavailable during evictions.
inline constexpr std::string_view kDisruptionBudgetAnnotation = "dynamod.dev/disruption-budget";

// The rules that concern one object. What dynamod does not do (Grove, multinode
// TensorRT-LLM, checkpoints, GPU memory services) is refused, never ignored.
[[nodiscard]] kube::Verdict validate_graph(const DynamoGraphDeployment& graph);
[[nodiscard]] kube::Verdict validate_component_deployment(
    const DynamoComponentDeployment& component);

// Who writes: while a scaling adapter sets the replicas of a component, users do not.
enum class GraphWriter : std::uint8_t { kUser, kScaler };

// An update: also what may not change. What was wrong before is not complained of again, and
// nothing is when the spec is the same or the object is being deleted.
[[nodiscard]] kube::Verdict validate_graph_update(const DynamoGraphDeployment& old_graph,
                                                  const DynamoGraphDeployment& graph,
                                                  GraphWriter writer);
[[nodiscard]] kube::Verdict validate_component_deployment_update(
    const DynamoComponentDeployment& old_component, const DynamoComponentDeployment& component);

}  // namespace dynamod::kinds
