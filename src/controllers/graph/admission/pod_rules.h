// Rules for a pod template that validating its Deployment does not cover: Kubernetes applies them
// only to pods, or they are in the schema of the DynamoComponentDeployment that a graph creates.
#pragma once

#include "base/document/json.h"
#include "base/result.h"

namespace dynamod::controllers::graph {

// Checks the pod template of a rendered Deployment. The error kInvalid names the first problem.
[[nodiscard]] Result<> check_pod_rules(const json::value& pod_template);
// The same of a component, with what it inherits from its graph.
[[nodiscard]] Result<> check_component_template(const json::value& pod_template);

}  // namespace dynamod::controllers::graph
