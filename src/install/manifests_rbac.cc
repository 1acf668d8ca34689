// The rules, written with the resource types the code uses.
#include "install/manifests_rbac.h"

#include <initializer_list>
#include <optional>
#include <string_view>

#include "base/document/json_fields.h"
#include "controllers/graph/render/accounts.h"
#include "install/install_names.h"
#include "kinds/graph/graph_component_deployment.h"
#include "kinds/graph/graph_deployment.h"
#include "kinds/graph/graph_scaling_adapter.h"
#include "kinds/model/dynamo_model.h"
#include "kinds/model/source_history.h"
#include "kube/documents.h"
#include "kube/event.h"
#include "kube/lease.h"
#include "kube/pod.h"
#include "kube/secret.h"
#include "kube/service.h"

namespace dynamod::cli {

namespace {

using Words = std::initializer_list<std::string_view>;

json::array array_of(Words words) {
  json::array array;
  for (const auto word : words) array.emplace_back(word);
  return array;
}

json::object rule(const kube::ResourceType& type, std::string_view subresource, Words verbs) {
  std::string resource(type.plural);
  if (!subresource.empty()) resource.append("/").append(subresource);
  return {{"apiGroups", array_of({type.group})},
          {"resources", array_of({std::string_view(resource)})},
          {"verbs", array_of(verbs)}};
}

json::object rule(const kube::ResourceType& type, Words verbs) {
  return rule(type, "", verbs);
}

// Only the object of that name. (No right to create can be limited so: a new object's name is not
// known yet.)
json::object rule_for(const kube::ResourceType& type, std::string_view name, Words verbs) {
  json::object limited = rule(type, verbs);
  limited["resourceNames"] = array_of({name});
  return limited;
}

}  // namespace

std::vector<std::string> converted_definitions() {
  return {kinds::DynamoGraphDeployment::kType.resource_name(),
          kinds::DynamoComponentDeployment::kType.resource_name(),
          kinds::DynamoGraphDeploymentScalingAdapter::kType.resource_name()};
}

json::array work_rules() {
  return {rule(kinds::DynamoModel::kType, {"get", "list", "watch", "patch"}),
          rule(kinds::DynamoModel::kType, "status", {"patch"}),
          rule(kinds::SourceRevision::kType, {"list", "create", "delete"}),
          rule(kube::Pod::kType, {"get", "list", "watch"}),
          rule(kube::Pod::kType, "status", {"patch"}),
          rule(kube::Service::kType, {"get", "list", "watch", "create", "patch", "delete"}),
          rule(kube::EndpointSlice::kType, {"get", "list", "watch"}),
          rule(kube::Event::kType, {"create", "patch"})};
}

json::array graph_rules() {
  namespace graph = controllers::graph;
  using Graph = kinds::DynamoGraphDeployment;
  using Component = kinds::DynamoComponentDeployment;
  using Adapter = kinds::DynamoGraphDeploymentScalingAdapter;
  // "finalizers" is asked of whoever names an owner that has to wait for what it owns.
  json::array rules = {
      rule(Graph::kType, "status", {"patch"}), rule(Graph::kType, "finalizers", {"update"}),
      rule(kinds::DynamoModel::kType, {"create", "delete"}),  // for gateways that publish
      rule(Component::kType, {"create", "patch", "delete"}),
      rule(Component::kType, "status", {"patch"}), rule(Component::kType, "finalizers", {"update"}),
      rule(Adapter::kType, {"create", "delete"}), rule(Adapter::kType, "status", {"patch"}),
      rule(graph::kDeployments, {"get", "list", "watch", "create", "patch", "delete"}),
      // A base model stays while a workload names it.
      rule({"apps", "v1", "statefulsets", "StatefulSet"}, {"list"}),
      rule(graph::kLeaderWorkerSets, {"get", "list", "watch", "create", "patch", "delete"}),
      rule(graph::kInferencePools, {"create", "patch", "delete"}),
      rule(graph::kDisruptionBudgets, {"get", "list", "watch", "create", "patch", "delete"}),
      rule(graph::kIngresses, {"get", "list", "watch", "create", "patch", "delete"}),
      rule(graph::kNetworkPolicies, {"get", "list", "watch", "create", "patch", "delete"}),
      // OwnerReferencesPermissionEnforcement requires "delete" to add an owner to a shared object.
      rule(graph::kServiceAccounts, {"get", "list", "watch", "create", "patch", "delete"}),
      rule(graph::kRoles, {"get", "list", "watch", "create", "patch", "delete"}),
      rule(graph::kRoleBindings, {"get", "list", "watch", "create", "patch", "delete"}),
      rule(graph::kClaims, {"get", "create", "patch"})};
  // Those of discovery are among them.
  std::vector<graph::AccountRule> granted = graph::planner_rules();
  for (graph::AccountRule& given : graph::pool_reader_rules()) granted.push_back(std::move(given));
  for (const graph::AccountRule& given : granted) {
    json::array verbs;
    for (const std::string_view verb : given.verbs) verbs.emplace_back(verb);
    rules.push_back(json::object{{"apiGroups", array_of({given.group})},
                                 {"resources", array_of({given.resource})},
                                 {"verbs", std::move(verbs)}});
  }
  return rules;
}

json::array lease_rules() {
  return {rule(kube::Lease::kType, {"create"}),
          rule_for(kube::Lease::kType, kLeaseName, {"get", "patch"})};
}

json::array token_rules() {
  json::object tokens = rule(controllers::graph::kServiceAccounts, "token", {"create"});
  tokens["resourceNames"] = array_of({kOperatorName});
  json::array rules;
  rules.push_back(std::move(tokens));
  return rules;
}

json::array webhook_secret_rules() {
  return {rule(kube::Secret::kType, {"create"}),
          rule_for(kube::Secret::kType, kWebhookSecretName, {"get", "patch"})};
}

json::array webhook_configuration_rules(ControllerSet controllers) {
  const Words verbs = {"get", "list", "watch", "patch"};
  json::object validating = rule_for(kube::kValidatingWebhooks, kWebhookConfigurationName, verbs);
  if (controllers == ControllerSet::kModel) return json::array{std::move(validating)};
  json::object definitions = rule(kube::kDefinitions, verbs);
  json::array& names = make_array(definitions, "resourceNames");
  for (const auto& name : converted_definitions()) names.emplace_back(name);
  return {std::move(validating),
          rule_for(kube::kMutatingWebhooks, kMutatingConfigurationName, verbs),
          std::move(definitions)};
}

}  // namespace dynamod::cli
