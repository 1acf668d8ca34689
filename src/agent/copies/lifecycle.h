// The life of a resident, which is one copy of an adapter in the engine, as a state machine. Pure.
//
//   kLoading -> kLoaded -> kUnloading -> kGone
//
// A call without an answer leads to kUnknown. A list of the engine, or another unload, resolves it.
#pragma once

#include <cstdint>

namespace dynamod::agent {

enum class ResidentState : std::uint8_t { kLoading, kLoaded, kUnloading, kUnknown, kGone };

// Why a resident is in the engine. One that is not kept is called a spare, and can be evicted.
enum class Role : std::uint8_t {
  kKept,      // the operator wants it; it is never evicted
  kDemand,    // requests loaded it; it stays until its slot is needed
  kOutdated,  // It is like kDemand, but a newer version is here, or the agent's last run loaded it.
  kSuperseded,  // the version that was kept before an update; gateways may have no other
  kReleased,    // the operator no longer keeps it; it serves gateways that do not know yet
  kUnwanted,    // it serves no new request
};

struct Lifecycle {
  ResidentState state = ResidentState::kLoading;
  Role role = Role::kDemand;
  bool is_closed = false;  // it takes no new request, so that it becomes idle

  friend bool operator==(const Lifecycle&, const Lifecycle&) = default;
};

enum class ResidentEvent : std::uint8_t {
  kConfirmed,   // the engine has loaded it, lists it, or has refused to unload it
  kUnanswered,  // a load or an unload may have had its effect; a spare becomes unwanted
  kUnloadBegan,
  kLeft,       // the engine does not have it
  kStaged,     // the operator loads it
  kReplaced,   // the operator keeps another one, and gateways know this one
  kAbandoned,  // the operator keeps another one, and no gateway knows this one
  // The next three events change only a spare; a kept resident stays kept.
  kReleased,
  kDemanded,   // a request claims it, so it becomes a demand copy
  kDismissed,  // it becomes unwanted, and is unloaded once it is idle
  kOvertaken,  // demand has loaded another version of its model
  kClosed,
  kOpened,
};

// Returns the lifecycle after `event`, and asserts that the event is possible. kGone is final.
[[nodiscard]] Lifecycle transition(Lifecycle now, ResidentEvent event);

}  // namespace dynamod::agent
