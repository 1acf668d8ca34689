// policy/v1 PodDisruptionBudget, and what it allows now. Pure. The API server asks it before it
// evicts a pod.
#pragma once

#include <cstdint>
#include <vector>

#include "kube/condition.h"
#include "local/controllers/pod.h"

namespace dynamod::controllers::builtin {

struct DisruptionBudgetSpec {
  json::value min_available = {};  // a number or "50%"
  json::value max_unavailable = {};
  json::value selector = {};

  static constexpr void fields(auto&& field) {
    field("minAvailable", &DisruptionBudgetSpec::min_available);
    field("maxUnavailable", &DisruptionBudgetSpec::max_unavailable);
    field("selector", &DisruptionBudgetSpec::selector);
  }
};

struct DisruptionBudgetStatus {
  std::int64_t observed_generation = 0;
  std::int32_t disruptions_allowed = 0;
  std::int32_t current_healthy = 0;
  std::int32_t desired_healthy = 0;
  std::int32_t expected_pods = 0;
  std::vector<kube::Condition> conditions = {};

  static constexpr void fields(auto&& field) {
    field("observedGeneration", &DisruptionBudgetStatus::observed_generation);
    field("disruptionsAllowed", &DisruptionBudgetStatus::disruptions_allowed, kube::kRequired);
    field("currentHealthy", &DisruptionBudgetStatus::current_healthy, kube::kRequired);
    field("desiredHealthy", &DisruptionBudgetStatus::desired_healthy, kube::kRequired);
    field("expectedPods", &DisruptionBudgetStatus::expected_pods, kube::kRequired);
    field("conditions", &DisruptionBudgetStatus::conditions);
  }

  friend bool operator==(const DisruptionBudgetStatus&, const DisruptionBudgetStatus&) = default;
};

struct DisruptionBudget {
  static constexpr kube::ResourceType kType{"policy", "v1", "poddisruptionbudgets",
                                            "PodDisruptionBudget"};

  kube::ObjectMeta metadata = {};
  DisruptionBudgetSpec spec = {};
  DisruptionBudgetStatus status = {};

  static constexpr void fields(auto&& field) {
    field("metadata", &DisruptionBudget::metadata);
    field("spec", &DisruptionBudget::spec);
    field("status", &DisruptionBudget::status);
  }
};

// `pods` are those it selects; `expected` is how many their workloads want.
[[nodiscard]] DisruptionBudgetStatus judge_budget(const DisruptionBudget& budget, const Pods& pods,
                                                  std::int32_t expected, WallTime now);

}  // namespace dynamod::controllers::builtin
