// The rules, and the three objects that carry them.
#include "controllers/graph/render/accounts.h"

#include "controllers/graph/names.h"

namespace dynamod::controllers::graph {

namespace {

json::array words(const std::vector<std::string_view>& list) {
  json::array result;
  for (const std::string_view word : list) result.emplace_back(word);
  return result;
}

// `infix` follows the account's name in those of the Role and the RoleBinding.
std::vector<Wanted> account(const kube::ObjectKey& key, const std::vector<AccountRule>& rules,
                            const std::string& infix = "") {
  const kube::Labels labels = {{"app.kubernetes.io/managed-by", "dynamo-operator"},
                               {"app.kubernetes.io/component", "rbac"},
                               {"app.kubernetes.io/name", short_name(key.name)}};
  const kube::ObjectKey role_key{key.ns, key.name + infix + "-role"};
  Wanted service_account = wanted_object(kServiceAccounts, key, labels);
  Wanted role = wanted_object(kRoles, role_key, labels);
  json::array& written = role.object["rules"].emplace_array();
  for (const AccountRule& rule : rules)
    written.push_back(json::object{{"apiGroups", json::array{rule.group}},
                                   {"resources", json::array{rule.resource}},
                                   {"verbs", words(rule.verbs)}});
  Wanted binding = wanted_object(kRoleBindings, {key.ns, key.name + infix + "-binding"}, labels);
  binding.object["roleRef"] =
      json::object{{"apiGroup", kRoles.group}, {"kind", kRoles.kind}, {"name", role_key.name}};
  binding.object["subjects"] = json::array{
      json::object{{"kind", kServiceAccounts.kind}, {"name", key.name}, {"namespace", key.ns}}};
  return {std::move(service_account), std::move(role), std::move(binding)};
}

}  // namespace

std::vector<AccountRule> discovery_rules() {
  return {{"", "endpoints", {"get", "list", "watch"}},
          {"", "pods", {"get", "list", "watch"}},
          {"discovery.k8s.io", "endpointslices", {"get", "list", "watch"}},
          {kinds::kGroup,
           "dynamoworkermetadatas",
           {"create", "get", "list", "watch", "update", "patch", "delete"}}};
}

// It finds workers as all do, reads its graph and sets replicas, through adapters where there are.
std::vector<AccountRule> planner_rules() {
  std::vector<AccountRule> rules = discovery_rules();
  rules.push_back(
      {kinds::kGroup, "dynamographdeployments", {"get", "list", "watch", "update", "patch"}});
  rules.push_back({kinds::kGroup, "dynamocomponentdeployments", {"get", "list", "watch"}});
  rules.push_back({kinds::kGroup,
                   "dynamographdeploymentscalingadapters",
                   {"get", "list", "watch", "update", "patch"}});
  rules.push_back(
      {kinds::kGroup, "dynamographdeploymentscalingadapters/scale", {"get", "update", "patch"}});
  return rules;
}

std::vector<AccountRule> pool_reader_rules() {
  constexpr std::string_view kAlphaGroup = "inference.networking.x-k8s.io";
  const std::vector<std::string_view> read = {"get", "list", "watch"};
  return {{kInferencePools.group, kInferencePools.plural, read},
          {kAlphaGroup, kInferencePools.plural, read},
          {kAlphaGroup, "inferenceobjectives", read},
          {kAlphaGroup, "inferencemodelrewrites", read}};
}

// Dynamo's operator binds this account to a ClusterRole. A binding's role cannot be changed, so
// ours has another name.
std::vector<Wanted> picker_account(const std::string& ns,
                                   const std::vector<kube::OwnerReference>& graphs) {
  std::vector<AccountRule> rules = discovery_rules();
  for (AccountRule& rule : pool_reader_rules()) rules.push_back(std::move(rule));
  std::vector<Wanted> objects = account({ns, std::string(kPickerServiceAccount)}, rules, "-pool");
  for (Wanted& object : objects) object.shared_by = graphs;
  return objects;
}

std::vector<Wanted> discovery_account(const std::string& ns, const std::string& graph) {
  const Place place{.ns = ns, .graph = graph};
  return account({ns, place.service_account()}, discovery_rules());
}

// The operator has these permissions wherever it manages graphs, so it can grant them.
std::vector<Wanted> gateway_account(const kube::ObjectKey& key, GatewayDuties duties) {
  AccountRule models{kinds::kGroup, "dynamomodels", {"list", "watch"}};
  if (duties.creates_models) models.verbs = {"get", "list", "watch", "create", "patch", "delete"};
  std::vector<AccountRule> rules{std::move(models), {"", "pods", {"list", "watch"}}};
  if (duties.watches_idling)
    rules.push_back({kinds::kGroup, "dynamocomponentdeployments", {"list", "watch"}});
  return account(key, rules);
}

std::vector<Wanted> planner_account(const std::string& ns,
                                    std::vector<kube::OwnerReference> graphs) {
  std::vector<Wanted> objects = account({ns, std::string(kPlannerServiceAccount)}, planner_rules());
  for (Wanted& object : objects) object.shared_by = graphs;
  return objects;
}

}  // namespace dynamod::controllers::graph
