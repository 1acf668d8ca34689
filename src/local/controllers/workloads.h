// apps/v1 Deployment and ReplicaSet, as their controllers read them. A template is kept as it is:
// it is compared and copied, never understood.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/document/json.h"
#include "kube/condition.h"
#include "kube/metadata.h"

namespace dynamod::controllers::builtin {

// The label by which the ReplicaSets of one Deployment, and their pods, differ.
inline constexpr const char* kTemplateHashLabel = "pod-template-hash";

// A condition of a workload: without observedGeneration, and lastUpdateTime only in Deployments.
struct WorkloadCondition {
  std::string type = {};
  kube::ConditionStatus status = kube::ConditionStatus::kUnknown;
  std::optional<WallTime> last_update_time = {};
  std::optional<WallTime> last_transition_time = {};
  std::string reason = {};
  std::string message = {};

  static constexpr void fields(auto&& field) {
    field("type", &WorkloadCondition::type, kube::kRequired);
    field("status", &WorkloadCondition::status, kube::kRequired);
    field("lastUpdateTime", &WorkloadCondition::last_update_time);
    field("lastTransitionTime", &WorkloadCondition::last_transition_time);
    field("reason", &WorkloadCondition::reason);
    field("message", &WorkloadCondition::message);
  }

  friend bool operator==(const WorkloadCondition&, const WorkloadCondition&) = default;
};

using WorkloadConditions = std::vector<WorkloadCondition>;

// Null when there is none of that type.
[[nodiscard]] const WorkloadCondition* find_condition(const WorkloadConditions& conditions,
                                                      std::string_view type);
// As Kubernetes' controllers do: the same status and reason again change nothing; the transition
// time stays while the status does.
void set_condition(WorkloadConditions& conditions, WorkloadCondition wanted);
void remove_condition(WorkloadConditions& conditions, std::string_view type);

struct ReplicaSetSpec {
  std::int32_t replicas = 1;
  std::int32_t min_ready_seconds = 0;
  json::value selector = {};
  json::value pod_template = {};

  static constexpr void fields(auto&& field) {
    field("replicas", &ReplicaSetSpec::replicas);
    field("minReadySeconds", &ReplicaSetSpec::min_ready_seconds);
    field("selector", &ReplicaSetSpec::selector);
    field("template", &ReplicaSetSpec::pod_template);
  }
};

struct ReplicaSetStatus {
  std::int32_t replicas = 0;
  std::int32_t fully_labeled_replicas = 0;
  std::int32_t ready_replicas = 0;
  std::int32_t available_replicas = 0;
  std::optional<std::int32_t> terminating_replicas = {};
  std::int64_t observed_generation = 0;
  WorkloadConditions conditions = {};

  static constexpr void fields(auto&& field) {
    field("replicas", &ReplicaSetStatus::replicas, kube::kRequired);
    field("fullyLabeledReplicas", &ReplicaSetStatus::fully_labeled_replicas);
    field("readyReplicas", &ReplicaSetStatus::ready_replicas);
    field("availableReplicas", &ReplicaSetStatus::available_replicas);
    field("terminatingReplicas", &ReplicaSetStatus::terminating_replicas);
    field("observedGeneration", &ReplicaSetStatus::observed_generation);
    field("conditions", &ReplicaSetStatus::conditions);
  }

  friend bool operator==(const ReplicaSetStatus&, const ReplicaSetStatus&) = default;
};

struct ReplicaSet {
  static constexpr kube::ResourceType kType{"apps", "v1", "replicasets", "ReplicaSet"};

  kube::ObjectMeta metadata = {};
  ReplicaSetSpec spec = {};
  ReplicaSetStatus status = {};

  static constexpr void fields(auto&& field) {
    field("metadata", &ReplicaSet::metadata);
    field("spec", &ReplicaSet::spec);
    field("status", &ReplicaSet::status);
  }
};

struct RollingUpdate {
  json::value max_unavailable = {};  // a number or "25%"
  json::value max_surge = {};

  static constexpr void fields(auto&& field) {
    field("maxUnavailable", &RollingUpdate::max_unavailable);
    field("maxSurge", &RollingUpdate::max_surge);
  }
};

struct DeploymentStrategy {
  std::string type = {};  // "RollingUpdate" or "Recreate"
  RollingUpdate rolling_update = {};

  static constexpr void fields(auto&& field) {
    field("type", &DeploymentStrategy::type);
    field("rollingUpdate", &DeploymentStrategy::rolling_update);
  }
};

struct DeploymentSpec {
  std::int32_t replicas = 1;
  std::int32_t min_ready_seconds = 0;
  std::int32_t revision_history_limit = 10;
  std::int32_t progress_deadline_seconds = 600;
  bool paused = false;
  DeploymentStrategy strategy = {};
  json::value selector = {};
  json::value pod_template = {};

  static constexpr void fields(auto&& field) {
    field("replicas", &DeploymentSpec::replicas);
    field("minReadySeconds", &DeploymentSpec::min_ready_seconds);
    field("revisionHistoryLimit", &DeploymentSpec::revision_history_limit);
    field("progressDeadlineSeconds", &DeploymentSpec::progress_deadline_seconds);
    field("paused", &DeploymentSpec::paused);
    field("strategy", &DeploymentSpec::strategy);
    field("selector", &DeploymentSpec::selector);
    field("template", &DeploymentSpec::pod_template);
  }
};

struct DeploymentStatus {
  std::int64_t observed_generation = 0;
  std::int32_t replicas = 0;
  std::int32_t updated_replicas = 0;
  std::int32_t ready_replicas = 0;
  std::int32_t available_replicas = 0;
  std::int32_t unavailable_replicas = 0;
  std::optional<std::int32_t> terminating_replicas = {};
  std::optional<std::int32_t> collision_count = {};
  WorkloadConditions conditions = {};

  static constexpr void fields(auto&& field) {
    field("observedGeneration", &DeploymentStatus::observed_generation);
    field("replicas", &DeploymentStatus::replicas);
    field("updatedReplicas", &DeploymentStatus::updated_replicas);
    field("readyReplicas", &DeploymentStatus::ready_replicas);
    field("availableReplicas", &DeploymentStatus::available_replicas);
    field("unavailableReplicas", &DeploymentStatus::unavailable_replicas);
    field("terminatingReplicas", &DeploymentStatus::terminating_replicas);
    field("collisionCount", &DeploymentStatus::collision_count);
    field("conditions", &DeploymentStatus::conditions);
  }

  friend bool operator==(const DeploymentStatus&, const DeploymentStatus&) = default;
};

struct Deployment {
  static constexpr kube::ResourceType kType{"apps", "v1", "deployments", "Deployment"};

  kube::ObjectMeta metadata = {};
  DeploymentSpec spec = {};
  DeploymentStatus status = {};

  static constexpr void fields(auto&& field) {
    field("metadata", &Deployment::metadata);
    field("spec", &Deployment::spec);
    field("status", &Deployment::status);
  }
};

}  // namespace dynamod::controllers::builtin
