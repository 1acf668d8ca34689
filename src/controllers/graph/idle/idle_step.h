// Decides when the workers of one base model stop for lack of requests, and when they start again.
// Pure.
//
//   Awake      -> Idle        nothing has happened for the idle time, and nothing is in doubt
//   Awake      -> Starting    an edit stops all workers of `dynamod serve` before new ones start
//   Idle       -> Waking      a request, an edited model, an unreachable gateway, or no idle time
//   Idle       -> Starting    the workers were edited; also from Waking
//   Waking     -> Idle        they still wait for a GPU, and the requests have ended
//   Waking     -> WakeFailed  a role has only pods that fail; also from Starting
//   WakeFailed -> Starting    that is no longer so
//   Waking     -> Awake       the pods serve and have their adapters; also from the other two
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "kinds/worker/idle_state.h"
#include "kinds/worker/serving_facts.h"

namespace dynamod::controllers::graph {

// Summarises the pods of all roles of a base model. The first that applies holds.
enum class PodProgress : std::uint8_t {
  kHopeless,   // A role has no ready or starting pod, and its pods fail or are refused.
  kStarting,   // A pod has a node and is not ready, or a workload has yet to act on its replicas.
  kAwaitRoom,  // A role lacks the nodes or the quota for one whole worker.
  kSomeFail,   // Each role has a ready pod, and another pod fails.
  kServing,
};

// What the graph's gateways have reported about one base model.
struct DemandFacts {
  bool has_had_request = false;  // One was seen since the workers last stopped.
  // Nothing has happened between these two times. A gateway's or the operator's restart counts.
  SteadyTime quiet_from = {};
  SteadyTime quiet_until = {};
  std::string doubt = {};        // It says why some gateway's requests are unknown, if they are.
  bool may_hold_unseen = false;  // A gateway that gets requests has long been unreachable.
};

struct IdleScene {
  kinds::IdleState state = kinds::IdleState::kAwake;
  Result<Duration> idle_after = Duration::zero();  // It is zero without the annotation.
  bool has_gateway = true;
  bool wants_replicas = true;
  bool is_edited = false;  // The graph asks for other pods than the component deployments have.
  bool edit_stops_all = false;  // No new pod starts before all old ones have ended.
  bool is_updating = false;
  bool cache_outlives_pods = false;
  PodProgress pods = PodProgress::kServing;
  std::string pod_trouble = {};  // It explains kHopeless and kAwaitRoom, if a cause is known.
  std::optional<kinds::ModelNeeds> models = kinds::ModelNeeds();  // It is empty until known.
  DemandFacts demand = {};
  SteadyTime woken_at = {};
  SteadyTime now = {};
};

struct IdleStep {
  kinds::IdleState state = kinds::IdleState::kAwake;
  kinds::IdleReason reason = kinds::IdleReason::kInUse;
  std::string message = {};  // It continues "The workers of MODEL".
  bool restarts_quiet_time = false;
};

[[nodiscard]] IdleStep next_idle_step(const IdleScene& scene);

}  // namespace dynamod::controllers::graph
