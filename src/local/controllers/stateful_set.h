// apps/v1 StatefulSet, and what it does next: pods with names that last, one after the other. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "local/controllers/pod.h"

namespace dynamod::controllers::builtin {

struct PartitionedUpdate {
  std::int32_t partition = 0;

  static constexpr void fields(auto&& field) { field("partition", &PartitionedUpdate::partition); }
};

struct StatefulUpdateStrategy {
  std::string type = {};  // "RollingUpdate" or "OnDelete"
  PartitionedUpdate rolling_update = {};

  static constexpr void fields(auto&& field) {
    field("type", &StatefulUpdateStrategy::type);
    field("rollingUpdate", &StatefulUpdateStrategy::rolling_update);
  }
};

struct StatefulOrdinals {
  std::int32_t start = 0;

  static constexpr void fields(auto&& field) { field("start", &StatefulOrdinals::start); }
};

struct StatefulSetSpec {
  std::int32_t replicas = 1;
  std::int32_t min_ready_seconds = 0;
  std::int32_t revision_history_limit = 10;
  std::string service_name = {};
  std::string pod_management_policy = {};  // "OrderedReady" or "Parallel"
  StatefulUpdateStrategy update_strategy = {};
  StatefulOrdinals ordinals = {};
  std::vector<json::value> volume_claim_templates = {};
  json::value selector = {};
  json::value pod_template = {};

  static constexpr void fields(auto&& field) {
    field("replicas", &StatefulSetSpec::replicas);
    field("minReadySeconds", &StatefulSetSpec::min_ready_seconds);
    field("revisionHistoryLimit", &StatefulSetSpec::revision_history_limit);
    field("serviceName", &StatefulSetSpec::service_name);
    field("podManagementPolicy", &StatefulSetSpec::pod_management_policy);
    field("updateStrategy", &StatefulSetSpec::update_strategy);
    field("ordinals", &StatefulSetSpec::ordinals);
    field("volumeClaimTemplates", &StatefulSetSpec::volume_claim_templates);
    field("selector", &StatefulSetSpec::selector);
    field("template", &StatefulSetSpec::pod_template);
  }
};

struct StatefulSetStatus {
  std::int64_t observed_generation = 0;
  std::int32_t replicas = 0;
  std::int32_t ready_replicas = 0;
  std::int32_t current_replicas = 0;
  std::int32_t updated_replicas = 0;
  std::int32_t available_replicas = 0;
  std::string current_revision = {};
  std::string update_revision = {};
  std::optional<std::int32_t> collision_count = {};

  static constexpr void fields(auto&& field) {
    field("observedGeneration", &StatefulSetStatus::observed_generation);
    field("replicas", &StatefulSetStatus::replicas, kube::kRequired);
    field("readyReplicas", &StatefulSetStatus::ready_replicas);
    field("currentReplicas", &StatefulSetStatus::current_replicas);
    field("updatedReplicas", &StatefulSetStatus::updated_replicas);
    field("availableReplicas", &StatefulSetStatus::available_replicas);
    field("currentRevision", &StatefulSetStatus::current_revision);
    field("updateRevision", &StatefulSetStatus::update_revision);
    field("collisionCount", &StatefulSetStatus::collision_count);
  }

  friend bool operator==(const StatefulSetStatus&, const StatefulSetStatus&) = default;
};

struct StatefulSet {
  static constexpr kube::ResourceType kType{"apps", "v1", "statefulsets", "StatefulSet"};

  kube::ObjectMeta metadata = {};
  StatefulSetSpec spec = {};
  StatefulSetStatus status = {};

  static constexpr void fields(auto&& field) {
    field("metadata", &StatefulSet::metadata);
    field("spec", &StatefulSet::spec);
    field("status", &StatefulSet::status);
  }
};

struct StatefulPlan {
  std::vector<json::value> claims = {};  // to be there before the pods
  std::vector<json::value> create = {};
  Pods remove = {};
  StatefulSetStatus status = {};
  std::optional<Duration> look_again = {};
};

// `revision` is the name of the newest ControllerRevision. Pods below the partition of an update
// that are made anew get the newest template too.
[[nodiscard]] StatefulPlan plan_stateful_set(const StatefulSet& set, const Pods& pods,
                                             const std::string& revision, WallTime now);

}  // namespace dynamod::controllers::builtin
