// Which component deployments belong to which component of a graph, and what they tell of its past.
// Pure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "controllers/graph/caches.h"
#include "controllers/graph/render/render_graph.h"

namespace dynamod::controllers::graph {

struct GraphPast {
  // By the component's name: the deployment that is its own from now on.
  std::map<std::string, ComponentPtr> chosen = {};
  // Of components that are gone, and older ones of a rollout that Dynamo's operator left
  // unfinished.
  std::vector<ComponentPtr> surplus = {};
};

// `owned`: what the graph controls. Dynamo's operator names workers "<graph>-<component>-<hash>".
[[nodiscard]] GraphPast look_back(const kinds::DynamoGraphDeployment& graph,
                                  const std::vector<ComponentPtr>& owned);

[[nodiscard]] ComponentPast past_of(const kinds::DynamoGraphDeployment& graph,
                                    const kinds::DynamoComponentDeployment& deployment);

}  // namespace dynamod::controllers::graph
