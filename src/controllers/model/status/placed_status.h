// The parts of a status that differ for Replicas and OnDemand models. Pure. All functions but the
// last require world.placement.
#pragma once

#include <optional>
#include <string>

#include "controllers/model/planning/plan.h"

namespace dynamod::controllers::model {

// A source is usually resolved by then, so the status "Resolving" is rarely written.
inline constexpr Duration kResolveQuietFor = std::chrono::seconds(5);

// Who hears about a model that is not ready.
enum class Scope : std::uint8_t {
  kExpected,  // nobody needs to act
  kBase,      // it holds for every model of this policy on the base model
  kModel,
};

struct PlacedCondition {
  bool is_ready = false;
  std::string reason = {};
  std::string message = {};
  Scope scope = Scope::kExpected;
};

// Empty where the wording for All models fits: there is no worker, or a kept copy is not ready.
[[nodiscard]] std::optional<PlacedCondition> placed_condition(const ModelWorld& world,
                                                              const ModelPlan& plan);

// The names in PlacementView::unrevoked.
[[nodiscard]] std::string unrevoked_text(const ModelWorld& world);

// Sets `replicas` and `selector`.
void set_scale_fields(const ModelWorld& world, kinds::DynamoModelStatus& status);

// Until when the status waits for a resolve or a trial; empty if it does not wait.
[[nodiscard]] std::optional<SteadyTime> awaits_agent(const ModelWorld& world, const ModelPlan& plan,
                                                     SteadyTime now);

}  // namespace dynamod::controllers::model
