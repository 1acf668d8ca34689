// What each endpoint and each condition of a status says. model_status.cc puts them together. Pure.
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

// Of status.lastHandledReconcileAt. An annotation may have 256 kB.
inline constexpr std::size_t kHandledRequestBytesMax = 256;

// Who hears about a model that is not ready.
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

// Why the wanted version fails on this worker, with its pod; nothing if that does not matter.
[[nodiscard]] std::optional<Failure> failure_of(const EndpointPlan& endpoint);

// "w-0: no space left", or the bare message of a failure without a pod.
[[nodiscard]] std::string message_with_pod(const Failure& failure);

// `status` has its endpoints and their counts.
[[nodiscard]] Readiness readiness(const ModelWorld& world, const ModelPlan& plan,
                                  const kinds::DynamoModelStatus& status);

// What managed base weights make of the condition Ready; nothing if the endpoints decide it.
[[nodiscard]] std::optional<Readiness> weights_readiness(const kinds::DynamoModelStatus& status);

// These conditions exist only while they are true.
[[nodiscard]] std::optional<Obstacle> stall(const ModelWorld& world);
[[nodiscard]] std::optional<Obstacle> fetch_failure(const ModelWorld& world, const ModelPlan& plan);
[[nodiscard]] std::optional<Obstacle> content_difference(const ModelPlan& plan);
[[nodiscard]] std::optional<Obstacle> degradation(const ModelWorld& world, const ModelPlan& plan,
                                                  const kinds::DynamoModelStatus& status);

// CanaryReady, of a canary that is not CanaryState::kNone.
[[nodiscard]] Obstacle canary_condition(const ModelWorld& world, const CanaryResult& canary);

// The reason and message of a stored condition; nothing if it is absent.
[[nodiscard]] std::optional<Obstacle> stored_cause(const ModelWorld& world, std::string_view type);
// The same, if it is about the current spec.
[[nodiscard]] std::optional<Obstacle> current_cause(const ModelWorld& world, std::string_view type);

// Whether the stored status is from before the current value of dynamod.dev/reconcile.
[[nodiscard]] bool has_unreported_request(const kinds::DynamoModel& model);

// Why the trial of an update has failed.
[[nodiscard]] Failure trial_failure(const UpdateTrial& trial);

// "w-0: Timeout: no answer", for the first few of these.
[[nodiscard]] std::string failures_text(const std::vector<Failure>& failures);

// The names in PlacementView::unrevoked.
[[nodiscard]] std::string unrevoked_text(const ModelWorld& world);

}  // namespace dynamod::controllers::model
