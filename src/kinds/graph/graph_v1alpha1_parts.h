// The parts of a component that v1beta1 has in another form or not at all.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/document/json.h"
#include "kinds/graph/graph_component_preview.h"
#include "kube/fields.h"

namespace dynamod::kinds::v1alpha1 {

using Texts = std::map<std::string, std::string, std::less<>>;

struct ResourceAmounts {
  std::string cpu = {};
  std::string memory = {};
  std::string gpu = {};
  std::string gpu_type = {};
  Texts custom = {};

  static constexpr void fields(auto&& field) {
    field("cpu", &ResourceAmounts::cpu, kube::kOptional, "A quantity such as `500m`.");
    field("memory", &ResourceAmounts::memory, kube::kOptional, "A quantity such as `32Gi`.");
    field("gpu", &ResourceAmounts::gpu, kube::kOptional, "The number of GPUs.");
    field("gpuType", &ResourceAmounts::gpu_type, kube::kOptional,
          "The resource name of the GPUs. The default is `nvidia.com/gpu`.");
    field("custom", &ResourceAmounts::custom, kube::kOptional, "Any other resource, by its name.");
  }
};

struct Resources {
  std::optional<ResourceAmounts> requests = {};
  std::optional<ResourceAmounts> limits = {};
  json::value claims = {};

  static constexpr void fields(auto&& field) {
    field("requests", &Resources::requests, kube::kOptional,
          "The resources that are reserved for the container.");
    field("limits", &Resources::limits, kube::kOptional,
          "The most resources that the container may use.");
    field("claims", &Resources::claims, kube::kOptional,
          "The container's claims for dynamic resource allocation.", {.holds = "[]ResourceClaim"});
  }
};

struct VolumeMount {
  std::string name = {};
  std::string mount_point = {};
  bool use_as_compilation_cache = false;

  static constexpr void fields(auto&& field) {
    field("name", &VolumeMount::name, kube::kRequired, "The name of the PersistentVolumeClaim.");
    field("mountPoint", &VolumeMount::mount_point, kube::kOptional,
          "The path at which the volume is mounted in the container.");
    field("useAsCompilationCache", &VolumeMount::use_as_compilation_cache, kube::kOptional,
          "Whether the volume caches the kernels that the engine compiles.");
  }
};

struct SharedMemory {
  std::optional<bool> disabled = {};
  json::value size = {};

  static constexpr kube::SchemaRule kRules[] = {
      {"(has(self.disabled) && self.disabled) || (has(self.size) && "
       "quantity(self.size).isGreaterThan(quantity('0')))",
       "size is required when disabled is false"}};

  static constexpr void fields(auto&& field) {
    field("disabled", &SharedMemory::disabled, kube::kOptional,
          "If true, no volume is mounted at /dev/shm.");
    field("size", &SharedMemory::size, kube::kOptional, "The size of the volume.",
          {.holds = "Quantity"});
  }
};

struct ExtraPodMetadata {
  Texts annotations = {};
  Texts labels = {};

  static constexpr void fields(auto&& field) {
    field("annotations", &ExtraPodMetadata::annotations, kube::kOptional,
          "Entries to add to the metadata of the pods.");
    field("labels", &ExtraPodMetadata::labels, kube::kOptional,
          "Entries to add to the metadata of the pods.");
  }
};

struct IngressTls {
  std::string secret_name = {};

  static constexpr void fields(auto&& field) {
    field("secretName", &IngressTls::secret_name, kube::kOptional,
          "The Secret that holds the TLS certificate and key.");
  }
};

struct Ingress {
  bool enabled = false;
  std::string host = {};
  bool use_virtual_service = false;
  std::string virtual_service_gateway = {};
  std::string host_prefix = {};
  Texts annotations = {};
  Texts labels = {};
  std::optional<IngressTls> tls = {};
  std::string host_suffix = {};
  std::string ingress_controller_class_name = {};

  static constexpr void fields(auto&& field) {
    field("enabled", &Ingress::enabled, kube::kOptional, "Whether this feature is enabled.");
    field("host", &Ingress::host, kube::kOptional, "The host name, without its prefix and suffix.");
    field("useVirtualService", &Ingress::use_virtual_service, kube::kOptional,
          "This field applies only to Istio.");
    field("virtualServiceGateway", &Ingress::virtual_service_gateway, kube::kOptional,
          "This field applies only to Istio.");
    field("hostPrefix", &Ingress::host_prefix, kube::kOptional,
          "The text that is put before the host name.");
    field("annotations", &Ingress::annotations, kube::kOptional,
          "Entries to add to the metadata of the Ingress.");
    field("labels", &Ingress::labels, kube::kOptional,
          "Entries to add to the metadata of the Ingress.");
    field("tls", &Ingress::tls, kube::kOptional, "The TLS settings of the Ingress.");
    field("hostSuffix", &Ingress::host_suffix, kube::kOptional,
          "The domain that is appended to the host name.");
    field("ingressControllerClassName", &Ingress::ingress_controller_class_name, kube::kOptional,
          "The name of the IngressClass. Without it, no Ingress is created.");
  }
};

struct Switch {
  bool enabled = false;

