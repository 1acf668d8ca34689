// Everything but the rights (manifests_rbac.cc): the objects of each part, and the operator's
// Deployment.
#include "install/manifests.h"

#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/document/yaml.h"
#include "install/manifests_rbac.h"
#include "kinds/crd.h"
#include "kinds/graph/graph_component_deployment.h"
#include "kinds/graph/graph_deployment.h"
#include "kinds/model/dynamo_model.h"

namespace dynamod::cli {

namespace {

constexpr std::string_view kRbacGroup = "rbac.authorization.k8s.io";
// A clean stop takes up to 10 s: calls end, the last status is written, the Lease is released.
constexpr std::int32_t kStopSeconds = 15;
constexpr std::string_view kPolicyDirectory = "/dynamod/source-policy";
constexpr std::string_view kPolicyFile = "policy.yaml";

bool has_graphs(const ManifestOptions& options) {
  return options.controllers == ControllerSet::kModelAndGraph;
}

// An object as a rendered manifest; ns "" for cluster-scoped ones.
json::object object_of(std::string_view api_version, std::string_view kind, std::string_view name,
                       std::string_view ns = "") {
  json::object metadata{{"name", name}};
  if (!ns.empty()) metadata["namespace"] = ns;
  metadata["labels"] = json::object{{"app.kubernetes.io/name", kOperatorName}};
  return {{"apiVersion", api_version}, {"kind", kind}, {"metadata", std::move(metadata)}};
}

// "Role" or "ClusterRole" with its binding to the operator's ServiceAccount.
void add_role(std::vector<json::value>& out, std::string_view name, std::string_view role_ns,
              std::string_view account_ns, json::array rules) {
  const std::string kind = role_ns.empty() ? "ClusterRole" : "Role";
  const std::string api_version = fmt::format("{}/v1", kRbacGroup);
  json::object role = object_of(api_version, kind, name, role_ns);
  role["rules"] = std::move(rules);
  json::object binding = object_of(api_version, kind + "Binding", name, role_ns);
  binding["roleRef"] = json::object{{"apiGroup", kRbacGroup}, {"kind", kind}, {"name", name}};
  binding["subjects"] = json::array{
      json::object{{"kind", "ServiceAccount"}, {"name", kOperatorName}, {"namespace", account_ns}}};
  out.emplace_back(std::move(role));
  out.emplace_back(std::move(binding));
}

void append(json::array& rules, json::array more) {
  for (auto& rule : more) rules.push_back(std::move(rule));
}

json::value webhook_service(const ManifestOptions& options) {
  json::object service = object_of("v1", "Service", kWebhookServiceName, options.ns);
  service["spec"] = json::object{
      {"selector", json::object{{"app.kubernetes.io/name", kOperatorName}}},
      {"ports",
       json::array{json::object{
           {"name", "webhook"}, {"port", 443}, {"targetPort", "webhook"}, {"protocol", "TCP"}}}}};
  return service;
}

struct Webhook {
  std::string_view name;
  std::string_view path;
  const kube::ResourceType& type;
  std::string_view failure_policy;
};

constexpr Webhook kValidating[] = {
    // CEL rules and the controller check models again: a stopped operator must not stop its users.
    {kModelWebhookName, kModelWebhookPath, kinds::DynamoModel::kType, "Ignore"},
    {kGraphWebhookName, kGraphWebhookPath, kinds::DynamoGraphDeployment::kType, "Fail"},
    {kComponentWebhookName, kComponentWebhookPath, kinds::DynamoComponentDeployment::kType, "Fail"},
};

// What they add is convenience, and nobody is kept from writing for want of it.
constexpr Webhook kMutating[] = {
    {kGraphDefaultsName, kGraphDefaultsPath, kinds::DynamoGraphDeployment::kType, "Ignore"},
    {kComponentDefaultsName, kComponentDefaultsPath, kinds::DynamoComponentDeployment::kType,
     "Ignore"},
};

// Graphs come as they are written, so that what is said of them names fields their users know.
json::array versions_of(const kube::ResourceType& type) {
  if (type == kinds::DynamoModel::kType) return {type.version};
  return {"v1alpha1", type.version};
}

json::object webhook_json(const Webhook& webhook, const std::string& ns) {
  json::object rule{{"apiGroups", json::array{webhook.type.group}},
                    {"apiVersions", versions_of(webhook.type)},
                    {"operations", json::array{"CREATE", "UPDATE"}},
                    {"resources", json::array{webhook.type.plural}},
                    {"scope", "Namespaced"}};
  json::object service{
      {"name", kWebhookServiceName}, {"namespace", ns}, {"path", webhook.path}, {"port", 443}};
  return {{"name", webhook.name},
          {"admissionReviewVersions", json::array{"v1"}},
          {"clientConfig", json::object{{"service", std::move(service)}}},
          {"rules", json::array{std::move(rule)}},
          {"failurePolicy", webhook.failure_policy},
          {"matchPolicy", "Equivalent"},
          {"sideEffects", "None"},
          {"timeoutSeconds", 5}};
}

// Skips the updates that the webhook admits unseen, so that labels and finalizers can be changed
// while no operator runs.
json::object needs_validation(const kube::ResourceType& type) {
  const auto differs = [](std::string_view field) {
    return fmt::format(
        "has(object.{0}) != has(oldObject.{0}) || has(object.{0}) && object.{0} != oldObject.{0}",
        field);
  };
  std::string changed = differs("spec");
  if (type == kinds::DynamoGraphDeployment::kType)
    changed += " || " + differs("metadata.annotations");
  return {{"name", "needs-validation"},
          {"expression",
           fmt::format(
               "request.operation == 'CREATE' || !has(object.metadata.deletionTimestamp) && ({})",
               changed)}};
}

// The operator writes caBundle itself, under a field manager of its own.
json::value webhook_configuration(const ManifestOptions& options) {
  json::array webhooks;
  for (const Webhook& webhook : kValidating) {
    const bool for_graphs = webhook.type != kinds::DynamoModel::kType;
    if (for_graphs && !has_graphs(options)) continue;
    json::object entry = webhook_json(webhook, options.ns);
    if (for_graphs) entry["matchConditions"] = json::array{needs_validation(webhook.type)};
    webhooks.push_back(std::move(entry));
  }
  json::object configuration =
      object_of("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration",
                kWebhookConfigurationName);
  configuration["webhooks"] = std::move(webhooks);
  return configuration;
}

// Components that graphs are made of have their names: only others are looked at.
json::value mutating_configuration(const ManifestOptions& options) {
  json::array webhooks;
  for (const Webhook& webhook : kMutating) webhooks.push_back(webhook_json(webhook, options.ns));
  webhooks.back().get_object()["matchConditions"] =
      json::array{json::object{{"name", "has-no-name"},
                               {"expression",
                                "request.operation == 'CREATE' && (!has(object.spec.name) || "
                                "object.spec.name == '')"}}};
  json::object configuration =
      object_of("admissionregistration.k8s.io/v1", "MutatingWebhookConfiguration",
                kMutatingConfigurationName);
  configuration["webhooks"] = std::move(webhooks);
  return configuration;
}

json::array operator_args(const ManifestOptions& options) {
  const bool everywhere = options.scope == InstallScope::kCluster;
  json::array args{"operator",
                   "--leader-elect",
                   fmt::format("--metrics-bind-address=:{}", kMetricsPort),
                   fmt::format("--health-probe-bind-address=:{}", kHealthPort),
                   fmt::format("--agent-image={}", options.image),
                   fmt::format("--service-account={}", kOperatorName)};
  if (everywhere) {
    args.emplace_back(fmt::format("--webhook-bind-address=:{}", kWebhookPort));
    args.emplace_back("--drain-delay=5s");
  } else {
    args.emplace_back("--webhook-bind-address=0");
    args.emplace_back(fmt::format("--namespace={}", options.ns));
  }
  if (!has_graphs(options)) args.emplace_back("--controllers=model");
  args.emplace_back(fmt::format("--source-policy={}/{}", kPolicyDirectory, kPolicyFile));
  return args;
}

json::object port(std::string_view name, std::uint16_t number) {
  return {{"name", name}, {"containerPort", number}, {"protocol", "TCP"}};
}

json::object field_env(std::string_view name, std::string_view path) {
  return {{"name", name},
          {"valueFrom", json::object{{"fieldRef", json::object{{"fieldPath", path}}}}}};
}

json::object probe(std::string_view path, std::int32_t period_seconds) {
  return {{"httpGet", json::object{{"path", path}, {"port", "health"}}},
          {"periodSeconds", period_seconds}};
}

json::object operator_container(const ManifestOptions& options) {
  json::array ports{port("metrics", kMetricsPort), port("health", kHealthPort)};
  if (options.scope == InstallScope::kCluster) ports.push_back(port("webhook", kWebhookPort));
  return {{"name", "manager"},
          {"image", options.image},
          {"args", operator_args(options)},
          {"env", json::array{field_env("POD_NAME", "metadata.name"),
                              field_env("POD_NAMESPACE", "metadata.namespace")}},
          {"ports", std::move(ports)},
          {"livenessProbe", probe("/healthz", 20)},
          {"readinessProbe", probe("/readyz", 5)},
          {"resources", json::object{{"requests", json::object{{"cpu", "50m"}, {"memory", "64Mi"}}},
                                     {"limits", json::object{{"memory", "512Mi"}}}}},
          {"securityContext",
           json::object{{"allowPrivilegeEscalation", false},
                        {"readOnlyRootFilesystem", true},
                        {"capabilities", json::object{{"drop", json::array{"ALL"}}}}}}};
}

json::value source_policy_map(const ManifestOptions& options) {
  json::object map = object_of("v1", "ConfigMap", kSourcePolicyName, options.ns);
  make_object(map, "data")[kPolicyFile] = options.source_policy;
  return map;
}

// The whole directory is mounted, because the kubelet does not update a subPath.
void mount_source_policy(json::object& pod_spec) {
  json::object volume{{"name", "source-policy"}};
  make_object(volume, "configMap")["name"] = kSourcePolicyName;
  make_array(pod_spec, "volumes").push_back(std::move(volume));
  make_array(make_array(pod_spec, "containers").front().get_object(), "volumeMounts")
      .push_back(json::object{
          {"name", "source-policy"}, {"mountPath", kPolicyDirectory}, {"readOnly", true}});
}

json::value deployment(const ManifestOptions& options) {
  const json::object labels{{"app.kubernetes.io/name", kOperatorName}};
  json::object pod_spec{
      {"serviceAccountName", kOperatorName},
      {"enableServiceLinks", false},
      {"terminationGracePeriodSeconds", kStopSeconds},
      {"securityContext",
       json::object{{"runAsNonRoot", true},
                    {"seccompProfile", json::object{{"type", "RuntimeDefault"}}}}},
      {"containers", json::array{operator_container(options)}}};
  mount_source_policy(pod_spec);
  json::object object = object_of("apps/v1", "Deployment", kDeploymentName, options.ns);
  object["spec"] =
      json::object{{"replicas", options.replicas},
                   {"selector", json::object{{"matchLabels", labels}}},
                   {"template", json::object{{"metadata", json::object{{"labels", labels}}},
                                             {"spec", std::move(pod_spec)}}}};
  return object;
}

void add_cluster_part(std::vector<json::value>& out, const ManifestOptions& options) {
  out.push_back(kinds::dynamo_model_crd());
  const bool converts = options.scope == InstallScope::kCluster;
  const auto conversion =
      converts ? kinds::GraphConversion::kWebhook : kinds::GraphConversion::kNone;
  if (has_graphs(options)) {
    for (auto& crd : kinds::graph_crds(conversion, {std::string(kWebhookServiceName), options.ns}))
      out.push_back(std::move(crd));
  }
  out.emplace_back(object_of("v1", "Namespace", options.ns));
  if (options.scope == InstallScope::kNamespace) return;
  json::array rules = work_rules();
  if (has_graphs(options)) append(rules, graph_rules());
  append(rules, webhook_configuration_rules(options.controllers));
  add_role(out, kOperatorName, "", options.ns, std::move(rules));
  out.push_back(webhook_configuration(options));
  if (has_graphs(options)) out.push_back(mutating_configuration(options));
}

void add_namespace_part(std::vector<json::value>& out, const ManifestOptions& options) {
  const bool everywhere = options.scope == InstallScope::kCluster;
  out.emplace_back(object_of("v1", "ServiceAccount", kOperatorName, options.ns));
  json::array rules = everywhere ? webhook_secret_rules() : work_rules();
  if (!everywhere && has_graphs(options)) append(rules, graph_rules());
  append(rules, lease_rules());
  append(rules, token_rules());
  add_role(out, kOperatorName, options.ns, options.ns, std::move(rules));
  if (everywhere) out.push_back(webhook_service(options));
  out.push_back(source_policy_map(options));
  out.push_back(deployment(options));
}

}  // namespace

std::vector<json::value> render_manifests(const ManifestOptions& options) {
  std::vector<json::value> out;
  if (options.part != InstallPart::kNamespace) add_cluster_part(out, options);
  if (options.part != InstallPart::kCluster) add_namespace_part(out, options);
  return out;
}

std::string manifests_text(const std::vector<json::value>& manifests) {
  std::string text;
  for (const auto& manifest : manifests) text.append("---\n").append(encode_yaml(manifest));
  return text;
}

}  // namespace dynamod::cli
