// Reads from the caches what the plan of a graph's generation depends on.
#pragma once

#include <string>
#include <vector>

#include "controllers/graph/apply/past.h"
#include "controllers/graph/caches.h"
#include "controllers/graph/render/render_graph.h"
#include "kinds/worker/serving_facts.h"

namespace dynamod::controllers::graph {

using kinds::Pods;

struct ObservedComponent {
  ComponentPtr stored = nullptr;
  std::string suffix = {};  // A worker has this one now.
  bool is_edited = false;   // The worker differs from the stored one by more than its rollout.
  std::string restarted_by = {};
  ChildPtr workload = nullptr;
  Pods pods = {};
};

struct ObservedGraph {
  // These have inherited from the graph, and have their current replicas.
  std::vector<kinds::Component> components = {};
  std::vector<ObservedComponent> states = {};  // states[i] describes components[i].
  bool is_new = true;
  // This other graph names the new graph's namespace, or looks like a generation of it.
  std::string bound_to = {};
};

[[nodiscard]] ObservedGraph observe_graph(const Caches& caches,
                                          const kinds::DynamoGraphDeployment& graph,
                                          const GraphPast& past, const GraphContext& context);

// Returns the graph's values in the index kByOtherNamespace.
[[nodiscard]] std::vector<std::string> other_namespaces(const kinds::DynamoGraphDeployment& graph);

// Returns the suffix of an older generation while one of its pods is ready, and otherwise `wanted`.
[[nodiscard]] std::string serving_suffix(const std::string& wanted, const Pods& pods);

// Returns the graph's Dynamo namespace, without the suffix of a generation.
[[nodiscard]] std::string own_namespace(const kinds::DynamoGraphDeployment& graph);

}  // namespace dynamod::controllers::graph