  static constexpr void fields(auto&& field) {
    field("enabled", &Switch::enabled, kube::kOptional, "Whether this feature is enabled.");
  }
};

// Dynamo spells the modes in lower case here; earlier versions of dynamod stored the others.
inline constexpr std::string_view kPreviewModes =
    R"({"enum":["intraPod","interPod","IntraPod","InterPod"]})";

struct GpuMemoryService {
  bool enabled = false;
  std::string mode = {};
  std::string device_class_name = {};
  std::vector<std::string> extra_client_containers = {};
  json::value extra_client_pods = {};

  static constexpr void fields(auto&& field) {
    field("enabled", &GpuMemoryService::enabled, kube::kOptional, "Only `false` is supported.");
    field("mode", &GpuMemoryService::mode, kube::kOptional,
          "This field has the same meaning as in v1beta1.",
          {.default_json = R"("intraPod")", .more_json = kPreviewModes});
    field("deviceClassName", &GpuMemoryService::device_class_name, kube::kOptional,
          "This field has the same meaning as in v1beta1.",
          {.default_json = R"("gpu.nvidia.com")"});
    field("extraClientContainers", &GpuMemoryService::extra_client_containers, kube::kOptional,
          "This field has the same meaning as in v1beta1.", {.more_json = kStringSet});
    field("extraClientPods", &GpuMemoryService::extra_client_pods, kube::kOptional, "Reserved.",
          {.more_json = kClientPods});
  }
};

struct Failover {
  bool enabled = false;
  std::string mode = {};
  std::int32_t num_shadows = 1;

  static constexpr void fields(auto&& field) {
    field("enabled", &Failover::enabled, kube::kOptional, "Only `false` is supported.");
    field("mode", &Failover::mode, kube::kOptional,
          "This field has the same meaning as in v1beta1.",
          {.default_json = R"("intraPod")", .more_json = kPreviewModes});
    field("numShadows", &Failover::num_shadows, kube::kOptional,
          "This field has the same meaning as in v1beta1.", {.default_json = "1", .minimum = 1});
  }
};

struct Autoscaling {
  bool enabled = false;
  std::int32_t min_replicas = 0;
  std::int32_t max_replicas = 0;
  json::value behavior = {};
  json::value metrics = {};

  static constexpr void fields(auto&& field) {
    field("enabled", &Autoscaling::enabled, kube::kOptional, "Ignored.");
    field("minReplicas", &Autoscaling::min_replicas, kube::kOptional, "Ignored.");
    field("maxReplicas", &Autoscaling::max_replicas, kube::kOptional, "Ignored.");
    field("behavior", &Autoscaling::behavior, kube::kOptional, "Ignored.",
          {.holds = "HorizontalPodAutoscalerBehavior"});
    field("metrics", &Autoscaling::metrics, kube::kOptional, "Ignored.", {.holds = "[]MetricSpec"});
  }
};

struct FrontendSidecar {
  std::string image = {};
  std::vector<std::string> args = {};
  json::value envs = {};
  std::string env_from_secret = {};

  static constexpr void fields(auto&& field) {
    field("image", &FrontendSidecar::image, kube::kOptional, "The sidecar's image.");
    field("args", &FrontendSidecar::args, kube::kOptional, "The sidecar's arguments.");
    field("envs", &FrontendSidecar::envs, kube::kOptional, "Environment variables for the sidecar.",
          {.holds = "[]EnvVar"});
    field("envFromSecret", &FrontendSidecar::env_from_secret, kube::kOptional,
          "A Secret whose keys become environment variables of the sidecar.");
  }
};

struct Pvc {
  std::optional<bool> create = {};
  std::string name = {};
  std::string storage_class = {};
  json::value size = {};
  std::string volume_access_mode = {};

  static constexpr kube::SchemaRule kRules[] = {
      {"!has(self.create) || self.create == false || (has(self.size) && has(self.storageClass) && "
       "has(self.volumeAccessMode))",
       "When create is true, size, storageClass, and volumeAccessMode are required."}};

  static constexpr void fields(auto&& field) {
    field("create", &Pvc::create, kube::kOptional,
          "Whether the claim is created if it does not exist.");
    field("name", &Pvc::name, kube::kRequired, "The name of the claim.");
    field("storageClass", &Pvc::storage_class, kube::kOptional, "The StorageClass of the claim.");
    field("size", &Pvc::size, kube::kOptional, "The requested size of the claim.",
          {.holds = "Quantity"});
    field("volumeAccessMode", &Pvc::volume_access_mode, kube::kOptional,
          "The claim's access mode, such as `ReadWriteOnce`.");
  }
};

}  // namespace dynamod::kinds::v1alpha1
