// Counting.
#include "local/controllers/disruption_budget.h"

#include <algorithm>

#include "local/controllers/rollout.h"

namespace dynamod::controllers::builtin {

DisruptionBudgetStatus judge_budget(const DisruptionBudget& budget, const Pods& pods,
                                    std::int32_t expected, WallTime now) {
  const auto count = [&](auto is) {
    return static_cast<std::int32_t>(std::ranges::count_if(pods, is));
  };
  DisruptionBudgetStatus status = budget.status;
  status.observed_generation = budget.metadata.generation;
  status.current_healthy =
      count([](const PodPtr& pod) { return is_active(*pod) && is_ready(*pod); });
  const DisruptionBudgetSpec& spec = budget.spec;
  if (!spec.max_unavailable.is_null()) {
    status.expected_pods = expected;
    status.desired_healthy = expected - scaled_value(spec.max_unavailable, expected, Rounding::kUp);
  } else if (spec.min_available.is_string()) {
    status.expected_pods = expected;
    status.desired_healthy = scaled_value(spec.min_available, expected, Rounding::kUp);
  } else {
    status.expected_pods = count([](const PodPtr& pod) { return !ended(*pod); });
    status.desired_healthy = scaled_value(spec.min_available, 0, Rounding::kUp);
  }
  status.desired_healthy = std::max(status.desired_healthy, 0);
  status.disruptions_allowed =
      status.expected_pods == 0 ? 0 : std::max(status.current_healthy - status.desired_healthy, 0);
  const bool allowed = status.disruptions_allowed > 0;
  set_condition(status.conditions,
                {.type = "DisruptionAllowed",
                 .status = allowed ? kube::ConditionStatus::kTrue : kube::ConditionStatus::kFalse,
                 .observed_generation = budget.metadata.generation,
                 .reason = allowed ? "SufficientPods" : "InsufficientPods"},
                now);
  return status;
}

}  // namespace dynamod::controllers::builtin
