// Whether a namespace has any workers, including those that no DynamoModel can reach.
#pragma once

#include <string>

#include "base/document/json.h"
#include "kube/client/kube_client.h"

namespace dynamod::plugin {

// Returns whether a pod, a Deployment or a StatefulSet runs an engine or is trying to. A workload
// with zero replicas does not, and neither does a pod that has ended or is being deleted.
[[nodiscard]] bool runs_workers(const json::object& object);

// Kinds that the user may not list count as having none. `client` outlives the call.
[[nodiscard]] Task<bool> has_any_workers(client::KubeClient* client, std::string ns);

}  // namespace dynamod::plugin
