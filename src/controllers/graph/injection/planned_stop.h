// Makes a deleted pod wait for its running answers, and no longer. Pure.
//
// | pod                                    | how it waits                | grace period        |
// |----------------------------------------|-----------------------------|---------------------|
// | a plain engine behind a gateway        | its agent's hook            | long                |
// | Dynamo's worker with an agent          | its agent's hook            | long                |
// | Dynamo's frontend                      | by itself                   | long                |
// | any other Dynamo worker                | for a fixed time            | short, mostly used  |
//
// The short period stays where the user wrote one or chose a gap, and for failed probes.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/document/json.h"
#include "controllers/graph/injection/agent_role.h"

namespace dynamod::controllers::graph {

enum class GraceChoice : std::uint8_t {
  kLong,
  kShort,    // An update stops every pod first, so a longer wait would prolong the outage.
  kWritten,  // The user has written the period.
};

// Whether a rolling update may stop all pods before it has a new one. The limits are numbers or
// percentages, and "" for a Deployment's default.
[[nodiscard]] bool stops_all_first(std::int64_t replicas, std::string_view max_surge,
                                   std::string_view max_unavailable);

struct StoppingWorker {
  std::string_view engine;  // the name of the engine's container
  AgentRole role = AgentRole::kNone;
  GraceChoice grace = GraceChoice::kLong;
};

// Both take a pod template that is otherwise complete. They replace no hook, variable or period of
// the user's, and a second call changes only what follows from another `grace`.
void plan_worker_stop(json::object& pod_template, const StoppingWorker& worker);
void plan_frontend_stop(json::object& pod_template, GraceChoice grace);

// Records the short period in a pod that has got the long one, for its probes and for its machine.
void keep_short_period(json::object& pod_template, std::int64_t seconds);

// Whether the pod's grace period is the long one, and not the user's.
[[nodiscard]] bool has_long_period(const json::object& pod_template);

// Gives the agent's container the hook with which the engine's waits for it, if there is one.
void share_drain_hook(json::object& pod_spec, std::string_view engine);

}  // namespace dynamod::controllers::graph
