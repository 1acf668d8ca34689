// Sets up a pod so that its agent fetches the base weights before the engine starts. The agent
// becomes a native sidecar, and the kubelet starts the engine only when the agent's startup probe
// reports verified weights. The engine mounts them read-only, as an offline Hugging Face cache. The
// functions are pure, and serve both graphs and `dynamod inject`.
#pragma once

#include <string_view>

#include "base/document/json.h"
#include "base/result.h"
#include "kinds/graph/graph_component_deployment.h"

namespace dynamod::controllers::graph {

// Adds the volumes for the files and the hub cache, unless the pod has them. Call it before
// add_agent(), which sizes the adapter cache by them. It fails with kInvalid if the annotations or
// the engine's settings cannot work.
[[nodiscard]] Result<> add_weights_volumes(json::object& pod_spec,
                                           const kinds::ComponentDeploymentSpec& component);

// Gives the agent its settings and its startup probe, and the container named `engine` its offline
// cache, unless that is the agent itself. Call it after add_agent(). A second call changes nothing.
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
