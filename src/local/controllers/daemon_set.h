// apps/v1 DaemonSet, and what it does next: one pod on each node that it may run on. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "local/controllers/placement.h"

namespace dynamod::controllers::builtin {

struct DaemonUpdate {
  json::value max_unavailable = {};

  static constexpr void fields(auto&& field) {
    field("maxUnavailable", &DaemonUpdate::max_unavailable);
  }
};

struct DaemonUpdateStrategy {
  std::string type = {};  // "RollingUpdate" or "OnDelete"
  DaemonUpdate rolling_update = {};

  static constexpr void fields(auto&& field) {
    field("type", &DaemonUpdateStrategy::type);
    field("rollingUpdate", &DaemonUpdateStrategy::rolling_update);
  }
};

struct DaemonSetSpec {
  std::int32_t min_ready_seconds = 0;
  std::int32_t revision_history_limit = 10;
  DaemonUpdateStrategy update_strategy = {};
  json::value selector = {};
  json::value pod_template = {};

  static constexpr void fields(auto&& field) {
    field("minReadySeconds", &DaemonSetSpec::min_ready_seconds);
    field("revisionHistoryLimit", &DaemonSetSpec::revision_history_limit);
    field("updateStrategy", &DaemonSetSpec::update_strategy);
    field("selector", &DaemonSetSpec::selector);
    field("template", &DaemonSetSpec::pod_template);
  }
};

struct DaemonSetStatus {
  std::int32_t current_number_scheduled = 0;
  std::int32_t number_misscheduled = 0;
  std::int32_t desired_number_scheduled = 0;
  std::int32_t number_ready = 0;
  std::int64_t observed_generation = 0;
  std::int32_t updated_number_scheduled = 0;
  std::int32_t number_available = 0;
  std::int32_t number_unavailable = 0;

  static constexpr void fields(auto&& field) {
    field("currentNumberScheduled", &DaemonSetStatus::current_number_scheduled, kube::kRequired);
    field("numberMisscheduled", &DaemonSetStatus::number_misscheduled, kube::kRequired);
    field("desiredNumberScheduled", &DaemonSetStatus::desired_number_scheduled, kube::kRequired);
    field("numberReady", &DaemonSetStatus::number_ready, kube::kRequired);
    field("observedGeneration", &DaemonSetStatus::observed_generation);
    field("updatedNumberScheduled", &DaemonSetStatus::updated_number_scheduled);
    field("numberAvailable", &DaemonSetStatus::number_available);
    field("numberUnavailable", &DaemonSetStatus::number_unavailable);
  }

  friend bool operator==(const DaemonSetStatus&, const DaemonSetStatus&) = default;
};

struct DaemonSet {
  static constexpr kube::ResourceType kType{"apps", "v1", "daemonsets", "DaemonSet"};

  kube::ObjectMeta metadata = {};
  DaemonSetSpec spec = {};
  DaemonSetStatus status = {};

  static constexpr void fields(auto&& field) {
    field("metadata", &DaemonSet::metadata);
    field("spec", &DaemonSet::spec);
    field("status", &DaemonSet::status);
  }
};

struct DaemonPlan {
  std::vector<json::value> create = {};
  Pods remove = {};
  DaemonSetStatus status = {};
  std::optional<Duration> look_again = {};
};

// `revision` is the name of the newest ControllerRevision.
[[nodiscard]] DaemonPlan plan_daemon_set(const DaemonSet& set, const Pods& pods,
                                         const std::vector<NodePtr>& nodes,
                                         const std::string& revision, WallTime now);

}  // namespace dynamod::controllers::builtin
