// The agent's requests and limits, which follow those of its pod.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/document/json.h"
#include "controllers/graph/injection/agent_role.h"

namespace dynamod::controllers::graph {

// States the resources that `engine` states, because a ResourceQuota refuses a pod unless every
// container does. Requests equal limits if the pod's other containers make it Guaranteed.
[[nodiscard]] json::object agent_resources(const json::object& pod_spec, const json::object& engine,
                                           AgentRole role);

// The quantity at `path`, rounded up; nothing unless it is valid and positive.
[[nodiscard]] std::optional<std::int64_t> positive_quantity(const json::object& object,
                                                            std::string_view path);

}  // namespace dynamod::controllers::graph
