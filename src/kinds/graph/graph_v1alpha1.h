// The graph kinds as v1alpha1 writes them. Only their CRDs and the reference pages come from here:
// objects are converted as JSON (conversion.h), so nothing ever holds one of these types.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "kinds/graph/graph_component.h"
#include "kinds/graph/graph_deployment.h"
#include "kinds/graph/graph_v1alpha1_parts.h"

namespace dynamod::kinds::v1alpha1 {

struct Component {
  std::string component_type = {};
  std::string sub_component_type = {};
  std::string service_name = {};
  std::string dynamo_namespace = {};
  std::string runtime_version_override = {};
  bool global_dynamo_namespace = false;
  std::optional<std::int32_t> replicas = {};
  std::optional<std::int32_t> min_available = {};
  std::optional<Resources> resources = {};
  json::value envs = {};
  std::string env_from_secret = {};
  std::vector<VolumeMount> volume_mounts = {};
  std::optional<ModelRef> model_ref = {};
  std::optional<SharedMemory> shared_memory = {};
  json::value extra_pod_spec = {};
  std::optional<ExtraPodMetadata> extra_pod_metadata = {};
  json::value liveness_probe = {};
  json::value readiness_probe = {};
  Texts annotations = {};
  Texts labels = {};
  std::optional<Ingress> ingress = {};
  std::optional<Switch> scaling_adapter = {};
  std::optional<Autoscaling> autoscaling = {};
  std::optional<FrontendSidecar> frontend_sidecar = {};
  std::optional<Multinode> multinode = {};
  std::optional<PackConstraint> topology_constraint = {};
  std::optional<ProviderOverride> provider_override = {};
  std::optional<EppConfig> epp_config = {};
  std::optional<Checkpoint> checkpoint = {};
  std::optional<GpuMemoryService> gpu_memory_service = {};
  std::optional<Failover> failover = {};
  std::string extra_pod_spec_merge_strategy = {};
  std::vector<ComponentRole> roles = {};
  json::value lpx = {};

  static constexpr kube::SchemaRule kRules[] = {kinds::Component::kRules[1],
                                                kinds::Component::kRules[2]};

  static constexpr void fields(auto&& field);
};

constexpr void Component::fields(auto&& field) {
  field("componentType", &Component::component_type, kube::kOptional,
        "`frontend`, `worker`, `planner`, or any other text, which has no defaults.");
  field("subComponentType", &Component::sub_component_type, kube::kOptional,
        "The worker's role: `prefill` or `decode`.");
  field("serviceName", &Component::service_name, kube::kOptional,
        "The component's name in a DynamoComponentDeployment. In a graph, its key in services is "
        "used instead.");
  field("dynamoNamespace", &Component::dynamo_namespace, kube::kOptional, "Ignored.");
  field("runtimeVersionOverride", &Component::runtime_version_override, kube::kOptional,
        "This field has the same meaning as in v1beta1.", {.pattern = kRuntimeVersionPattern});
  field("globalDynamoNamespace", &Component::global_dynamo_namespace, kube::kOptional,
        "This field has the same meaning as in v1beta1.");
  field("replicas", &Component::replicas, kube::kOptional,
        "The number of replicas. The default is 1.", {.minimum = 0});
  field("minAvailable", &Component::min_available, kube::kOptional,
        "The minimum number of available replicas. Only Grove uses it.", {.minimum = 1});
  field("resources", &Component::resources, kube::kOptional,
        "The compute resources of the main container.");
  field("envs", &Component::envs, kube::kOptional, "Environment variables for the main container.",
        {.holds = "[]EnvVar"});
  field("envFromSecret", &Component::env_from_secret, kube::kOptional,
        "A Secret whose keys become environment variables of the main container.");
  field("volumeMounts", &Component::volume_mounts, kube::kOptional,
        "PersistentVolumeClaims to mount in the main container.");
  field("modelRef", &Component::model_ref, kube::kOptional,
        "The base model that this component serves, which links it to DynamoModels.");
  field("sharedMemory", &Component::shared_memory, kube::kOptional,
        "The settings of the /dev/shm volume.");
  field("extraPodSpec", &Component::extra_pod_spec, kube::kOptional,
        "Further settings of the pod, as a PodSpec with the additional field `mainContainer`.",
        {.holds = "ExtraPodSpec"});
  field("extraPodMetadata", &Component::extra_pod_metadata, kube::kOptional,
        "Labels and annotations of the pods.");
  field("livenessProbe", &Component::liveness_probe, kube::kOptional,
        "Replaces the default probe of the component's type.", {.holds = "Probe"});
  field("readinessProbe", &Component::readiness_probe, kube::kOptional,
        "Replaces the default probe of the component's type.", {.holds = "Probe"});
  field("annotations", &Component::annotations, kube::kOptional,
        "Annotations of the objects made for the component.");
  field("labels", &Component::labels, kube::kOptional,
        "Labels of the objects made for the component.");
  field("ingress", &Component::ingress, kube::kOptional, "How a frontend is reached from outside.");
  field("scalingAdapter", &Component::scaling_adapter, kube::kOptional,
        "Whether a DynamoGraphDeploymentScalingAdapter sets the replicas.");
  field("autoscaling", &Component::autoscaling, kube::kOptional, "Ignored.");
  field("frontendSidecar", &Component::frontend_sidecar, kube::kOptional,
        "A frontend that runs as a sidecar in the component's pods.");
  field("multinode", &Component::multinode, kube::kOptional,
        "Makes each replica span several nodes.");
  field("topologyConstraint", &Component::topology_constraint, kube::kOptional,
        "The minimum number of available replicas. Only Grove uses it.");
  field("providerOverride", &Component::provider_override, kube::kOptional,
        "The minimum number of available replicas. Only Grove uses it.");
  field("eppConfig", &Component::epp_config, kube::kOptional,
        "The configuration of a component of the type `epp`, the endpoint picker.");
  field("checkpoint", &Component::checkpoint, kube::kOptional, "This field is experimental.",
        {.more_json = R"({"required":null,"properties":{"enabled":{"default":false}}})"});
  field("gpuMemoryService", &Component::gpu_memory_service, kube::kOptional,
        "This field is experimental.");
  field("failover", &Component::failover, kube::kOptional, "This field is experimental.");
  field("extraPodSpecMergeStrategy", &Component::extra_pod_spec_merge_strategy, kube::kOptional,
        "Only `override` is supported.", {.more_json = kMergeStrategies});
  field("roles", &Component::roles, kube::kOptional, "The pods of a multinode replica.");
  field("lpx", &Component::lpx, kube::kOptional,
        "The configuration of a component of the type `lpx`.", {.more_json = kFreeObject});
}

struct GraphSpec {
  std::string backend_framework = {};
  std::map<std::string, Component> services = {};
  json::value envs = {};
  std::vector<Pvc> pvcs = {};
  Texts annotations = {};
  Texts labels = {};
  std::optional<Restart> restart = {};
  std::string priority_class_name = {};
  std::optional<TopologyConstraint> topology_constraint = {};
  std::optional<ProviderOverride> provider_override = {};
  std::optional<GraphExperimental> experimental = {};
  json::value scheduling = {};

