// A plain engine (vLLM or SGLang without Dynamo) as a worker: with the annotation
// dynamod.dev/agent: inject the dynamod agent runs beside it, serves the port where workers are
// asked, and drives it. docs/plain-engines.md says how the same is written by hand.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "controllers/graph/injection/agent_role.h"
#include "controllers/graph/render/engine.h"
#include "kinds/names.h"
#include "kinds/worker/container_reading.h"
#include "protocol/engines/engine_traits.h"

namespace dynamod::controllers::graph {

using kinds::engine_of;
using kinds::is_agent_container;
using kinds::kAgentContainer;
using kinds::runs_dynamo;
using kinds::runs_plain_engine;

// Returns the pod's first agent, or null if it has none.
[[nodiscard]] json::object* find_agent(json::object& pod_spec);

// Mounts the volume of adapters in the container `main`. Returns false if it was mounted already.
bool share_cache(json::value& pod_template);

// A worker with that annotation or a gateway; other components of its graph have no agent.
[[nodiscard]] bool has_agent(const kinds::Component& component);

// Where clients reach the plain engine beside an agent: at its own port, or at that of an agent
// that carries requests. Empty without an agent, and for Dynamo's worker.
[[nodiscard]] std::optional<std::int64_t> engine_port(
    const kinds::ComponentDeploymentSpec& component);

// What the engine of a component with an agent needs: the folder of adapters that both see, and the
// flags and variables to take adapters while it runs, unless it speaks of them itself. A second
// time there is nothing to add; nor for an engine that add_agent() refuses.
[[nodiscard]] std::vector<Addition> complete_engine(kinds::Component& component,
                                                    std::string_view framework);

// The same for Dynamo's worker beside an agent, whose LoRA flags are already there.
[[nodiscard]] std::vector<Addition> complete_dynamo_worker(kinds::Component& component);

// Applies injection/engine_probes.h to the pod's container `engine`, if it is a plain engine with
// an agent.
void complete_engine_probes(json::object& engine, const kinds::ComponentDeploymentSpec& component);

// Applies injection/port_takeover.h. Only pods get that, so that no stored component changes.
void move_engine_behind_agent(kinds::ComponentDeploymentSpec& component);

// For a cluster whose pods have IPv6 addresses: makes a plain engine that the kubelet and clients
// call directly listen there.
void move_engine_to_ipv6(kinds::ComponentDeploymentSpec& component);

// What the engine's container needs behind a gateway, once it has its defaults. `engine` is one of
// the pod's containers.
void prepare_for_gateway(json::object& pod_spec, json::object& engine, AgentRole role);

// What the user must still do for the completed engine to load adapters, one sentence each.
[[nodiscard]] std::vector<std::string> engine_warnings(const kinds::Component& component,
                                                       std::string_view framework);

// The container `dynamod-agent` in `pod_spec`, under what the user wrote for it. Error kInvalid
// when the component runs no engine that the agent drives.
[[nodiscard]] Result<> add_agent(json::object& pod_spec,
                                 const kinds::ComponentDeploymentSpec& component,
                                 const std::string& image);

}  // namespace dynamod::controllers::graph
