// Component deployments, accounts, volumes, scaling adapters.
#include "controllers/graph/render/render_graph.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "controllers/graph/apply/documents.h"
#include "controllers/graph/gateway/dynamo_gateway.h"
#include "controllers/graph/injection/default_agent.h"
#include "controllers/graph/picker/endpoint_picker.h"
#include "controllers/graph/render/accounts.h"
#include "controllers/graph/render/disruption_budget.h"
#include "controllers/graph/render/dynamo_settings.h"
#include "controllers/graph/render/env.h"
#include "controllers/graph/render/pod_parts.h"
#include "controllers/graph/render/volumes.h"
#include "controllers/graph/weights/weights_choice.h"
#include "kinds/conversion/conversion.h"
#include "kinds/conversion/leftovers.h"
#include "kinds/graph/graph_scaling_adapter.h"
#include "kinds/graph/pod_template.h"
#include "kube/encode.h"
#include "protocol/engines/dynamo_namespace.h"

namespace dynamod::controllers::graph {

namespace {

using kinds::Component;
using kinds::DynamoGraphDeployment;

// Annotations of a graph that are meant for its pods.
constexpr std::array kInherited = {kEnableMetrics, kDiscoveryBackend, kDiscoveryMode, kVllmExecutor,
                                   kAgent,         kGatewayAccounts,  kEngineLoopback};

kube::Labels inherited_annotations(const DynamoGraphDeployment& graph) {
  kube::Labels inherited;
  for (const std::string_view key : kInherited) {
    if (const std::string_view value = graph.metadata.annotation(key); !value.empty())
      inherited.emplace(key, value);
  }
  return inherited;
}

kube::Labels texts_of(const json::object& object) {
  kube::Labels texts;
  for (const auto& [key, value] : object)
    if (value.is_string()) texts.emplace(key, value.get_string());
  return texts;
}

// What the graph says for all, and v1alpha1 said for one, under what the component says itself.
void inherit(Component& component, const DynamoGraphDeployment& graph,
             const json::object& leftovers) {
  json::value& pod_template = component.pod_template;
  add_below(pod_template, "labels", texts_of(object_in(leftovers, "labels")));
  add_below(pod_template, "annotations", texts_of(object_in(leftovers, "annotations")));
  add_below(pod_template, "labels", graph.spec.labels);
  add_below(pod_template, "annotations", inherited_annotations(graph));
  inherit_weights(component, graph.metadata);
  add_below(pod_template, "annotations", graph.spec.annotations);
  inherit_gateway(component, graph);
  if (kinds::is_worker_type(component.type) && has_component_of(graph, kinds::kEpp))
    add_below(pod_template, "labels",
              {{std::string(kComponentClassLabel), std::string(kinds::kWorker)}});
  // Before 1.0, Dynamo ran vLLM on several nodes with Ray, and its images may have nothing else.
  if (component.multinode && graph.metadata.annotation(kOriginVersion).starts_with("0."))
    add_below(pod_template, "annotations", {{std::string(kVllmExecutor), "ray"}});
  for (const std::string_view key :
       {kDrainSeconds, kStallLimit, kStallRestartLimit, kFairQueue, kTracesEndpoint}) {
    const std::string_view value = graph.metadata.annotation(key);
    if (!value.empty() && kinds::is_worker_type(component.type))
      add_below(pod_template, "annotations", {{std::string(key), std::string(value)}});
  }
  drop_repeated_mounts(pod_template);
  const json::array* env = graph.spec.env.if_array();
  if (env == nullptr || env->empty()) return;
  json::object& main = make_main_container(pod_template);
  // The graph's list may name a variable twice, a container's may not. The last one counts.
  main["env"] = overlay_env(overlay_env({}, *env), array_in(main, "env"));
}

// All of it decides how pods look; how many there are does not.
std::string source_of(const Component& written, const std::string& framework, bool beside_adapters,
                      const std::string& restarted_by, std::string_view suffix) {
  Component component = written;
  component.replicas.reset();
  component.min_available.reset();
  component.scaling_adapter.reset();
  json::object source{{"component", kube::to_json(component)},
                      {"framework", framework},
                      {"adapters", beside_adapters},
                      {"restart", restarted_by}};
  // The pods already have a suffix that was taken over, so recording it must not replace them.
  if (kinds::is_worker_type(written.type) && engines::is_minted_suffix(suffix))
    source["suffix"] = suffix;
  return fingerprint(source);
}

kube::Labels component_deployment_labels(const DynamoGraphDeployment& graph,
                                         const Component& component) {
  kube::Labels labels = kinds::template_labels(component.pod_template);
  labels.insert_or_assign(std::string(kComponentLabel), component.name);
  labels.insert_or_assign(
      std::string(kDynamoNamespaceLabel),
      short_name(dynamo_namespace(graph.metadata.ns, graph.metadata.name, component)));
  labels.insert_or_assign(std::string(kinds::kGraphDeploymentLabel), graph.metadata.name);
  return labels;
}

std::string framework_of(const DynamoGraphDeployment& graph) {
  if (!graph.spec.backend_framework.empty()) return graph.spec.backend_framework;
  for (const Component& component : graph.spec.components) {
    if (!kinds::is_worker_type(component.type)) continue;
    if (const auto engine = engine_in_command(component); !engine.empty())
      return std::string(engine);
  }
  return "";
}

// What all components share while they are rendered.
struct Shared {
  const DynamoGraphDeployment& graph;
  json::object leftovers;  // v1alpha1's services
  std::string framework;
  const Generation& generation;
  bool takes_adapters = false;
  NamespaceScope scope = generation.scope;
};

kube::Labels generation_annotations(const Component& component, const Generation& generation) {
  kube::Labels annotations;
  if ((kinds::is_worker_type(component.type) && !generation.suffix.empty()) ||
      (component.type == kinds::kFrontend && generation.updates_frontends))
    annotations.emplace(kWorkerSuffix, generation.suffix);
  if (kinds::is_worker_type(component.type) && generation.awaits_generations)
    annotations.emplace(kAwaitsGenerations, "true");
  const auto pace = generation.paces.find(component.name);
  if (pace == generation.paces.end()) return annotations;
  annotations.emplace(kReleasedPods, std::to_string(pace->second.released));
  if (const auto sets = generation.earlier_sets.find(component.name);
      sets != generation.earlier_sets.end() && !sets->second.empty())
    annotations.emplace(kEarlierSets, sets->second);
  if (pace->second.surge) annotations.emplace(kSurgePods, std::to_string(*pace->second.surge));
  return annotations;
}

RenderedComponent render_one(const Component& written, const Shared& shared,
                             const ComponentPast& past) {
  const DynamoGraphDeployment& graph = shared.graph;
  RenderedComponent result{.name = written.name};
  kinds::ComponentDeploymentSpec spec;
  static_cast<Component&>(spec) = written;
  const json::object& leftovers = object_in(shared.leftovers, written.name);
  inherit(spec, graph, leftovers);
  const bool beside_adapters = shared.takes_adapters && spec.type == kinds::kFrontend;
  const std::string source = source_of(spec, shared.framework, beside_adapters, past.restarted_by,
                                       shared.generation.suffix);

  result.additions = beside_adapters ? complete_frontend(spec)
                                     : complete_worker(spec, graph.spec.backend_framework);
  kinds::Component with_agent = spec;
  (void)add_default_agent(with_agent, shared.framework);
  if (auto warning = review_worker(with_agent, shared.framework))
    result.additions.push_back(*std::move(warning));
  if (auto warning = review_runtime(spec)) result.additions.push_back(*std::move(warning));
  if (auto warning = review_dynamo_worker(graph, spec))
    result.additions.push_back(*std::move(warning));
  if (const auto ignored = text_in(leftovers, "dynamoNamespace"); !ignored.empty())
    result.additions.push_back(
        {"FieldIgnored",
         fmt::format("{}'s dynamoNamespace {} has no effect: the components of a graph find each "
                     "other under {}",
                     spec.name, ignored,
                     dynamo_namespace(graph.metadata.ns, graph.metadata.name, spec))});
  if (!spec.replicas) spec.replicas = 1;
  spec.backend_framework = shared.framework;
  // After the source is computed, because it is nothing that the user wrote.
  set_namespace_scope(spec, shared.scope);
  if (wants_gateway(graph) && takes_adapters(spec))
    add_below(spec.pod_template, "annotations",
              {{std::string(kGatewayAccounts), gateway_key(graph.metadata.key()).name}});
  if (engines::is_minted_suffix(shared.generation.suffix) && needs_adapter_gate(graph, spec))
    add_below(spec.pod_template, "annotations",
              {{std::string(kinds::kAdapterGateAnnotation), "true"}});
  if (!past.restarted_by.empty()) set_annotation(spec.pod_template, kRestartAt, past.restarted_by);

  kube::Labels annotations = generation_annotations(spec, shared.generation);
  annotations.emplace(kSource, source);
  if (!spec.type.empty() && !kinds::has_defaults(spec.type))
    annotations.emplace(kCustomType, std::exchange(spec.type, ""));
  if (past.adopt) annotations.emplace(kAdopted, source);
  if (!past.adopted_source.empty()) annotations.emplace(kAdopted, past.adopted_source);
  if (const auto* ingress = value_in(leftovers, "ingress"))
    annotations.emplace(kinds::kComponentSpecAnnotation, kinds::leftovers_text({{"ingress", *ingress}}));
  const std::string name =
      past.object.empty() ? object_name(graph.metadata.name, written.name) : past.object;
  result.object = wanted_object(kinds::DynamoComponentDeployment::kType, {graph.metadata.ns, name},
                                component_deployment_labels(graph, spec), annotations);
  result.object.object["spec"] = kube::to_json(spec);
  return result;
}

// Volumes that v1alpha1 lists for the graph: made when they are missing, then their users'.
std::vector<Wanted> render_claims(const DynamoGraphDeployment& graph,
                                  const json::object& leftovers) {
  std::vector<Wanted> claims;
  for (const json::value& entry : array_in(leftovers, "pvcs")) {
    const json::object& written = fields_of(entry);
    if (!true_in(written, "create")) continue;
    Wanted claim =
        wanted_object(kClaims, {graph.metadata.ns, std::string(text_in(written, "name"))}, {});
    const json::value* size = value_in(written, "size");
    json::object spec{
        {"accessModes", json::array{text_in(written, "volumeAccessMode")}},
        {"resources",
         json::object{{"requests", json::object{{"storage", size ? *size : json::value("")}}}}}};
    if (const auto storage_class = text_in(written, "storageClass"); !storage_class.empty())
      spec["storageClassName"] = storage_class;
    claim.object["spec"] = std::move(spec);
    claim.upkeep = Upkeep::kCreate;
    claims.push_back(std::move(claim));
  }
  return claims;
}

// Its replicas are the user's and his autoscaler's from the beginning on.
Wanted render_adapter(const DynamoGraphDeployment& graph, const Component& component) {
  const std::string name = object_name(graph.metadata.name, component.name);
  Wanted adapter =
      wanted_object(kinds::DynamoGraphDeploymentScalingAdapter::kType, {graph.metadata.ns, name},
                    {{std::string(kinds::kGraphDeploymentLabel), graph.metadata.name},
                     {std::string(kComponentLabel), component.name}});
  const kinds::ScalingAdapterSpec spec{
      .replicas = component.replicas.value_or(1),
      .dgd_ref = {.name = graph.metadata.name, .component_name = component.name}};
  adapter.object["spec"] = kube::to_json(spec);
  adapter.upkeep = Upkeep::kCreate;
  return adapter;
}

void append(std::vector<Wanted>& objects, std::vector<Wanted> more) {
  for (Wanted& object : more) objects.push_back(std::move(object));
}

}  // namespace

bool has_component_of(const DynamoGraphDeployment& graph, std::string_view type) {
  return std::ranges::find(graph.spec.components, type, &Component::type) !=
         graph.spec.components.end();
}

std::vector<Component> inherited_components(const DynamoGraphDeployment& graph) {
  const json::object leftovers = kinds::leftovers_of(graph.metadata, kinds::kGraphSpecAnnotation);
  std::vector<Component> components = graph.spec.components;
  for (Component& component : components)
    inherit(component, graph, object_in(object_in(leftovers, "services"), component.name));
  return components;
}

std::string worker_source(const DynamoGraphDeployment& graph, const Component& worker,
                          const std::string& restarted_by, std::string_view suffix) {
  return source_of(worker, framework_of(graph), false, restarted_by, suffix);
}

bool is_adopted(const DynamoGraphDeployment& graph, const std::string& name,
                const ComponentPast& past) {
  return past.adopt || !past.adopted_source.empty() ||
         (!past.object.empty() && past.object != object_name(graph.metadata.name, name));
}

RenderedGraph render_graph(const DynamoGraphDeployment& graph, const GraphContext& context) {
  const json::object leftovers = kinds::leftovers_of(graph.metadata, kinds::kGraphSpecAnnotation);
  Shared shared{.graph = graph,
                .leftovers = object_in(leftovers, "services"),
                .framework = framework_of(graph),
                .generation = context.generation};
  std::vector<GraphMember> members;
  for (Component& component : inherited_components(graph)) {
    shared.takes_adapters = shared.takes_adapters || takes_adapters(component);
    const auto past = context.past.find(component.name);
    const bool was_adopted =
        past != context.past.end() && is_adopted(graph, component.name, past->second);
    shared.scope = std::max(shared.scope, scope_needed_by(component, was_adopted));
    members.push_back(
        {.component = std::move(component), .oldest_running = context.generation.oldest_running});
  }

  RenderedGraph result;
  for (Component component : graph.spec.components) {
    if (const auto scaled = context.scaled.find(component.name); scaled != context.scaled.end())
      component.replicas = scaled->second;
    const auto past = context.past.find(component.name);
    result.components.push_back(
        render_one(component, shared, past == context.past.end() ? ComponentPast{} : past->second));
    if (component.scaling_adapter) result.adapters.push_back(render_adapter(graph, component));
  }
  for (std::size_t i = 0; i < members.size(); ++i)
    members[i].object = result.components[i].object.key().name;
  result.gateway = plan_gateway(graph, members);
  if (result.gateway && *result.gateway)
    (*result.gateway)->has_generations = engines::is_minted_suffix(context.generation.suffix);
  if (graph.metadata.annotation(kDiscoveryBackend) != "etcd")
    append(result.first, discovery_account(graph.metadata.ns, graph.metadata.name));
  if (has_component_of(graph, kinds::kPlanner))
    append(result.first, planner_account(graph.metadata.ns, context.planners));
  for (const GraphMember& member : members) {
    if (member.component.type != kinds::kEpp) continue;
    const auto [ns, name] = graph.metadata.key();
    append(result.first, picker_account(ns, context.pickers));
    result.first.push_back(
        render_inference_pool({.ns = ns,
                               .object = member.object,
                               .graph = name,
                               .component = member.component.name,
                               .dynamo_namespace = dynamo_namespace(ns, name, member.component)}));
  }
  append(result.first, render_claims(graph, leftovers));
  for (Wanted& budget : render_budgets(graph)) {
    budget.add_labels(graph.spec.labels);
    result.first.push_back(std::move(budget));
  }
  return result;
}

}  // namespace dynamod::controllers::graph
