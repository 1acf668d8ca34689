// How the operator records that it has stopped a base model's workers for lack of requests. The
// graph controller writes the state on the workers' component deployments, together with their
// replicas. The model controller, the gateway and the views read it from there.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string_view>

#include "base/result.h"
#include "base/system/clock.h"
#include "kube/metadata.h"

namespace dynamod::kinds {

inline constexpr std::string_view kIdleAfterAnnotation = "dynamod.dev/idle-after";
inline constexpr std::string_view kIdleStateAnnotation = "dynamod.dev/idle-state";

// A shorter time could pass between two polls of a gateway.
inline constexpr Duration kIdleAfterMin = std::chrono::seconds(5);
inline constexpr Duration kIdleAfterMax = std::chrono::days(30);

// The components of one base model are written one after another, so their states can differ for a
// moment. The base model is then in the greatest of them.
enum class IdleState : std::uint8_t {
  kAwake,      // The annotation is absent.
  kIdle,       // The component has no replicas, whatever its graph asks for.
  kWaking,     // Workers that have served before are starting again. Nothing is wrong.
  kStarting,   // As kWaking, but the workers were edited or have failed, so they are unproven.
  kWakeFailed  // The workers cannot start, so waiting for them is pointless.
};

// Returns the value of kIdleStateAnnotation, such as "Waking". It is "" for kAwake.
[[nodiscard]] std::string_view to_string(IdleState state);
// An unknown value gives kAwake.
[[nodiscard]] IdleState idle_state_of(const kube::ObjectMeta& component_deployment);

// Collects the states of one base model's components, which may belong to several graphs. It
// refers to the metadata that it is given.
class GraphStates {
 public:
  void add(const kube::ObjectMeta& component_deployment);

  // Returns whether the graph has workers that are not awake.
  [[nodiscard]] bool has(std::string_view graph) const { return by_graph_.contains(graph); }

  // Returns the state of the one among those graphs that will answer soonest, or kAwake if there
  // is none. kStarting is returned as kWaking.
  [[nodiscard]] IdleState combined() const;

 private:
  std::map<std::string_view, IdleState> by_graph_;
};

// Parses the value of kIdleAfterAnnotation. Fails with kInvalid, and says what is allowed.
[[nodiscard]] Result<Duration> parse_idle_after(std::string_view text);

// A graph has this condition while it has kIdleAfterAnnotation, or workers that are not awake. It
// is True while the workers of any of its base models are stopped. The message has a sentence for
// each base model, and the reason is the first of the following that applies to one of them.
inline constexpr std::string_view kIdleCondition = "Idle";

enum class IdleReason : std::uint8_t {
  kWakeFailed,
  kIdle,
  kWaking,
  // With these the workers stay until the user acts.
  kInvalidDuration,
  kNoGateway,
  kOnlyInCache,
  // These usually pass.
  kGatewayUnreachable,
  kUpdating,  // The workers or a model are being updated.
  kWorkersNotReady,
  kScaledToZero,  // The user has chosen zero replicas, which no request changes.
  kInUse,         // The workers stop once the time has passed without a request.
};

// "WakeFailed"
[[nodiscard]] std::string_view to_string(IdleReason reason);

}  // namespace dynamod::kinds
