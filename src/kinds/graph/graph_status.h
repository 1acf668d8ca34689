// What is observed of a graph and of its components.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/document/json.h"
#include "kube/condition.h"
#include "kube/fields.h"

namespace dynamod::kinds {

enum class ComponentKind : std::uint8_t {
  kDeployment,
  kPodClique,
  kPodCliqueScalingGroup,
  kLeaderWorkerSet
};

inline constexpr kube::EnumName<ComponentKind> kComponentKindNames[] = {
    {ComponentKind::kPodClique, "PodClique"},
    {ComponentKind::kPodCliqueScalingGroup, "PodCliqueScalingGroup"},
    {ComponentKind::kDeployment, "Deployment"},
    {ComponentKind::kLeaderWorkerSet, "LeaderWorkerSet"}};

constexpr std::span<const kube::EnumName<ComponentKind>> enum_names(ComponentKind /*type*/) {
  return kComponentKindNames;
}

// The pods of one component.
struct ReplicaStatus {
  ComponentKind component_kind = ComponentKind::kDeployment;
  std::vector<std::string> component_names = {};
  std::string runtime_namespace = {};
  std::int32_t replicas = 0;
  std::int32_t updated_replicas = 0;
  std::optional<std::int32_t> ready_replicas = {};
  std::optional<std::int32_t> available_replicas = {};
  std::optional<std::int32_t> scheduled_replicas = {};
  std::optional<std::int64_t> gpus_per_engine = {};
  std::optional<std::int64_t> gpus_per_replica = {};
  std::optional<bool> ready = {};

  static constexpr void fields(auto&& field) {
    field("componentKind", &ReplicaStatus::component_kind, kube::kRequired,
          "The kind of workload that runs the pods, such as Deployment.");
    field("componentNames", &ReplicaStatus::component_names, kube::kOptional,
          "The names of those workloads. There can be several during a rollout.");
    field("runtimeNamespace", &ReplicaStatus::runtime_namespace, kube::kOptional,
          "The namespace of Dynamo's discovery that the pods join.");
    field("replicas", &ReplicaStatus::replicas, kube::kRequired, "The current number of replicas.",
          {.minimum = 0});
    field("updatedReplicas", &ReplicaStatus::updated_replicas, kube::kRequired,
          "The number of replicas that have the newest template.", {.minimum = 0});
    field("readyReplicas", &ReplicaStatus::ready_replicas, kube::kOptional,
          "The number of ready replicas.", {.minimum = 0});
    field("availableReplicas", &ReplicaStatus::available_replicas, kube::kOptional,
          "The number of replicas that have been ready for long enough to be available.",
          {.minimum = 0});
    field("scheduledReplicas", &ReplicaStatus::scheduled_replicas, kube::kOptional,
          "The number of replicas that are scheduled to a node.", {.minimum = 0});
    field("gpusPerEngine", &ReplicaStatus::gpus_per_engine, kube::kOptional,
          "Only Dynamo's operator writes this field.", {.minimum = 0});
    field("gpusPerReplica", &ReplicaStatus::gpus_per_replica, kube::kOptional,
          "Only Dynamo's operator writes this field.", {.minimum = 0});
    field("ready", &ReplicaStatus::ready, kube::kOptional,
          "Only Dynamo's operator writes this field.");
  }

  friend bool operator==(const ReplicaStatus&, const ReplicaStatus&) = default;
};

inline constexpr std::string_view kConditionList =
    R"({"x-kubernetes-list-type":"map","x-kubernetes-list-map-keys":["type"]})";

enum class GraphState : std::uint8_t { kInitializing, kPending, kSuccessful, kFailed };

inline constexpr kube::EnumName<GraphState> kGraphStateNames[] = {
    {GraphState::kInitializing, "initializing"},
    {GraphState::kPending, "pending"},
    {GraphState::kSuccessful, "successful"},
    {GraphState::kFailed, "failed"}};

constexpr std::span<const kube::EnumName<GraphState>> enum_names(GraphState /*type*/) {
  return kGraphStateNames;
}

struct RestartStatus {
  std::string observed_id = {};
  std::string phase = {};  // Pending, Restarting, Completed, Failed, Superseded
  std::vector<std::string> in_progress = {};

  static constexpr void fields(auto&& field) {
    field("observedID", &RestartStatus::observed_id, kube::kOptional,
          "The spec.restart.id that this status describes.");
    field("phase", &RestartStatus::phase, kube::kOptional,
          "Pending, Restarting, Completed, Failed or Superseded.");
    field("inProgress", &RestartStatus::in_progress, kube::kOptional,
          "Components whose pods are being replaced.");
  }

