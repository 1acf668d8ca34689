#include "controllers/graph/generations/observed_workers.h"

#include <algorithm>

#include "base/document/json_fields.h"
#include "controllers/graph/generations/suffix.h"
#include "controllers/graph/render/env.h"
#include "controllers/graph/render/pod_parts.h"
#include "controllers/graph/workload/workload.h"
#include "kinds/graph/pod_template.h"
#include "kinds/worker/dynamo_pod.h"
#include "protocol/engines/dynamo_namespace.h"

namespace dynamod::controllers::graph {
namespace {

std::string suffix_in_workload(const Child& workload) {
  for (const std::string_view path :
       {"template.spec.containers", "leaderWorkerTemplate.workerTemplate.spec.containers"}) {
    for (const json::value& container : array_at(fields_of(workload.spec), path)) {
      const json::array& env = array_in(fields_of(container), "env");
      if (auto suffix = literal_env(env, engines::kWorkerSuffixVariable)) return *suffix;
    }
  }
  return "";
}

// Neither Dynamo's operator nor release 0.3.0 recorded the suffix, so their workload has to tell.
std::string stored_suffix(const kinds::DynamoGraphDeployment& graph, const ComponentPtr& stored,
                          const ChildPtr& workload) {
  if (stored && !stored->metadata.annotation(kWorkerSuffix).empty())
    return std::string(stored->metadata.annotation(kWorkerSuffix));
  const std::string live = workload ? suffix_in_workload(*workload) : "";
  if (engines::is_minted_suffix(live)) return stored ? "" : live;
  return stored && is_adopted(graph, stored->spec.name, past_of(graph, *stored)) ? live : "";
}

// Only the hash of the stored worker is known. So the new one is hashed with the stored rollout.
bool is_edited(const kinds::DynamoGraphDeployment& graph, kinds::Component worker,
               const ObservedComponent& state) {
  const ComponentPast past = past_of(graph, *state.stored);
  const auto is_stored = [&] {
    return worker_source(graph, worker, past.restarted_by, state.suffix) ==
           state.stored->metadata.annotation(kSource);
  };
  if (past.adopt || is_stored()) return false;
  const kube::Labels stored = kinds::template_annotations(state.stored->spec.pod_template);
  for (const std::string_view key : kRolloutAnnotations) {
    const auto found = stored.find(key);
    set_annotation(worker.pod_template, key, found == stored.end() ? "" : found->second);
    if (found == stored.end()) erase_metadata(worker.pod_template.get_object(), "annotations", key);
  }
  json::object& metadata = make_object(worker.pod_template.get_object(), "metadata");
  if (object_in(metadata, "annotations").empty()) metadata.erase("annotations");
  if (metadata.empty()) worker.pod_template.get_object().erase("metadata");
  return !is_stored();
}

std::string find_bound_graph(const Caches& caches, const kinds::DynamoGraphDeployment& graph) {
  const std::string own = own_namespace(graph);
  const std::vector<GraphPtr> lookalikes = caches.graphs.by_index(kByOtherNamespace, own);
  if (!lookalikes.empty()) return lookalikes.front()->metadata.name;
  for (const GraphPtr& other : caches.graphs.by_index(kByOtherNamespace, "")) {
    if (other->metadata.key() != graph.metadata.key() &&
        encode_json(kube::to_json(other->spec)).contains(own))
      return other->metadata.name;
  }
  return "";
}

}  // namespace

ObservedGraph observe_graph(const Caches& caches, const kinds::DynamoGraphDeployment& graph,
                            const GraphPast& past, const GraphContext& context) {
  const Children& children = caches.children;
  ObservedGraph observed{.components = inherited_components(graph)};
  for (kinds::Component& component : observed.components) {
    if (const auto scaled = context.scaled.find(component.name); scaled != context.scaled.end())
      component.replicas = scaled->second;
    ObservedComponent& state = observed.states.emplace_back();
    kube::ObjectKey key{graph.metadata.ns, object_name(graph.metadata.name, component.name)};
    if (const auto chosen = past.chosen.find(component.name); chosen != past.chosen.end()) {
      state.stored = chosen->second;
      state.restarted_by = context.past.at(component.name).restarted_by;
      key = workload_key(*state.stored, children.sets_of(state.stored->metadata));
    }
    const kinds::Component& running = state.stored ? state.stored->spec : std::as_const(component);
    if (state.stored)
      state.pods = (running.multinode ? children.group_pods : children.pods)
                       .by_index(kByComponent, key.text());
    if (!kinds::is_worker_type(component.type)) continue;
    // An update cannot stop a pod that has no controller, so it must not wait for one.
    std::erase_if(state.pods,
                  [](const auto& pod) { return pod->metadata.controller_owner() == nullptr; });
    ChildPtr workload = children.find(workload_type(running), key);
    // Such a workload goes with a deleted graph of the same name.
    if (workload && !state.stored && workload->metadata.controller_owner() != nullptr)
      workload = nullptr;
    if (state.stored || workload) observed.is_new = false;
    state.suffix = stored_suffix(graph, state.stored, workload);
    state.is_edited = state.stored && is_edited(graph, component, state);
    state.workload = std::move(workload);
  }
  if (observed.is_new) observed.bound_to = find_bound_graph(caches, graph);
  return observed;
}

std::vector<std::string> other_namespaces(const kinds::DynamoGraphDeployment& graph) {
  std::vector<std::string> values;
  if (std::ranges::any_of(graph.spec.components, names_namespace) ||
      encode_json(graph.spec.env).contains("DYN_NAMESPACE"))
    values.emplace_back();
  const std::string own = own_namespace(graph);
  if (const std::string_view other = engines::unsuffixed_namespace(own); other != own)
    values.emplace_back(other);
  return values;
}

std::string own_namespace(const kinds::DynamoGraphDeployment& graph) {
  return dynamo_namespace(graph.metadata.ns, graph.metadata.name, {});
}

std::string serving_suffix(const std::string& wanted, const Pods& pods) {
  for (const auto& pod : pods) {
    std::string suffix = kinds::worker_suffix_of(pod->spec);
    if (suffix != wanted && kube::is_ready(*pod) && !kube::terminating(*pod)) return suffix;
  }
  return wanted;
}

}  // namespace dynamod::controllers::graph
