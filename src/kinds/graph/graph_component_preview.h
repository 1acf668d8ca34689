// The previews of one component: kept, and refused when they are used (see graph_preview.h).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kinds/graph/graph_preview.h"

namespace dynamod::kinds {

struct ConfigMapKey {
  std::string name = {};
  std::string key = {};
  std::optional<bool> optional = {};

  static constexpr void fields(auto&& field) {
    field("name", &ConfigMapKey::name, kube::kOptional, "The name of the ConfigMap.",
          {.default_json = R"("")"});
    field("key", &ConfigMapKey::key, kube::kRequired, "The key in the ConfigMap.");
    field("optional", &ConfigMapKey::optional, kube::kOptional,
          "Whether the ConfigMap or its key may be missing.");
  }

  friend bool operator==(const ConfigMapKey&, const ConfigMapKey&) = default;
};

// An endpoint picker of the Gateway API.
struct EppConfig {
  std::optional<ConfigMapKey> config_map_ref = {};
  json::value config = {};

  static constexpr kube::SchemaRule kRules[] = {
      {"has(self.configMapRef) != has(self.config)",
       "exactly one of configMapRef or config must be specified"},
  };

  static constexpr void fields(auto&& field) {
    field("configMapRef", &EppConfig::config_map_ref, kube::kOptional,
          "The ConfigMap key that holds the configuration.");
    field("config", &EppConfig::config, kube::kOptional, "The configuration, given inline.",
          {.more_json = R"({"type":"object","required":["plugins","schedulingProfiles"],
             "properties":{
               "plugins":{"description":"The plugins that the endpoint picker loads.",
                 "x-kubernetes-preserve-unknown-fields":true},
               "schedulingProfiles":{"description":"The sets of plugins that choose an endpoint.",
                 "x-kubernetes-preserve-unknown-fields":true}}})"});
  }

  friend bool operator==(const EppConfig&, const EppConfig&) = default;
};

inline constexpr std::string_view kGpuMemoryModes = R"({"enum":["IntraPod","InterPod"]})";
inline constexpr std::string_view kClientPods =
    R"({"type":"array","x-kubernetes-preserve-unknown-fields":null,
      "x-kubernetes-list-type":"map","x-kubernetes-list-map-keys":["name"],
      "items":{"type":"object","required":["name"],"properties":{"name":{"type":"string"}},
               "x-kubernetes-preserve-unknown-fields":true}})";

struct GpuMemoryService {
  std::string mode = {};
  std::string device_class_name = {};
  std::vector<std::string> extra_client_containers = {};
  json::value extra_client_pods = {};

  static constexpr kube::SchemaRule kRules[] = {
      {"!has(self.extraClientContainers) || size(self.extraClientContainers) == 0 || self.mode == "
       "'IntraPod'",
       "extraClientContainers is only supported with mode=IntraPod"},
      {"!has(self.extraClientPods) || size(self.extraClientPods) == 0 || self.mode == 'InterPod'",
       "extraClientPods is only supported with mode=InterPod"},
      {"!has(self.extraClientPods) || size(self.extraClientPods) == 0",
       "extraClientPods is reserved for inter-pod GMS and is not implemented yet"},
  };

  static constexpr void fields(auto&& field) {
    field("mode", &GpuMemoryService::mode, kube::kOptional,
          "Whether GPU memory is shared within a pod or between pods.",
          {.default_json = R"("IntraPod")", .more_json = kGpuMemoryModes});
    field("deviceClassName", &GpuMemoryService::device_class_name, kube::kOptional,
          "The DeviceClass of the GPUs.", {.default_json = R"("gpu.nvidia.com")"});
    field("extraClientContainers", &GpuMemoryService::extra_client_containers, kube::kOptional,
          "Additional containers that use the GPU memory service.",
          {.more_json = R"({"x-kubernetes-list-type":"set","items":{"maxLength":63,
                            "pattern":"^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"}})"});
    field("extraClientPods", &GpuMemoryService::extra_client_pods, kube::kOptional, "Reserved.",
          {.more_json = kClientPods});
  }

  friend bool operator==(const GpuMemoryService&, const GpuMemoryService&) = default;
};

struct Failover {
  std::string mode = {};
  std::int32_t num_shadows = 1;