  friend bool operator==(const RestartStatus&, const RestartStatus&) = default;
};

struct RollingUpdateStatus {
  std::string phase = {};  // Pending, InProgress, Completed, Failed, or ""
  std::optional<WallTime> start_time = {};
  std::optional<WallTime> end_time = {};
  std::vector<std::string> updated_components = {};
  std::string progress = {};

  static constexpr void fields(auto&& field) {
    field("phase", &RollingUpdateStatus::phase, kube::kOptional, "The phase of the update.",
          {.more_json = R"({"enum":["Pending","InProgress","Completed","Failed",""]})"});
    field("startTime", &RollingUpdateStatus::start_time, kube::kOptional,
          "The time at which the update began.");
    field("endTime", &RollingUpdateStatus::end_time, kube::kOptional,
          "The time at which the update ended.");
    field("updatedComponents", &RollingUpdateStatus::updated_components, kube::kOptional,
          "Components whose pods are all new.");
    field("progress", &RollingUpdateStatus::progress, kube::kOptional,
          "How many of the wanted workers are new and ready, such as 2/6. It is absent once the "
          "update has ended.");
  }

  friend bool operator==(const RollingUpdateStatus&, const RollingUpdateStatus&) = default;
};

// A graph has these two conditions only while they are true.
inline constexpr std::string_view kUpdatePausedCondition = "UpdatePaused";
inline constexpr std::string_view kBaseWeightsChangedCondition = "BaseWeightsChanged";

struct GraphDeploymentStatus {
  std::int64_t observed_generation = 0;
  GraphState state = GraphState::kInitializing;
  std::vector<kube::Condition> conditions = {};
  std::map<std::string, ReplicaStatus> components = {};  // by the component's name
  std::optional<RestartStatus> restart = {};
  std::optional<RollingUpdateStatus> rolling_update = {};
  std::vector<std::string> paused_by = {};
  json::value checkpoints = {};  // of Dynamo's operator; never written
  json::value placement = {};    // the same
  json::value lpx = {};          // the same

  static constexpr void fields(auto&& field);

  friend bool operator==(const GraphDeploymentStatus&, const GraphDeploymentStatus&) = default;
};

constexpr void GraphDeploymentStatus::fields(auto&& field) {
  field("observedGeneration", &GraphDeploymentStatus::observed_generation, kube::kOptional,
        "The metadata.generation this status is about.");
  field("state", &GraphDeploymentStatus::state, kube::kRequired,
        "`successful` when all pods of this generation serve.",
        {.default_json = R"("initializing")"});
  field("conditions", &GraphDeploymentStatus::conditions, kube::kOptional,
        "The Ready condition, and other conditions that explain it.",
        {.more_json = kConditionList});
  field("components", &GraphDeploymentStatus::components, kube::kOptional,
        "The status of each component's replicas, by component name.");
  field("restart", &GraphDeploymentStatus::restart, kube::kOptional,
        "The progress of the restart that spec.restart has requested.");
  field("rollingUpdate", &GraphDeploymentStatus::rolling_update, kube::kOptional,
        "The progress of the latest update of the workers.");
  field("pausedBy", &GraphDeploymentStatus::paused_by, kube::kOptional,
        "The names of up to 100 DynamoModels that the new workers cannot serve, while the "
        "condition UpdatePaused is true.");
  field("checkpoints", &GraphDeploymentStatus::checkpoints, kube::kOptional,
        "Only Dynamo's operator writes this field.",
        {.more_json = R"({"type":"object","x-kubernetes-preserve-unknown-fields":null,
           "additionalProperties":{"type":"object","properties":{
             "checkpointName":{"type":"string"},"checkpointID":{"type":"string"},
             "identityHash":{"type":"string"},"ready":{"type":"boolean"}}}})"});
  field("placement", &GraphDeploymentStatus::placement, kube::kOptional,
        "Only Dynamo's operator writes this field.",
        {.more_json = R"({"type":"object","x-kubernetes-preserve-unknown-fields":null,
           "properties":{"score":{"type":"number","minimum":0,"maximum":1},
             "state":{"type":"string","enum":["Reported","Partial","Unsupported","Unknown"]}}})"});
  field("lpx", &GraphDeploymentStatus::lpx, kube::kOptional,
        "Only Dynamo's operator writes this field.", {.more_json = R"({"type":"object"})"});
}

}  // namespace dynamod::kinds
