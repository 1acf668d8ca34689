// The status of a component deployment, from its workload and pods. Pure.
#pragma once

#include <optional>
#include <string>

#include "controllers/graph/apply/children.h"
#include "kinds/graph/graph_component_deployment.h"

namespace dynamod::controllers::graph {

inline constexpr std::string_view kAvailableCondition = "Available";
// Its reason when an object could not be made; the message has the API server's words.
inline constexpr std::string_view kReconcilingReason = "Reconciling";
inline constexpr std::string_view kComponentReadyCondition = "DynamoComponentReady";
inline constexpr std::string_view kOwnershipCondition = "OwnershipConflict";

struct ComponentOutcome {
  ChildPtr deployment = {};  // or its LeaderWorkerSet; null while there is none
  // It is as it was rendered now. Else what it says is of the pods before.
  bool current = false;
  std::string trouble = {};  // pod_trouble()
  std::string progress = {};  // weights_progress()
  std::string error = {};    // why reconciling failed; "" if it did not
  std::string foreign = {};  // the objects of others that are in the way; "" for none
  std::string serving_suffix = {};
};

// "" when all pods are of the newest template and serve, and there is none too many; else why not,
// as far as the Deployment itself knows.
[[nodiscard]] std::optional<std::string> unready_deployment(const Child& deployment);

[[nodiscard]] kinds::ComponentDeploymentStatus report_component(
    const kinds::DynamoComponentDeployment& component, const ComponentOutcome& outcome,
    WallTime now);

}  // namespace dynamod::controllers::graph
