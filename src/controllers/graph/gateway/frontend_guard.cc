#include "controllers/graph/gateway/frontend_guard.h"

#include <algorithm>
#include <utility>

#include "base/document/json_fields.h"
#include "controllers/graph/names.h"
#include "kinds/gateway_pod.h"
#include "kube/encode.h"

namespace dynamod::controllers::graph {

namespace {

json::object pods_with(const kube::Labels& labels) {
  return {{"matchLabels", kube::to_json(labels)}};
}

Wanted render_frontend_policy(const kinds::DynamoGraphDeployment& graph,
                              const FrontendCallers& callers) {
  const kube::Labels own{{std::string(kinds::kGraphDeploymentLabel), graph.metadata.name}};
  kube::Labels frontends = own;
  frontends.emplace(kinds::kComponentTypeLabel, kinds::kFrontend);
  json::array peers = callers.scrapers;
  peers.push_back(json::object{{"podSelector", pods_with(own)}});
  peers.push_back(
      json::object{{"namespaceSelector",
                    pods_with({{"kubernetes.io/metadata.name", callers.operator_namespace}})},
                   {"podSelector", pods_with({{"app.kubernetes.io/name", "dynamo-operator"}})}});
  // A worker connects to the frontend to send its answer.
  if (std::ranges::any_of(inherited_components(graph), may_reach_other_graphs)) {
    const json::object is_worker{
        {"key", kinds::kComponentTypeLabel},
        {"operator", "In"},
        {"values", json::array{kinds::kWorker, kinds::kPrefill, kinds::kDecode}}};
    json::object& peer = peers.emplace_back(json::object()).get_object();
    make_array(make_object(peer, "podSelector"), "matchExpressions").push_back(is_worker);
  }

  Wanted policy = wanted_object(kNetworkPolicies, frontend_policy_key(graph.metadata.key()), own);
  policy.add_labels({{std::string(kComponentLabel), std::string(kinds::kGatewayType)}});
  policy.add_labels(graph.spec.labels);
  json::object& spec = make_object(policy.object, "spec");
  spec["podSelector"] = pods_with(frontends);
  make_array(spec, "policyTypes").emplace_back("Ingress");
  make_array(spec, "ingress").push_back(json::object{{"from", std::move(peers)}});
  return policy;
}

}  // namespace

bool has_gateway_keys(const kinds::DynamoGraphDeployment& graph) {
  const Result<GatewayArgs> args = parse_gateway_args(graph.metadata.annotation(kGatewayArgs));
  return !graph.metadata.annotation(kGatewayApiKeysSecret).empty() ||
         (args && args->has("--api-keys-file"));
}

bool needs_frontend_guard(const kinds::DynamoGraphDeployment& graph) {
  return wants_gateway(graph) && has_component_of(graph, kinds::kFrontend) &&
         has_gateway_keys(graph);
}

kube::ObjectKey frontend_policy_key(const kube::ObjectKey& graph) {
  return {graph.ns, object_name(graph.name, kinds::kFrontend)};
}

void guard_frontends(const kinds::DynamoGraphDeployment& graph, const FrontendCallers& callers,
                     RenderedGraph& rendered) {
  rendered.first.push_back(render_frontend_policy(graph, callers));
  for (RenderedComponent& component : rendered.components) {
    json::object& object = component.object.object;
    if (text_at(object, "spec.type") != kinds::kFrontend) continue;
    make_object(make_object(object, "metadata"), "annotations")[kBehindGateway] =
        service_name(gateway_key(graph.metadata.key()).name);
  }
}

}  // namespace dynamod::controllers::graph
