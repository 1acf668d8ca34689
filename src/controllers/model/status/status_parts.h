// The parts of report_model(), which derives a model's status from the same observation and plan as
// the calls. They turn the planner's typed results into reasons and messages, and model_status.cc
// puts them together. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "controllers/model/planning/model_plan.h"
#include "kube/condition.h"

namespace dynamod::controllers::model {

// Flux reads this condition and not CanaryReady, and would otherwise call the model current.
inline constexpr std::string_view kReconcilingCondition = "Reconciling";

// How widely the cause of an unready model applies, which decides where it is reported.
enum class Scope : std::uint8_t {
  kEndpoints,  // each endpoint reports its own cause
  kExpected,   // nobody needs to act
  kBase,       // it holds for every model of this policy on the base model
  kModel,
};

// The condition EndpointsReady.
struct Readiness {
  Obstacle cause;
  Scope scope = Scope::kExpected;
  kube::ConditionStatus status = kube::ConditionStatus::kFalse;
};

// Sets the endpoints, and the number of outdated ones.
void put_endpoints(const ModelWorld& world, const ModelPlan& plan, WallTime now,
                   kinds::DynamoModelStatus& status);

// Returns why the wanted version fails on this worker, or nothing if there is no failure to report.
[[nodiscard]] std::optional<Failure> failure_of(const EndpointPlan& endpoint);

// Formats a failure as "w-0: no space left", or as the bare message if it has no pod.
[[nodiscard]] std::string message_with_pod(const Failure& failure);

// Derives EndpointsReady. `status` must already have its endpoints and their counts.
[[nodiscard]] Readiness readiness(const ModelWorld& world, const ModelPlan& plan,
                                  const kinds::DynamoModelStatus& status);

// Returns the Ready condition if status.weights decides it, and nothing if the endpoints do.
[[nodiscard]] std::optional<Readiness> weights_readiness(const kinds::DynamoModelStatus& status);

// These return the causes of the conditions Stalled, FetchFailed and Degraded.
// Without a cause, the condition is removed from the status.
[[nodiscard]] std::optional<Obstacle> stall(const ModelWorld& world);
[[nodiscard]] std::optional<Obstacle> fetch_failure(const ModelWorld& world, const ModelPlan& plan);
[[nodiscard]] std::optional<Obstacle> degradation(const ModelWorld& world, const ModelPlan& plan,
                                                  const kinds::DynamoModelStatus& status);

// Returns the reason and message of CanaryReady. The canary's state must not be kNone.
[[nodiscard]] Obstacle canary_condition(const ModelWorld& world, const CanaryResult& canary);

// The reason and message of a stored condition; nothing if it is absent.
[[nodiscard]] std::optional<Obstacle> stored_cause(const ModelWorld& world, std::string_view type);
// Like stored_cause(), but also returns nothing if the condition is about an earlier generation.
[[nodiscard]] std::optional<Obstacle> current_cause(const ModelWorld& world, std::string_view type);

// Returns status.declinedRevision. `status` must already have its conditions.
[[nodiscard]] Text declined_revision(const ModelWorld& world, const ModelPlan& plan,
                                     const kinds::DynamoModelStatus& status);

[[nodiscard]] Failure trial_failure(const UpdateTrial& trial);

// Formats the first few failures, each like "w-0: Timeout: no answer".
[[nodiscard]] std::string failures_text(const std::vector<Failure>& failures);

// Formats the pods in PlacementView::unrevoked for a message.
[[nodiscard]] std::string unrevoked_text(const ModelWorld& world);

}  // namespace dynamod::controllers::model
