// The kinds that only some graphs need. A cluster may lack the CRDs of other projects, and an
// operator with the RBAC of an older release may not use them.
#pragma once

#include <string>
#include <vector>

#include "controllers/graph/render/wanted.h"
#include "kinds/graph/graph_deployment.h"
#include "kube/client/kube_client.h"

namespace dynamod::controllers::graph {

[[nodiscard]] bool is_extension(const kube::ResourceType& type);

[[nodiscard]] std::vector<kube::ResourceType> extensions_needed(
    const kinds::DynamoGraphDeployment& graph);

// Says which field needs the extension `type`, and what to install.
[[nodiscard]] std::string missing_extension_text(const kube::ResourceType& type);

// Succeeds if the operator can list the extension `type` in `ns`, where "" is all namespaces.
// Errors kNotFound (no CRD) and kForbidden name the step to take. `client` outlives the call.
[[nodiscard]] Async<> probe_extension(client::KubeClient* client, kube::ResourceType type,
                                      std::string ns);

// Whether an error of probe_extension() lasts until an administrator acts.
[[nodiscard]] bool needs_installation(const Error& error);

}  // namespace dynamod::controllers::graph
