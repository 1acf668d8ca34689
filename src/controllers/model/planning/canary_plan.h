// Decides the state of a model's canary, its status, and the calls that are due. Pure.
//
//   kNone --> kResolving --> kLoading --> kServing --> kPromoting --> kNone
//                 |  ^          |            |
//                 v  |          |            |  every worker that is asked fails
//               kFailed <-------+------------+
//
// Removing spec.canary leads to kNone, and changing its source to kResolving. kRejected and
// kWaiting last as long as their cause. The state is derived in each reconcile and never stored.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "controllers/model/calls/canary_progress.h"
#include "controllers/model/planning/canary_world.h"

namespace dynamod::controllers::model {

// An accepted canary outlasts a shorter absence of gateways: a restarted agent has not seen one.
inline constexpr Duration kGatewayAbsenceLimit = std::chrono::minutes(1);
// How many workers without the stable version are tried if no holder can load the canary.
inline constexpr std::size_t kCanarySparesMax = 3;

enum class CanaryState : std::uint8_t {
  kNone,
  kRejected,  // the spec, the policy or the workers do not allow it; waiting does not help
  kWaiting,   // for the stable version, a worker, or the end of a suspension
  kResolving,
  kLoading,
  kFailed,
  kServing,
  kPromoting,  // it keeps its share until the rollout of spec.source makes it the stable version
};

struct CanaryPlan {
  CanaryState state = CanaryState::kNone;
  // Has a version and a weight only in kServing and kPromoting. Absent only in kNone.
  std::optional<kinds::CanaryStatus> status = {};
  bool is_ready = false;  // the condition CanaryReady
  std::string reason = {};
  std::string message = {};
  // Indexes into CanaryWorld::workers.
  std::optional<std::size_t> resolve_on = {};
  std::vector<std::size_t> ensure_on = {};
};

// Whether the canary is in a state that calls workers. Otherwise its progress can be discarded.
[[nodiscard]] bool is_canary_active(const CanaryWorld& world);

[[nodiscard]] CanaryPlan plan_canary(const CanaryWorld& world, const CanaryProgress& progress,
                                     SteadyTime now);

}  // namespace dynamod::controllers::model
