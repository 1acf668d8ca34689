// The container, its pod, the Deployment and the Service.
#include "controllers/graph/gateway/render_gateway.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "controllers/graph/apply/documents.h"
#include "controllers/graph/injection/agent_auth.h"
#include "controllers/graph/injection/planned_stop.h"
#include "controllers/graph/render/container.h"
#include "controllers/graph/render/env.h"
#include "controllers/graph/render/pod_parts.h"
#include "kinds/gateway_pod.h"
#include "kube/encode.h"

namespace dynamod::controllers::graph {

namespace {

constexpr std::int64_t kGatewayServicePort = 8000;
// The gateway gets this long to exit after the drain.
constexpr Duration kGatewayExitTime = std::chrono::seconds(10);
// Requests get this long if the gateway fails its liveness probe, or its machine stops.
constexpr Duration kShortDrainLimit = std::chrono::seconds(60);

constexpr std::string_view kTlsDirectory = "/dynamod/tls";
constexpr std::string_view kApiKeysDirectory = "/dynamod/api-keys";
constexpr std::string_view kSecretsDirectory = "/dynamod/secrets";
constexpr std::string_view kLastingCacheVariable = "DYNAMOD_REQUIRE_LASTING_CACHE";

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
  args.emplace_back(fmt::format("--drain-limit={}s", kinds::kLongGracePeriod.count()));
  return args;
}

// The user's flags replace those of the same name.
void add_further_args(json::object& container, const GatewayArgs& further) {
  json::array args;
  for (const std::string& word : texts_in(container, "args")) {
    if (!further.has(word)) args.emplace_back(word);
  }
  for (const std::string& flag : further.flags) args.emplace_back(without_references(flag));
  container["args"] = std::move(args);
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
json::object default_gateway_resources(const GatewayArgs& args) {
  // The allocator may hold as much again as the bodies take.
  const std::int64_t memory_mib = std::max<std::int64_t>(1024, 512 + (2 * args.body_memory_mib));
  return {{"requests", json::object{{"cpu", "500m"}, {"memory", "64Mi"}}},
          {"limits", json::object{{"memory", fmt::format("{}Mi", memory_mib)}}}};
}

json::object gateway_container(const GatewayPlan& plan, const std::string& image) {
  json::object container{
      {"name", kinds::kGatewayType},
      {"image", image},
      {"args", gateway_args(plan)},
      {"ports", json::array{gateway_port("http", plan.args.port),
                            gateway_port("metrics", plan.args.metrics_port)}},
      {"livenessProbe", gateway_probe("/livez", 20)},
      {"readinessProbe", gateway_probe("/readyz", 2)},
      {"resources", plan.resources.empty() ? default_gateway_resources(plan.args) : plan.resources},
      {"securityContext",
       json::object{{"allowPrivilegeEscalation", false},
                    {"readOnlyRootFilesystem", true},
                    {"capabilities", json::object{{"drop", json::array{"ALL"}}}}}},
      {"terminationMessagePolicy", "FallbackToLogsOnError"}};
  for (const auto& [name, value] : plan.variables)
    make_array(container, "env").push_back(json::object{{"name", name}, {"value", value}});
  if (plan.watches_idling) {
    make_array(container, "env")
        .push_back(json::object{{"name", "DYNAMOD_WATCH_IDLING"}, {"value", "true"}});
  }
  if (plan.requires_lasting_cache) {
    make_array(container, "env")
        .push_back(json::object{{"name", kLastingCacheVariable}, {"value", "true"}});
  }
  for (const json::value& variable : plan.trace_variables)
    make_array(container, "env").push_back(variable);
  normalize_quantities(container);
  return container;
}

struct SecretMount {
  std::string_view volume;
  std::string_view secret;  // "" for none
  std::string_view directory;
  std::vector<std::string_view> keys;  // empty for all
};

// With the keys listed, the kubelet's event names one that the Secret lacks.
void mount_secret(json::object& pod_spec, json::object& container, const SecretMount& mount) {
  if (mount.secret.empty()) return;
  json::object secret{{"secretName", mount.secret}};
  for (const std::string_view key : mount.keys)
    make_array(secret, "items").push_back(json::object{{"key", key}, {"path", key}});
  make_array(pod_spec, "volumes")
      .push_back(json::object{{"name", mount.volume}, {"secret", std::move(secret)}});
  make_array(container, "volumeMounts")
      .push_back(
          json::object{{"name", mount.volume}, {"mountPath", mount.directory}, {"readOnly", true}});
}

json::object gateway_selector(const GatewayPlan& plan) {
  return {{kinds::kSelectorLabel, plan.key.name}};
}

// A spread constraint without a selector would count no pods.
void add_scheduling(json::object& pod_spec, const GatewayPlan& plan) {
  if (!plan.tolerations.empty()) pod_spec["tolerations"] = plan.tolerations;
  for (const auto& field : plan.scheduling) pod_spec[field.key()] = field.value();
  if (!plan.scheduling.contains("topologySpreadConstraints")) return;
  for (json::value& constraint : make_array(pod_spec, "topologySpreadConstraints")) {
    if (json::object* fields = constraint.if_object())
      fields->emplace("labelSelector", json::object{{"matchLabels", gateway_selector(plan)}});
  }
}

std::int64_t gateway_grace_seconds(const GatewayArgs& args, Duration drain_limit) {
  return std::chrono::ceil<std::chrono::seconds>(args.drain_delay + drain_limit + kGatewayExitTime)
      .count();
}

json::object gateway_pod_spec(const GatewayPlan& plan, const RenderOptions& options) {
  const std::int64_t grace = gateway_grace_seconds(plan.args, plan.args.drain_limit);
  // The image names a numeric user, so that a platform may assign another.
  json::object spec{{"serviceAccountName", plan.key.name},
                    {"enableServiceLinks", false},
                    {"terminationGracePeriodSeconds", grace},
                    {"securityContext",
                     json::object{{"runAsNonRoot", true},
                                  {"seccompProfile", json::object{{"type", "RuntimeDefault"}}}}}};
  json::object container = gateway_container(plan, options.agent_image);
  mount_secret(spec, container, {"tls", plan.tls_secret, kTlsDirectory, {"tls.crt", "tls.key"}});
  mount_secret(spec, container, {"api-keys", plan.api_keys_secret, kApiKeysDirectory, {"keys"}});
  for (std::size_t i = 0; i < plan.secrets.size(); ++i) {
    const std::string directory = fmt::format("{}/{}", kSecretsDirectory, plan.secrets[i]);
    mount_secret(spec, container, {fmt::format("secret-{}", i), plan.secrets[i], directory, {}});
  }
  add_gateway_token(spec, container, plan.key.ns);
  add_further_args(container, plan.args);
  make_array(spec, "containers").push_back(std::move(container));
  for (const std::string& name : plan.pull_secrets)
    make_array(spec, "imagePullSecrets").push_back(json::object{{"name", name}});
  add_pull_secrets(spec, options.pull_secrets);
  add_scheduling(spec, plan);
  return spec;
}

kube::Labels gateway_labels(const GatewayPlan& plan) {
  kube::Labels labels{{std::string(kComponentLabel), std::string(kinds::kGatewayType)},
                      {std::string(kinds::kGraphDeploymentLabel), plan.graph}};
  labels.insert(plan.labels.begin(), plan.labels.end());
  // These would make it a worker.
  for (const std::string_view key : {kinds::kBaseModelHashLabel, kDiscoveryEnabledLabel})
    labels.erase(std::string(key));
  return labels;
}

Wanted gateway_deployment(const GatewayPlan& plan, const RenderOptions& options) {
  kube::Labels pod_labels = gateway_labels(plan);
  pod_labels[std::string(kinds::kComponentTypeLabel)] = kinds::kGatewayType;
  pod_labels[std::string(kinds::kSelectorLabel)] = plan.key.name;
  json::object metadata{{"labels", kube::to_json(pod_labels)}};
  if (!plan.annotations.empty()) metadata["annotations"] = kube::to_json(plan.annotations);
  if (!plan.restart_id.empty()) make_object(metadata, "annotations")[kRestartAt] = plan.restart_id;
  json::object spec{
      {"selector", json::object{{"matchLabels", gateway_selector(plan)}}},
      {"strategy",
       json::object{{"type", "RollingUpdate"},
                    {"rollingUpdate", json::object{{"maxSurge", "25%"}, {"maxUnavailable", 0}}}}},
      {"template",
       json::object{{"metadata", std::move(metadata)}, {"spec", gateway_pod_spec(plan, options)}}}};
  if (!plan.args.has("--drain-limit")) {
    keep_short_period(make_object(spec, "template"),
                      gateway_grace_seconds(plan.args, kShortDrainLimit));
  }
  if (plan.replicas) spec["replicas"] = *plan.replicas;
  Wanted deployment = wanted_object(kDeployments, plan.key, gateway_labels(plan), plan.annotations);
  deployment.object["spec"] = std::move(spec);
  return deployment;
}

// The metrics port has no authentication, so it is left out: users put this Service behind load
// balancers.
Wanted gateway_service(const GatewayPlan& plan) {
  Wanted service = wanted_object(kServices, {plan.key.ns, service_name(plan.key.name)},
                                 gateway_labels(plan), plan.annotations);
  json::object& spec = make_object(service.object, "spec");
  const bool has_tls = !plan.tls_secret.empty() || plan.args.has("--tls-cert-file");
  spec["selector"] = gateway_selector(plan);
  make_array(spec, "ports")
      .push_back(json::object{{"name", has_tls ? "https" : "http"},
                              {"port", kGatewayServicePort},
                              {"protocol", "TCP"},
                              {"targetPort", "http"}});
  return service;
}

}  // namespace

std::vector<Wanted> render_gateway(const GatewayPlan& plan, const RenderOptions& options) {
  return {gateway_deployment(plan, options), gateway_service(plan)};
}

bool publishes_to_any_cache(const Child& deployment) {
  const auto publishes = [](const std::string& word) { return word.starts_with("--publish-from"); };
  return std::ranges::any_of(array_at(fields_of(deployment.spec), "template.spec.containers"),
                             [&](const json::value& entry) {
                               const json::object& container = fields_of(entry);
                               return std::ranges::any_of(texts_in(container, "args"), publishes) &&
                                      !has_env(array_in(container, "env"), kLastingCacheVariable);
                             });
}

PodSource gateway_source(const GatewayPlan& plan) {
  json::object source{{"baseModels", kube::to_json(plan.base_models)},
                      {"frontend", plan.frontend_url},
                      {"tls", plan.tls_secret},
                      {"apiKeys", plan.api_keys_secret},
                      {"resources", plan.resources},
                      {"pullSecrets", kube::to_json(plan.pull_secrets)},
                      {"restart", plan.restart_id}};
  // Only if they are set, so that an upgrade keeps the pods of a gateway without them.
  if (!plan.args.flags.empty()) source["args"] = kube::to_json(plan.args.flags);
  if (!plan.secrets.empty()) source["secrets"] = kube::to_json(plan.secrets);
  if (!plan.scheduling.empty()) source["scheduling"] = plan.scheduling;
  if (!plan.trace_variables.empty()) source["traces"] = plan.trace_variables;
  if (plan.has_versioned_names) source["versionedNames"] = true;
  if (plan.has_generations) source["generations"] = true;
  if (plan.watches_idling) source["idling"] = true;
  source["inherited"] =
      json::array{kube::to_json(plan.labels), kube::to_json(plan.annotations), plan.tolerations};
  if (!plan.variables.empty()) source["variables"] = kube::to_json(plan.variables);
  return {.source = fingerprint(source)};
}

}  // namespace dynamod::controllers::graph
