// What a graph becomes: one component deployment for each component, and what they share.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "controllers/graph/gateway/gateway_plan.h"
#include "controllers/graph/generations/pacing.h"
#include "controllers/graph/render/dynamo_settings.h"
#include "controllers/graph/render/engine.h"
#include "controllers/graph/render/wanted.h"
#include "kinds/graph/graph_deployment.h"
#include "kinds/graph/scaled_replicas.h"

namespace dynamod::controllers::graph {

// What is remembered of a component, in the object that was made for it.
struct ComponentPast {
  std::string object = {};        // its name: "<graph>-<component>", or with a hash by Dynamo
  std::string restarted_by = {};  // the spec.restart.id that its pods were last restarted for
  // Dynamo's operator made it and was done with this generation of the graph: its pods are right.
  bool adopt = false;
  std::string adopted_source = {};  // the source of which its pods were when it was taken over
};

// Says how the graph's generation of workers is rendered. generations/generation_plan.h decides it.
struct Generation {
  std::string suffix = {};
  NamespaceScope scope = NamespaceScope::kExact;  // The frontends need at least this one.
  bool updates_frontends = false;  // A frontend that does not see the suffix is replaced.
  bool awaits_generations = false;             // See kAwaitsGenerations.
  std::map<std::string, RolePace> paces = {};  // These components are held; see pacing.h.
  std::map<std::string, std::string> earlier_sets = {};  // See kEarlierSets.
  // A pod that an update has yet to replace runs this version of Dynamo.
  std::optional<engines::EngineVersion> oldest_running = {};
};

struct GraphContext {
  std::map<std::string, ComponentPast> past = {};  // by the component's name; new ones have none
  // All graphs of the namespace that have a planner, this one among them if it has.
  std::vector<kube::OwnerReference> planners = {};
  std::vector<kube::OwnerReference> pickers = {};  // the same for endpoint pickers
  // The counts of the scaling adapters override what a client has written into the graph.
  kinds::ReplicaCounts scaled = {};
  Generation generation = {};
};

struct RenderedComponent {
  std::string name = {};  // "Worker"
  Wanted object = {};
  std::vector<Addition> additions = {};
  bool is_postponed = false;  // The object still has the stored spec, apart from its replicas.
};

struct RenderedGraph {
  std::vector<Wanted> first = {};  // what pods need to be made: accounts, volumes, the pool
  std::vector<RenderedComponent> components = {};
  std::vector<Wanted> adapters = {};
  // Empty without a gateway. With an error, nothing of the graph may be applied.
  Result<std::optional<GatewayPlan>> gateway = {};
};

[[nodiscard]] RenderedGraph render_graph(const kinds::DynamoGraphDeployment& graph,
                                         const GraphContext& context);

// Returns the components in their order, with what each inherits from the graph.
[[nodiscard]] std::vector<kinds::Component> inherited_components(
    const kinds::DynamoGraphDeployment& graph);
// Returns the value of kSource for one of those that is a worker.
[[nodiscard]] std::string worker_source(const kinds::DynamoGraphDeployment& graph,
                                        const kinds::Component& worker,
                                        const std::string& restarted_by, std::string_view suffix);
// Returns whether Dynamo's operator created the component.
[[nodiscard]] bool is_adopted(const kinds::DynamoGraphDeployment& graph, const std::string& name,
                              const ComponentPast& past);

[[nodiscard]] bool has_component_of(const kinds::DynamoGraphDeployment& graph,
                                    std::string_view type);

}  // namespace dynamod::controllers::graph
