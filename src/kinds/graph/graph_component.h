// One component of a graph: a frontend, a kind of worker, a planner. An element of
// DynamoGraphDeployment's spec.components, and the spec of a DynamoComponentDeployment.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/document/json.h"
#include "kinds/graph/graph_component_preview.h"
#include "kinds/graph/graph_preview.h"
#include "kube/fields.h"

namespace dynamod::kinds {

// Values of Component::type. Objects that were written as v1alpha1 may hold any other text, or
// none.
inline constexpr std::string_view kFrontend = "frontend";
inline constexpr std::string_view kWorker = "worker";
inline constexpr std::string_view kPrefill = "prefill";
inline constexpr std::string_view kDecode = "decode";
inline constexpr std::string_view kPlanner = "planner";
inline constexpr std::string_view kEpp = "epp";
inline constexpr std::string_view kLpx = "lpx";

// Values of backendFramework; the module that runs an engine is dynamo.<its name>.
inline constexpr std::string_view kBackendFrameworks = R"({"enum":["sglang","vllm","trtllm"]})";

// Runs an engine.
[[nodiscard]] constexpr bool is_worker_type(std::string_view type) {
  return type == kWorker || type == kPrefill || type == kDecode;
}

// Has a default command, ports and probes.
[[nodiscard]] constexpr bool has_defaults(std::string_view type) {
  return type == kFrontend || type == kPlanner || type == kEpp || is_worker_type(type);
}

struct ModelRef {
  std::string name = {};
  std::string revision = {};

  static constexpr void fields(auto&& field) {
    field("name", &ModelRef::name, kube::kRequired,
          "The base model that the component serves. DynamoModels find it by their baseModelName.",
          {.length_min = 1});
    field("revision", &ModelRef::revision, kube::kOptional,
          "The revision of the base model. It is only informational.");
  }

  friend bool operator==(const ModelRef&, const ModelRef&) = default;
};

struct CompilationCache {
  std::string pvc_name = {};
  std::string mount_path = {};

  static constexpr void fields(auto&& field) {
    field("pvcName", &CompilationCache::pvc_name, kube::kRequired,
          "The PersistentVolumeClaim that keeps compiled kernels.", {.length_min = 1});
    field("mountPath", &CompilationCache::mount_path, kube::kOptional,
          "The directory in which the engine looks for compiled kernels. The default is vLLM's "
          "cache directory.");
  }

  friend bool operator==(const CompilationCache&, const CompilationCache&) = default;
};

// Its presence says that a DynamoGraphDeploymentScalingAdapter sets the replicas.
struct ScalingAdapterSwitch {
  static constexpr void fields(auto&& /*field*/) {}

  friend bool operator==(const ScalingAdapterSwitch&, const ScalingAdapterSwitch&) = default;
};

inline constexpr std::string_view kComponentNamePattern =
    "^[A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?$";
inline constexpr std::string_view kRuntimeVersionPattern =
    "^(0|[1-9][0-9]{0,3})\\.(0|[1-9][0-9]{0,3})\\.(0|[1-9][0-9]{0,3})$";

struct Component {
  std::string name = {};  // "" in a DynamoComponentDeployment that was made without: its own name
  std::string type = {};
  std::string runtime_version_override = {};
  json::value pod_template = {};  // a PodTemplateSpec (pod_template.h); null when absent
  std::optional<std::int32_t> replicas = {};
  bool global_dynamo_namespace = false;
  json::value shared_memory_size = {};  // a Quantity, as text or number; null when absent
  std::optional<ModelRef> model_ref = {};
  std::optional<ScalingAdapterSwitch> scaling_adapter = {};
  std::string frontend_sidecar = {};
  std::optional<CompilationCache> compilation_cache = {};
  std::optional<std::int32_t> min_available = {};
  std::optional<Multinode> multinode = {};
  std::optional<PackConstraint> topology_constraint = {};
  std::optional<ProviderOverride> provider_override = {};
  std::optional<EppConfig> epp_config = {};
  std::optional<ComponentExperimental> experimental = {};
  std::string extra_pod_spec_merge_strategy = {};
  std::vector<ComponentRole> roles = {};
  json::value lpx = {};