  static constexpr void fields(auto&& field) {
    field("mode", &Failover::mode, kube::kOptional,
          "Whether standby engines run in the same pod or in other pods.",
          {.default_json = R"("IntraPod")", .more_json = kGpuMemoryModes});
    field("numShadows", &Failover::num_shadows, kube::kOptional, "The number of standby engines.",
          {.default_json = "1", .minimum = 1, .more_json = R"({"maximum":1})"});
  }

  friend bool operator==(const Failover&, const Failover&) = default;
};

struct CheckpointJob {
  std::vector<std::string> gms_client_containers = {};
  json::value pod_template = {};

  static constexpr void fields(auto&& field) {
    field("gmsClientContainers", &CheckpointJob::gms_client_containers, kube::kOptional,
          "Containers that use the GPU memory service.", {.more_json = kStringSet});
    field("podTemplate", &CheckpointJob::pod_template, kube::kOptional,
          "The pod template of the job that creates the checkpoint.", {.more_json = kFreeObject});
  }

  friend bool operator==(const CheckpointJob&, const CheckpointJob&) = default;
};

struct Checkpoint {
  bool enabled = false;
  std::string mode = {};
  std::string startup_policy = {};
  std::string deletion_policy = {};
  std::string checkpoint_ref = {};
  json::value identity = {};
  std::string target_container_name = {};
  std::optional<CheckpointJob> job = {};

  static constexpr kube::SchemaRule kRules[] = {
      {"!has(self.job) || !has(self.checkpointRef) || size(self.checkpointRef) == 0",
       "checkpoint.job cannot be set when checkpointRef is specified"},
  };

  static constexpr void fields(auto&& field) {
    field("enabled", &Checkpoint::enabled, kube::kRequired,
          "Whether pods start from a checkpoint.");
    field("mode", &Checkpoint::mode, kube::kOptional,
          "Whether the checkpoint is created automatically or by the user.",
          {.more_json = R"({"enum":["Auto","Manual"]})"});
    field("startupPolicy", &Checkpoint::startup_policy, kube::kOptional,
          "Whether pods wait for the checkpoint before they start.",
          {.default_json = R"("Immediate")",
           .more_json = R"({"enum":["Immediate","WaitForCheckpoint"]})"});
    field("deletionPolicy", &Checkpoint::deletion_policy, kube::kOptional,
          "Whether the checkpoint is deleted with the graph.",
          {.default_json = R"("Delete")", .more_json = R"({"enum":["Delete","Retain"]})"});
    field("checkpointRef", &Checkpoint::checkpoint_ref, kube::kOptional,
          "The name of an existing checkpoint.");
    field("identity", &Checkpoint::identity, kube::kOptional,
          "The model and the settings that identify the checkpoint.", {.more_json = kFreeObject});
    field("targetContainerName", &Checkpoint::target_container_name, kube::kOptional,
          "The container whose state the checkpoint saves.", {.default_json = R"("main")"});
    field("job", &Checkpoint::job, kube::kOptional, "The job that creates the checkpoint.");
  }

  friend bool operator==(const Checkpoint&, const Checkpoint&) = default;
};

struct GroveOptions {
  std::optional<bool> force_scaling_group = {};

  static constexpr void fields(auto&& field) {
    field("forceScalingGroup", &GroveOptions::force_scaling_group, kube::kOptional,
          "The minimum number of available replicas. Only Grove uses it.");
  }

  friend bool operator==(const GroveOptions&, const GroveOptions&) = default;
};

struct ComponentExperimental {
  std::optional<GpuMemoryService> gpu_memory_service = {};
  std::optional<Failover> failover = {};
  std::optional<Checkpoint> checkpoint = {};
  std::optional<GroveOptions> grove = {};

  static constexpr void fields(auto&& field) {
    field("gpuMemoryService", &ComponentExperimental::gpu_memory_service, kube::kOptional,
          "GPU memory that outlives its process.");
    field("failover", &ComponentExperimental::failover, kube::kOptional,
          "Standby engines that take over after a failure.");
    field("checkpoint", &ComponentExperimental::checkpoint, kube::kOptional,
          "Starts pods from a saved process state.");
    field("grove", &ComponentExperimental::grove, kube::kOptional,
          "The minimum number of available replicas. Only Grove uses it.");
  }

  friend bool operator==(const ComponentExperimental&, const ComponentExperimental&) = default;
};

}  // namespace dynamod::kinds
