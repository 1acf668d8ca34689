// Paces the replacement of a graph's workers by numbers: how many old pods of each role may go, and
// whether the role may start a pod beyond its replicas. Pure.
//
// Each Deployment still replaces its own pods. But its new pods never count as available, so its
// maxUnavailable is exactly the number of old pods that may go. If the operator stops, the update
// pauses with old and new pods serving, and scaling and evictions go on working.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "base/document/json.h"
#include "kinds/graph/graph_component.h"
#include "kube/metadata.h"

namespace dynamod::controllers::graph {

struct RoleProgress {
  enum class Stage : std::uint8_t { kPrefill, kDecode, kBoth };

  Stage stage = Stage::kBoth;
  std::int32_t replicas = 0;
  std::int32_t unavailable_max = 0;  // The user allows this many.
  std::int32_t new_serving = 0;
  bool lacks_room = false;  // One of its new pods cannot be created or scheduled.
  std::int32_t old_serving = 0;
  bool is_draining = false;      // One of its old pods is stopping, and may still have requests.
  std::int32_t old_unready = 0;  // Kubernetes stops these first.

  // Returns how many of the replicas no longer have an old pod.
  [[nodiscard]] std::int32_t gone() const {
    return std::max(replicas - old_serving - old_unready, 0);
  }
};

// A new generation serves only while it has every role, so no role may lose its old pods much
// faster than the slowest role gains new ones. Within a generation, old and new pods work together.
enum class Coupling : std::uint8_t { kNewGeneration, kSameGeneration };

// Returns how many of its old pods each role may have lost by now, if no adapter depends on them.
// The last old decode pod outlives the old prefill pods, if the new generation serves and the user
// does not let all decode pods go.
[[nodiscard]] std::vector<std::int32_t> release_limits(std::span<const RoleProgress> roles,
                                                       Coupling coupling);

// Says whether the pods that are to stop next have an adapter that no other pod has.
enum class Handover : std::uint8_t {
  kDone,
  kUnderWay,
  kNeedsWorker,  // No other pod takes the adapter, so a further one would help.
};

struct RolePace {
  std::int32_t released = 0;
  std::optional<std::int32_t> surge = {};  // It can only lower the user's maxSurge.

  friend bool operator==(const RolePace&, const RolePace&) = default;
};

// Releases pods up to release_limits() once the handover is done. While several roles are updated,
// one that gives up a pod starts only the replacement, so that it takes no other role's GPU.
[[nodiscard]] std::vector<RolePace> pace_update(std::span<const RoleProgress> roles,
                                                Coupling coupling, Handover handover);

// Returns the progress of a worker that has no new pod yet. It resolves the user's annotations as
// Kubernetes does.
[[nodiscard]] RoleProgress role_at_start(const kinds::Component& worker);

[[nodiscard]] bool is_recreated(const kinds::Component& worker);

// Edits the spec of a Deployment with a rolling update to follow the pace in the annotations of its
// component deployment. Without those annotations, the spec stays as it is.
void hold_old_pods(json::object& spec, const kube::ObjectMeta& component);

// Returns whether the spec of a Deployment has been edited so.
[[nodiscard]] bool holds_old_pods(const json::object& spec);

}  // namespace dynamod::controllers::graph
