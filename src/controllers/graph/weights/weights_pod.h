// Completes a pod whose agent fetches the base weights before the engine starts. Pure; for graphs
// and for `dynamod inject`.
#pragma once

#include <string_view>

#include "base/document/json.h"
#include "base/result.h"
#include "kinds/graph/graph_component_deployment.h"

namespace dynamod::controllers::graph {

// Adds the two volumes, unless the pod has them. Before add_agent(), which sizes the adapter cache
// by them. Error kInvalid if the annotations or the engine's settings cannot work.
[[nodiscard]] Result<> add_weights_volumes(json::object& pod_spec,
                                           const kinds::ComponentDeploymentSpec& component);

// After add_agent(): gives the agent its settings and its startup probe, and the container named
// `engine` its offline cache, unless that is the agent itself. A second call changes nothing.
void connect_weights(json::object& pod_spec, std::string_view engine,
                     const kinds::ComponentDeploymentSpec& component);

// Makes the agent a native sidecar, unless it is the container named `engine`. It starts after the
// user's init containers, which may provide its network or its credentials, but before the first
// that mounts a volume of the weights. The indexes of other containers may change.
void start_agent_first(json::object& pod_spec, std::string_view engine);

// Whether connect_weights() has prepared this agent.
[[nodiscard]] bool fetches_weights(const json::object& agent);

// Undoes add_weights_volumes() and connect_weights(). A volume that is no emptyDir stays.
void disconnect_weights(json::object& pod_spec);

}  // namespace dynamod::controllers::graph
