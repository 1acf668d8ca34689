// The status of a graph, from its component deployments. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "controllers/graph/caches.h"
#include "controllers/graph/status/update_report.h"
#include "kinds/worker/idle_state.h"

namespace dynamod::controllers::graph {

struct ComponentState {
  std::string name = {};         // "Worker"
  std::string object = {};       // of the component deployment
  ComponentPtr deployment = {};  // null while there is none
  bool current = false;          // it is as it was rendered now
  kinds::IdleState idle_state = kinds::IdleState::kAwake;
};

inline constexpr std::string_view kGatewayReadyCondition = "GatewayReady";

struct GatewayState {
  std::string object = {};                  // of its Deployment
  std::optional<std::string> unready = {};  // why not all of its pods are current and ready
};

struct GraphOutcome {
  std::vector<ComponentState> components = {};
  std::optional<kinds::RestartStatus> restart = {};
  std::optional<GatewayState> gateway = {};
  std::string invalid = {};  // what its user has to change; "" for nothing
  std::string error = {};    // why reconciling failed; "" if it did not
  std::string foreign = {};  // the objects of others that are in the way; "" for none
  bool awaits_adoption = false;  // it has component deployments that Dynamo's operator made
  bool awaits_frontends = false;  // See GenerationPlan.
  std::optional<UpdateReport> update = {};  // It is empty if the workers were not examined.
  std::optional<kube::Condition> idle = {};  // Without it and `update`, the old condition stays.
};

// All pods of the component are of its newest spec, and serve.
[[nodiscard]] bool serves(const ComponentState& component);

[[nodiscard]] kinds::GraphDeploymentStatus report_graph(const kinds::DynamoGraphDeployment& graph,
                                                        const GraphOutcome& outcome, WallTime now);

}  // namespace dynamod::controllers::graph
