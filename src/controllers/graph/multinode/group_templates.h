// The pod templates of a component whose replicas span nodes. A replica is a group of one leader
// and its followers, which LeaderWorkerSet and Dynamo call workers. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/document/json.h"
#include "base/result.h"
#include "kinds/graph/graph_component_deployment.h"

namespace dynamod::controllers::graph {

// Dynamo's label of a group's pods, and its values.
inline constexpr std::string_view kGroupRoleLabel = "role";
inline constexpr std::string_view kLeaderRole = "leader";
inline constexpr std::string_view kFollowerRole = "worker";

struct GroupTemplates {
  json::object leader = {};
  json::object follower = {};
  // Each pod is an endpoint with its own API server, as with hybrid data parallelism.
  bool followers_serve = false;
};

// `pod_template` is what render_pod_template() returns for `component`, which has `multinode`.
// Error kInvalid, with the component's name and the remedy, if the engine cannot start as a group.
[[nodiscard]] Result<GroupTemplates> render_group_templates(
    const kinds::ComponentDeploymentSpec& component, const json::object& pod_template);

struct GroupReview {
  std::string shell_edit =
      {};  // what the shell's text starts after its edit; "" if it is unchanged
  std::vector<std::string> warnings = {};  // what the user has to do, one sentence each
};

// What to tell the user about those templates. Empty for a component without `multinode`.
[[nodiscard]] GroupReview review_group(const kinds::Component& component,
                                       std::string_view framework);

}  // namespace dynamod::controllers::graph