  static constexpr auto& kRules = GraphDeploymentSpec::kRules;

  static constexpr void fields(auto&& field) {
    field("backendFramework", &GraphSpec::backend_framework, kube::kOptional,
          "The engine of the workers. It cannot be changed later.",
          {.more_json = kBackendFrameworks});
    field(
        "services", &GraphSpec::services, kube::kOptional,
        "The components of the graph, by name. At least one is required.",
        {.more_json =
             R"({"maxProperties":25,"additionalProperties":{"nullable":true,"properties":{"replicas":{"default":1}}}})"});
    field("envs", &GraphSpec::envs, kube::kOptional, "Environment variables for every component.",
          {.holds = "[]EnvVar", .more_json = kNoListMap});
    field("pvcs", &GraphSpec::pvcs, kube::kOptional,
          "The PersistentVolumeClaims that the components use.",
          {.more_json = R"({"maxItems":100})"});
    field("annotations", &GraphSpec::annotations, kube::kOptional,
          "Annotations of every component's pods.");
    field("labels", &GraphSpec::labels, kube::kOptional, "Labels of every component's pods.");
    field("restart", &GraphSpec::restart, kube::kOptional,
          "This field has the same meaning as in v1beta1.");
    field("priorityClassName", &GraphSpec::priority_class_name, kube::kOptional,
          "The minimum number of available replicas. Only Grove uses it.");
    field("topologyConstraint", &GraphSpec::topology_constraint, kube::kOptional,
          "The minimum number of available replicas. Only Grove uses it.");
    field("providerOverride", &GraphSpec::provider_override, kube::kOptional,
          "The minimum number of available replicas. Only Grove uses it.");
    field("experimental", &GraphSpec::experimental, kube::kOptional, "Experimental features.");
    field("scheduling", &GraphSpec::scheduling, kube::kOptional,
          "Scheduling settings for components of the type `lpx`.", {.more_json = kFreeObject});
  }
};

struct ComponentDeploymentSpec : Component {
  std::string backend_framework = {};

  static constexpr void fields(auto&& field) {
    field("backendFramework", &ComponentDeploymentSpec::backend_framework, kube::kOptional,
          "The engine. It cannot be changed later.", {.more_json = kBackendFrameworks});
    Component::fields(field);
  }
};

}  // namespace dynamod::kinds::v1alpha1
