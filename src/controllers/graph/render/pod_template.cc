// Putting a pod together, top to bottom: containers, volumes, what the pod itself needs, metadata.
#include "controllers/graph/render/pod_template.h"

#include <algorithm>

#include "base/document/json_fields.h"
#include "controllers/graph/injection/agent_auth.h"
#include "controllers/graph/injection/dynamo_port.h"
#include "controllers/graph/injection/engine_probes.h"
#include "controllers/graph/injection/port_takeover.h"
#include "controllers/graph/injection/trace_variables.h"
#include "controllers/graph/injection/worker_drain.h"
#include "controllers/graph/render/agent_sidecar.h"
#include "controllers/graph/render/container.h"
#include "controllers/graph/render/engine.h"
#include "controllers/graph/render/pod_parts.h"
#include "controllers/graph/render/volumes.h"
#include "controllers/graph/weights/weights_choice.h"
#include "controllers/graph/weights/weights_pod.h"
#include "kinds/graph/pod_template.h"
#include "kinds/settings/keys.h"
#include "kinds/worker/client_port.h"
#include "kube/encode.h"
#include "protocol/engines/command_line.h"
#include "protocol/engines/dynamo_namespace.h"

namespace dynamod::controllers::graph {

namespace {

constexpr int kGraceSeconds = 60;    // for requests that run when a pod is told to end
constexpr int kRuntimeGroup = 1000;  // of Dynamo's images: volumes are writable for them

bool says(const kube::Labels& annotations, std::string_view key, std::string_view value) {
  const auto found = annotations.find(key);
  return found != annotations.end() && found->second == value;
}

// The frontend that a component has beside it sees the files of `main`.
void complete_sidecar(json::object& sidecar, const json::object& main,
                      const ContainerContext& component) {
  const ContainerContext context{.type = kinds::kFrontend,
                                 .place = component.place,
                                 .discovery = component.discovery,
                                 .infrastructure = component.infrastructure,
                                 .scope = component.scope};
  sidecar = complete_container(sidecar, context);
  json::array mounts = array_in(sidecar, "volumeMounts");
  for (const json::value& mount : array_in(main, "volumeMounts")) {
    const std::string_view path = text_in(fields_of(mount), "mountPath");
    const bool has = std::ranges::any_of(mounts, [&](const json::value& other) {
      return text_in(fields_of(other), "mountPath") == path;
    });
    if (!has && path != "/dev/shm") mounts.push_back(mount);
  }
  if (!mounts.empty()) sidecar["volumeMounts"] = std::move(mounts);
}

// As users write images: "nvcr.io/nvidia/x:1", "localhost:5000/x", "team/x" (on Docker Hub).
std::string registry_of(std::string_view image) {
  const auto slash = image.find('/');
  const std::string_view first = image.substr(0, slash);
  const bool is_host = slash != std::string_view::npos &&
                       (first.contains('.') || first.contains(':') || first == "localhost");
  return is_host ? std::string(first) : "docker.io";
}

// `main` stands first; the others stay in the order they were written.
Result<> complete_containers(json::object& pod_spec,
                             const kinds::ComponentDeploymentSpec& component,
                             const ContainerContext& context) {
  json::array containers;
  json::object main = complete_container(kinds::main_container(component.pod_template).empty()
                                             ? json::object{{"name", kinds::kMainContainer}}
                                             : kinds::main_container(component.pod_template),
                                         context);
  const std::string_view detected = engine_in_command(component);
  CHECK_OK(mount_compilation_cache(main, component,
                                   detected.empty() ? component.backend_framework : detected));
  mount_shared_memory(pod_spec, main, component.shared_memory_size);
  containers.push_back(main);
  for (const json::value& written : array_in(pod_spec, "containers")) {
    if (!written.is_object()) continue;
    json::object container = written.get_object();
    const std::string_view name = text_in(container, "name");
    if (name == kinds::kMainContainer) continue;
    if (!component.frontend_sidecar.empty() && name == component.frontend_sidecar)
      complete_sidecar(container, main, context);
    containers.push_back(std::move(container));
  }
  pod_spec["containers"] = std::move(containers);
  return {};
}

// Kubernetes refuses a request for GPUs, other devices or huge pages without an equal limit.
void limit_devices(json::object& container) {
  const json::object requests = object_at(container, "resources.requests");
  for (const auto& [name, amount] : requests) {
    const std::string_view resource = name;
    const bool is_device = resource.contains('/') && !resource.contains("kubernetes.io/");
    if (is_device || resource.starts_with("hugepages-"))
      make_object(make_object(container, "resources"), "limits").emplace(resource, amount);
  }
}

enum class VolumeGroup : std::uint8_t { kUnchanged, kRuntime };

void complete_pod(json::object& pod_spec, const kinds::Component& component, const Place& place,
                  const kube::Labels& annotations, VolumeGroup group) {
  pod_spec.emplace("terminationGracePeriodSeconds", kGraceSeconds);
  pod_spec.emplace("restartPolicy", "Always");
  if (group == VolumeGroup::kRuntime)
    make_object(pod_spec, "securityContext")["fsGroup"] = kRuntimeGroup;
  if (component.type == kinds::kPlanner) {
    pod_spec["serviceAccountName"] = kPlannerServiceAccount;
  } else if (text_in(pod_spec, "serviceAccountName").empty() &&
             discovery_of(annotations) != Discovery::kNone) {
    pod_spec["serviceAccountName"] = place.service_account();
  }
  if (kinds::is_setting_on(annotations, kinds::kAdapterGateAnnotation) && component.model_ref)
    make_array(pod_spec, "readinessGates")
        .push_back(json::object{{"conditionType", kinds::kAdaptersLoadedCondition}});
}

// A Service named vllm would set VLLM_PORT to a URI, at which vLLM stops. A pod that refers to the
// variables of another Service keeps them all.
void disable_service_links(json::object& pod_spec, const kinds::Component& component) {
  const engines::CommandLine line = engines::read_command_line(
      kinds::main_container(component.pod_template), engines::EngineKind::kVllm);
  const bool is_named = line.launcher != engines::Launcher::kUnnamed || line.version;
  if (!is_named || line.engine != engines::EngineKind::kVllm) return;
  const std::string written = encode_json(component.pod_template);
  for (const std::string_view part : {"_SERVICE_HOST", "_SERVICE_PORT", "_TCP_ADDR", "_TCP_PORT"}) {
    if (written.contains(part)) return;
  }
  pod_spec.emplace("enableServiceLinks", false);
}

Result<> authenticate_callers(json::object& pod_spec, const kube::Labels& annotations,
                              const AgentAuthOptions& auth) {
  if (!auth.has_tokens() || find_agent(pod_spec) == nullptr) return {};
  AgentCallers callers{auth.operator_account, std::string(kChartGatewayAccount)};
  if (const auto written = annotations.find(kGatewayAccounts); written != annotations.end())
    callers.gateway_accounts = written->second;
  CHECK_OK(require_tokens(pod_spec, callers));
  return {};
}

}  // namespace

void add_pull_secrets(json::object& pod_spec, const std::vector<PullSecret>& secrets) {
  json::array wanted = array_in(pod_spec, "imagePullSecrets");
  for (const std::string_view list : {"initContainers", "containers"}) {
    for (const json::value& container : array_in(pod_spec, list)) {
      const std::string host = registry_of(text_in(fields_of(container), "image"));
      for (const PullSecret& secret : secrets) {
        const bool fits = std::ranges::find(secret.hosts, host) != secret.hosts.end();
        if (fits && named(wanted, secret.name) == nullptr)
          wanted.push_back(json::object{{"name", secret.name}});
      }
    }
  }
  if (!wanted.empty()) pod_spec["imagePullSecrets"] = std::move(wanted);
}

Result<json::object> render_pod_template(const kinds::DynamoComponentDeployment& deployment,
                                         const Place& place, const ComponentLabels& labels,
                                         const RenderOptions& options) {
  kinds::ComponentDeploymentSpec component = deployment.spec;
  state_runtime_version(component);
  move_engine_behind_agent(component);
  if (options.platform.has_ipv6_pods) move_engine_to_ipv6(component);
  json::object pod_spec = kinds::template_spec(component.pod_template);
  const VolumeGroup group = pod_spec.contains("securityContext") || options.platform.assigns_ids
                                ? VolumeGroup::kUnchanged
                                : VolumeGroup::kRuntime;
  const AgentRole role = agent_role(component);
  ContainerContext context{.type = component.type,
                           .place = place,
                           .discovery = discovery_of(labels.annotations),
                           .infrastructure = options.infrastructure,
                           .engine_port = engine_port(component),
                           .scope = namespace_scope_of(deployment)};
  CHECK_OK(complete_containers(pod_spec, component, context));
  json::object& main = make_array(pod_spec, "containers").front().get_object();
  complete_engine_probes(main, component);
  if (role == AgentRole::kDynamoLoader) move_system_port(main);
  if (serves_gateway(role)) {
    prepare_for_gateway(pod_spec, main, role);
  } else if (kinds::is_worker_type(component.type)) {
    CHECK_OK(wait_for_drain_seconds(pod_spec, main, labels.annotations));
  }
  const bool has_weights = has_managed_weights(component);
  if (has_weights) CHECK_OK(add_weights_volumes(pod_spec, component));
  if (role != AgentRole::kNone) CHECK_OK(add_agent(pod_spec, component, options.agent_image));
  if (has_weights) {
    connect_weights(pod_spec, kinds::kMainContainer, component);
    start_agent_first(pod_spec, kinds::kMainContainer);
  }
  if (role != AgentRole::kNone || has_weights) {
    CHECK_OK(set_agent_settings(pod_spec, labels.annotations));
    const json::array& engine_env = array_in(kinds::main_container(component.pod_template), "env");
    if (const auto collector = labels.annotations.find(kTracesEndpoint);
        collector != labels.annotations.end())
      CHECK_OK(add_trace_variables(pod_spec, engine_env, collector->second));
  }
  CHECK_OK(authenticate_callers(pod_spec, labels.annotations, options.agent_auth));
  add_claimed_volumes(pod_spec);
  for_each_container(pod_spec, limit_devices);
  complete_pod(pod_spec, component, place, labels.annotations, group);
  disable_service_links(pod_spec, component);
  if (!says(labels.annotations, kNoPullSecretSearch, "true"))
    add_pull_secrets(pod_spec, options.pull_secrets);

  json::object metadata{{"labels", kube::to_json(labels.pods)}};
  if (!labels.annotations.empty()) metadata["annotations"] = kube::to_json(labels.annotations);
  if (const auto port = client_port(component))
    make_object(metadata, "annotations")[kinds::kClientPortAnnotation] = std::to_string(*port);
  // A paced update counts the pods of the newest template by this.
  const std::string_view source = deployment.metadata.annotation(kSource);
  if (engines::is_minted_suffix(place.worker_suffix) ||
      (!source.empty() && takes_adapters(component) && engine_in_command(component) == "vllm"))
    make_object(metadata, "annotations")[kSource] = source;
  return json::object{{"metadata", std::move(metadata)}, {"spec", std::move(pod_spec)}};
}

}  // namespace dynamod::controllers::graph
