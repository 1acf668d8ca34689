// Lets the agent read the engine's volumes, on which file:// adapters and checkpoints lie. Pure.
#pragma once

#include <string>

#include "base/document/json.h"
#include "controllers/graph/injection/agent_role.h"

namespace dynamod::controllers::graph {

// Mounts them read-only, at the engine's paths. Beside Dynamo's worker, which would read adapters
// itself, the agent gets all but credentials and system directories. Behind a gateway, that of a
// plain engine gets the claims and NFS volumes.
void share_data_mounts(json::object& agent, const json::value& pod_template, AgentRole role);

// Returns a warning that names what Dynamo's worker can read and its agent cannot.
[[nodiscard]] std::string unshared_files_text(const json::value& pod_template);

}  // namespace dynamod::controllers::graph