  static constexpr kube::SchemaRule kRules[] = {
      {"!has(self.eppConfig) || (has(self.type) && self.type == 'epp')",
       "eppConfig may only be set when type is epp"},
      {"!has(self.minAvailable) || (has(self.replicas) && self.replicas == 0) || self.minAvailable "
       "<= (has(self.replicas) ? self.replicas : 1)",
       "minAvailable must be less than or equal to replicas unless replicas is 0"},
      {"!has(oldSelf.minAvailable) || (has(self.minAvailable) && self.minAvailable == "
       "oldSelf.minAvailable)",
       "minAvailable is immutable after creation"},
  };

  static constexpr void fields(auto&& field);

  friend bool operator==(const Component&, const Component&) = default;
};

constexpr void Component::fields(auto&& field) {
  field("name", &Component::name, kube::kOptional,
        "The component's name in the graph. Its objects are named after the graph, followed by "
        "this name in lower case.",
        {.pattern = kComponentNamePattern, .length_min = 1, .length_max = 63});
  field("type", &Component::type, kube::kOptional,
        "The component's role, which determines its default command, ports and probes.",
        {.more_json = R"({"enum":["frontend","worker","prefill","decode","planner","epp","lpx",
                                  "default","main"]})"});
  field("runtimeVersionOverride", &Component::runtime_version_override, kube::kOptional,
        "The version of Dynamo in the image, when the image's tag does not say it.",
        {.pattern = kRuntimeVersionPattern});
  field(
      "podTemplate", &Component::pod_template, kube::kOptional,
      "The template of the component's pods. The container `main` runs the component, and needs "
      "only the settings that differ from the defaults of its type. Other containers are sidecars.",
      {.holds = "PodTemplateSpec"});
  field("replicas", &Component::replicas, kube::kOptional,
        "The number of replicas. The default is 1.", {.minimum = 0});
  field("globalDynamoNamespace", &Component::global_dynamo_namespace, kube::kOptional,
        "Whether the component joins the discovery namespace `dynamo`, which all graphs share.");
  field("sharedMemorySize", &Component::shared_memory_size, kube::kOptional,
        "The size of /dev/shm. The default is 8Gi, and 0 adds no volume.", {.holds = "Quantity"});
  field("modelRef", &Component::model_ref, kube::kOptional,
        "The base model that this component serves, which links it to DynamoModels.");
  field("scalingAdapter", &Component::scaling_adapter, kube::kOptional,
        "Set it to `{}` to create a DynamoGraphDeploymentScalingAdapter, which then sets the "
        "replicas.");
  field("frontendSidecar", &Component::frontend_sidecar, kube::kOptional,
        "The container of podTemplate that is a frontend beside the component.");
  field("compilationCache", &Component::compilation_cache, kube::kOptional,
        "A volume that caches the kernels that the engine compiles.");
  field("minAvailable", &Component::min_available, kube::kOptional,
        "The minimum number of available replicas. Only Grove uses it.", {.minimum = 1});
  field("multinode", &Component::multinode, kube::kOptional,
        "Makes each replica span several nodes.");
  field("topologyConstraint", &Component::topology_constraint, kube::kOptional,
        "The minimum number of available replicas. Only Grove uses it.");
  field("providerOverride", &Component::provider_override, kube::kOptional,
        "The minimum number of available replicas. Only Grove uses it.");
  field("eppConfig", &Component::epp_config, kube::kOptional,
        "The configuration of a component of the type `epp`, the endpoint picker.");
  field("experimental", &Component::experimental, kube::kOptional, "Experimental features.");
  field("extraPodSpecMergeStrategy", &Component::extra_pod_spec_merge_strategy, kube::kOptional,
        "Only `override` is supported.", {.more_json = kMergeStrategies});
  field("roles", &Component::roles, kube::kOptional, "The pods of a multinode replica.");
  field("lpx", &Component::lpx, kube::kOptional,
        "The configuration of a component of the type `lpx`.", {.more_json = kFreeObject});
}

}  // namespace dynamod::kinds
