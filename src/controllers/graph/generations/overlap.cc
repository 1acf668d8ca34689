#include "controllers/graph/generations/overlap.h"

#include <algorithm>
#include <optional>
#include <vector>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "controllers/graph/render/env.h"
#include "kinds/graph/pod_template.h"
#include "kube/decode.h"
#include "protocol/engines/dynamo_namespace.h"
#include "protocol/engines/dynamo_runtime.h"

namespace dynamod::controllers::graph {
namespace {

using kinds::DynamoComponentDeployment;
using kinds::DynamoGraphDeployment;

bool is_frontend_with_our_prefix(const kinds::Component& component) {
  const std::string main = encode_json(kinds::main_container(component.pod_template));
  return component.type == kinds::kFrontend && !component.global_dynamo_namespace &&
         !main.contains("DYN_NAMESPACE_PREFIX") && !main.contains("--namespace-prefix");
}

std::string workers_namespace(const DynamoGraphDeployment& graph, std::string_view suffix) {
  return engines::suffixed_namespace(own_namespace(graph), suffix);
}

// A worker that its user has put into another namespace is meant to be shared.
bool has_worker_in_own_namespace(const DynamoGraphDeployment& graph) {
  const std::string own = own_namespace(graph);
  return std::ranges::any_of(inherited_components(graph), [&own](const kinds::Component& one) {
    const json::object& main = kinds::main_container(one.pod_template);
    const std::optional<engines::Word> flag = engines::read_flag(main, {"--namespace"});
    const std::string chosen =
        flag && flag->is_known ? flag->text
                               : literal_env(array_in(main, "env"), "DYN_NAMESPACE").value_or(own);
    return kinds::is_worker_type(one.type) && !one.global_dynamo_namespace && chosen == own;
  });
}

// Returns the container that new pods get, with the variables that choose their workers.
json::object wanted_frontend(DynamoComponentDeployment component) {
  state_runtime_version(component.spec);
  json::object main = kinds::main_container(component.spec.pod_template);
  main["env"] = overlay_env(
      dynamo_env(kinds::kFrontend, main, place_of(component), namespace_scope_of(component)),
      array_in(main, "env"));
  return main;
}

bool has_stored_frontend_for(const Caches& caches, const DynamoGraphDeployment& graph,
                             const std::string& name_space) {
  const auto sees = [&](const ComponentPtr& one) {
    if (!is_frontend_with_our_prefix(one->spec)) return false;
    const ChildPtr live = caches.children.find(kDeployments, one->metadata.key());
    const json::value* pods = live ? find_json(live->spec, "template") : nullptr;
    return engines::frontend_sees(
        pods != nullptr ? kinds::main_container(*pods) : wanted_frontend(*one), name_space);
  };
  return std::ranges::any_of(caches.components.by_index(kByOwner, graph.metadata.uid), sees);
}

// A frontend that was taken over keeps its pods until it is edited itself.
std::vector<json::object> rendered_frontends(const RenderedGraph& rendered) {
  std::vector<json::object> frontends;
  for (const RenderedComponent& one : rendered.components) {
    std::vector<kube::Problem> ignored;
    auto component = kube::from_json<DynamoComponentDeployment>(one.object.object, ignored);
    if (is_frontend_with_our_prefix(component.spec) &&
        component.metadata.annotation(kAdopted) != component.metadata.annotation(kSource))
      frontends.push_back(wanted_frontend(std::move(component)));
  }
  return frontends;
}

std::vector<GraphPtr> shorter_namesakes(const Caches& caches, const DynamoGraphDeployment& graph) {
  const auto [ns, name] = graph.metadata.key();
  std::vector<GraphPtr> found;
  for (std::size_t size = 1; size < name.size(); ++size) {
    if (GraphPtr other = caches.graphs.find({ns, name.substr(0, size)}))
      found.push_back(std::move(other));
  }
  return found;
}

// Returns the graph whose frontend would begin to use this graph's workers.
GraphPtr find_seeing_graph(const Caches& caches, const DynamoGraphDeployment& graph,
                           const ObservedGraph& observed, const std::string& suffix) {
  for (const GraphPtr& other : shorter_namesakes(caches, graph)) {
    const auto is_seen = [&](const ObservedComponent& state) {
      return (state.workload || (state.stored && kinds::is_worker_type(state.stored->spec.type))) &&
             has_stored_frontend_for(caches, *other, workers_namespace(graph, state.suffix));
    };
    if (has_stored_frontend_for(caches, *other, workers_namespace(graph, suffix)) &&
        std::ranges::none_of(observed.states, is_seen) && has_worker_in_own_namespace(graph))
      return other;
  }
  return nullptr;
}

// A graph that has not been reconciled yet counts too, because its writes may be under way.
std::optional<std::string> namespace_in_use(const Caches& caches,
                                            const DynamoGraphDeployment& graph) {
  if (!has_worker_in_own_namespace(graph)) return std::nullopt;
  for (const ComponentPtr& one : caches.components.by_index(kByOwner, graph.metadata.uid)) {
    if (kinds::is_worker_type(one->spec.type))
      return workers_namespace(graph, one->metadata.annotation(kWorkerSuffix));
  }
  if (!graph.status.conditions.empty()) return std::nullopt;
  return own_namespace(graph);
}

// Returns the graph whose workers this graph's frontend would begin to use.
GraphPtr find_seen_graph(const Caches& caches, const DynamoGraphDeployment& graph,
                         const RenderedGraph& rendered) {
  const std::vector<json::object> frontends = rendered_frontends(rendered);
  for (const GraphPtr& other : caches.graphs.all()) {
    if (other->metadata.ns != graph.metadata.ns || other->metadata.name == graph.metadata.name ||
        !other->metadata.name.starts_with(graph.metadata.name))
      continue;
    const std::optional<std::string> used = namespace_in_use(caches, *other);
    const auto sees = [&](const json::object& main) { return engines::frontend_sees(main, *used); };
    if (used && std::ranges::any_of(frontends, sees) &&
        !has_stored_frontend_for(caches, graph, *used))
      return other;
  }
  return nullptr;
}

}  // namespace

bool awaits_namesake(const Caches& caches, const DynamoGraphDeployment& graph) {
  return std::ranges::any_of(shorter_namesakes(caches, graph), [&caches](const GraphPtr& other) {
    const auto is_frontend = [](const ComponentPtr& one) {
      return one->spec.type == kinds::kFrontend;
    };
    return has_component_of(*other, kinds::kFrontend) && !other->metadata.deleting() &&
           other->status.conditions.empty() &&
           std::ranges::none_of(caches.components.by_index(kByOwner, other->metadata.uid),
                                is_frontend);
  });
}

std::string find_overlap(const Caches& caches, const DynamoGraphDeployment& graph,
                         const ObservedGraph& observed, const RenderedGraph& rendered,
                         const std::string& suffix) {
  if (const GraphPtr other = find_seeing_graph(caches, graph, observed, suffix)) {
    return fmt::format(
        "the frontend of graph {0} would also use this graph's workers: create it with a name that "
        "does not start with {0}",
        other->metadata.name);
  }
  if (const GraphPtr other = find_seen_graph(caches, graph, rendered)) {
    return fmt::format(
        "its frontend would also use the workers of graph {}, whose name starts with its own: "
        "create one of them with another name, or set no Dynamo namespace in this one",
        other->metadata.name);
  }
  return "";
}

}  // namespace dynamod::controllers::graph
