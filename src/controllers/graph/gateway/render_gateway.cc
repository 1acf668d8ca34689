// The container, its pod, the Deployment and the Service.
#include "controllers/graph/gateway/render_gateway.h"

#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "controllers/graph/apply/documents.h"
#include "controllers/graph/injection/agent_auth.h"
#include "controllers/graph/render/container.h"
#include "kinds/gateway_pod.h"
#include "kube/encode.h"

namespace dynamod::controllers::graph {

namespace {

// The defaults of `dynamod gateway`.
constexpr std::int64_t kGatewayPort = 8000;
constexpr std::int64_t kGatewayMetricsPort = 8080;
constexpr std::int64_t kGatewayGraceSeconds = 75;  // --drain-limit, and time to exit

constexpr std::string_view kTlsDirectory = "/dynamod/tls";
constexpr std::string_view kApiKeysDirectory = "/dynamod/api-keys";

// The kubelet would expand $(NAME).
std::string without_references(std::string_view text) {
  std::string escaped;
  for (const char c : text) escaped.append(c == '$' ? 2 : 1, c);
  return escaped;
}

json::array gateway_args(const GatewayPlan& plan) {
  json::array args{"gateway", "--namespace=" + plan.key.ns};
  for (const std::string& name : plan.base_models)
    args.emplace_back("--base-model=" + without_references(name));
  if (!plan.frontend_url.empty()) args.emplace_back("--frontend-url=" + plan.frontend_url);
  if (!plan.tls_secret.empty()) {
    args.emplace_back(fmt::format("--tls-cert-file={}/tls.crt", kTlsDirectory));
    args.emplace_back(fmt::format("--tls-key-file={}/tls.key", kTlsDirectory));
  }
  if (!plan.api_keys_secret.empty())
    args.emplace_back(fmt::format("--api-keys-file={}/keys", kApiKeysDirectory));
  return args;
}

json::object gateway_probe(std::string_view path, std::int64_t period_s) {
  return {{"httpGet", json::object{{"path", path}, {"port", "metrics"}, {"scheme", "HTTP"}}},
          {"periodSeconds", period_s},
          {"timeoutSeconds", 4},
          {"failureThreshold", 3}};
}

json::object gateway_port(std::string_view name, std::int64_t number) {
  return {{"containerPort", number}, {"name", name}, {"protocol", "TCP"}};
}

// There is no CPU limit, because throttling would stall every stream.
json::object default_gateway_resources() {
  return {{"requests", json::object{{"cpu", "100m"}, {"memory", "64Mi"}}},
          {"limits", json::object{{"memory", "1Gi"}}}};
}

json::object gateway_container(const GatewayPlan& plan, const std::string& image) {
  json::object container{
      {"name", kinds::kGatewayType},
      {"image", image},
      {"args", gateway_args(plan)},
      {"ports", json::array{gateway_port("http", kGatewayPort),
                            gateway_port("metrics", kGatewayMetricsPort)}},
      {"livenessProbe", gateway_probe("/livez", 20)},
      {"readinessProbe", gateway_probe("/readyz", 2)},
      {"resources", plan.resources.empty() ? default_gateway_resources() : plan.resources},
      {"securityContext",
       json::object{{"allowPrivilegeEscalation", false},
                    {"readOnlyRootFilesystem", true},
                    {"capabilities", json::object{{"drop", json::array{"ALL"}}}}}},
      {"terminationMessagePolicy", "FallbackToLogsOnError"}};
  normalize_quantities(container);
  return container;
}

struct SecretMount {
  std::string_view volume;
  std::string_view secret;  // "" for none
  std::string_view directory;
  std::vector<std::string_view> keys;
};

// With the keys listed, the kubelet's event names one that the Secret lacks.
void mount_secret(json::object& pod_spec, json::object& container, const SecretMount& mount) {
  if (mount.secret.empty()) return;
  json::array items;
  for (const std::string_view key : mount.keys)
    items.push_back(json::object{{"key", key}, {"path", key}});
  make_array(pod_spec, "volumes")
      .push_back(json::object{
          {"name", mount.volume},
          {"secret", json::object{{"secretName", mount.secret}, {"items", std::move(items)}}}});
  make_array(container, "volumeMounts")
      .push_back(
          json::object{{"name", mount.volume}, {"mountPath", mount.directory}, {"readOnly", true}});
}

json::object gateway_pod_spec(const GatewayPlan& plan, const RenderOptions& options) {
  // The image names a numeric user, so that a platform may assign another.
  json::object spec{{"serviceAccountName", plan.key.name},
                    {"enableServiceLinks", false},
                    {"terminationGracePeriodSeconds", kGatewayGraceSeconds},
                    {"securityContext",
                     json::object{{"runAsNonRoot", true},
                                  {"seccompProfile", json::object{{"type", "RuntimeDefault"}}}}}};
  json::object container = gateway_container(plan, options.agent_image);
  mount_secret(spec, container, {"tls", plan.tls_secret, kTlsDirectory, {"tls.crt", "tls.key"}});
  mount_secret(spec, container, {"api-keys", plan.api_keys_secret, kApiKeysDirectory, {"keys"}});
  add_gateway_token(spec, container, plan.key.ns);
  make_array(spec, "containers").push_back(std::move(container));
  for (const std::string& name : plan.pull_secrets)
    make_array(spec, "imagePullSecrets").push_back(json::object{{"name", name}});
  add_pull_secrets(spec, options.pull_secrets);
  return spec;
}

kube::Labels gateway_labels(const GatewayPlan& plan) {
  return {{std::string(kComponentLabel), std::string(kinds::kGatewayType)},
          {std::string(kinds::kGraphDeploymentLabel), plan.graph}};
}

json::object gateway_selector(const GatewayPlan& plan) {
  return {{kinds::kSelectorLabel, plan.key.name}};
}

Wanted gateway_deployment(const GatewayPlan& plan, const RenderOptions& options) {
  kube::Labels pod_labels = gateway_labels(plan);
  pod_labels.emplace(kinds::kComponentTypeLabel, kinds::kGatewayType);
  pod_labels.emplace(kinds::kSelectorLabel, plan.key.name);
  json::object metadata{{"labels", kube::to_json(pod_labels)}};
  if (!plan.restart_id.empty()) make_object(metadata, "annotations")[kRestartAt] = plan.restart_id;
  json::object spec{
      {"selector", json::object{{"matchLabels", gateway_selector(plan)}}},
      {"strategy",
       json::object{{"type", "RollingUpdate"},
                    {"rollingUpdate", json::object{{"maxSurge", "25%"}, {"maxUnavailable", 0}}}}},
      {"template",
       json::object{{"metadata", std::move(metadata)}, {"spec", gateway_pod_spec(plan, options)}}}};
  if (plan.replicas) spec["replicas"] = *plan.replicas;
  Wanted deployment = wanted_object(kDeployments, plan.key, gateway_labels(plan));
  deployment.object["spec"] = std::move(spec);
  return deployment;
}

// The metrics port has no authentication, so it is left out: users put this Service behind load
// balancers.
Wanted gateway_service(const GatewayPlan& plan) {
  Wanted service =
      wanted_object(kServices, {plan.key.ns, service_name(plan.key.name)}, gateway_labels(plan));
  json::object& spec = make_object(service.object, "spec");
  spec["selector"] = gateway_selector(plan);
  make_array(spec, "ports")
      .push_back(json::object{{"name", plan.tls_secret.empty() ? "http" : "https"},
                              {"port", kGatewayPort},
                              {"protocol", "TCP"},
                              {"targetPort", "http"}});
  return service;
}

}  // namespace

std::vector<Wanted> render_gateway(const GatewayPlan& plan, const RenderOptions& options) {
  return {gateway_deployment(plan, options), gateway_service(plan)};
}

std::string gateway_source(const GatewayPlan& plan) {
  return fingerprint(json::object{{"baseModels", kube::to_json(plan.base_models)},
                                  {"frontend", plan.frontend_url},
                                  {"tls", plan.tls_secret},
                                  {"apiKeys", plan.api_keys_secret},
                                  {"resources", plan.resources},
                                  {"pullSecrets", kube::to_json(plan.pull_secrets)},
                                  {"restart", plan.restart_id}});
}

}  // namespace dynamod::controllers::graph
