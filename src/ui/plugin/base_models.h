// The base models of a namespace.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "kube/client/kube_client.h"

namespace dynamod::ui {

// Returns the sorted base models that the namespace's worker pods name, and the idle ones. If there
// are none, or the user may not list pods, returns those that its DynamoModels name. If there are
// none either, returns the declared ones.
[[nodiscard]] Async<std::vector<std::string>> find_base_models(client::KubeClient& client,
                                                               std::string ns);

// Those that its components, Deployments and StatefulSets name, even at zero replicas. Kinds that
// cannot be listed are left out.
[[nodiscard]] Task<std::set<std::string>> declared_base_models(client::KubeClient& client,
                                                               std::string ns);

// Returns those whose workers are idle or waking. It is empty if the user may not list component
// deployments.
[[nodiscard]] Task<std::set<std::string>> idle_base_models(client::KubeClient& client,
                                                           std::string ns);

}  // namespace dynamod::ui
