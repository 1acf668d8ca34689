// Lets a worker's pod end without failing requests. Its preStop hook calls drain(), during which
// the worker serves but loads nothing new. SIGTERM then leads to shut_down().
#pragma once

#include <chrono>
#include <cstddef>

#include "agent/adapters.h"

namespace dynamod::agent {

// A drain lasts at least this long, so that gateways learn of it and their last requests arrive.
inline constexpr Duration kDrainMin = std::chrono::seconds(1);
// How long the operator may take to move the kept copies.
inline constexpr Duration kDrainLimit = std::chrono::minutes(5);
// How long requests may take. The kubelet ends the wait earlier, with the pod's grace period.
inline constexpr Duration kFinishLimit = std::chrono::hours(24);
// The worker accepts loads again this long after a drain, because the kubelet also runs the hook
// before it restarts a container, and then the pod lives on.
inline constexpr Duration kDrainingLasts = std::chrono::seconds(30);

class Drain {
 public:
  // Both outlive the object.
  Drain(Clock& clock, Adapters& adapters) : clock_(clock), adapters_(adapters) {}

  // Waits until the operator has released the copies that it moves and no request is in flight, or
  // until the engine is down or stalled. Returns false at a time limit.
  [[nodiscard]] Task<bool> drain();
  // Waits like drain(), but does not mark the worker as draining. Gateways see a terminating pod
  // themselves.
  [[nodiscard]] Task<bool> wait();
  // Refuses new requests for good, and waits for those in flight.
  Task<> shut_down();

  // Returns whether the worker must refuse new loads.
  [[nodiscard]] bool is_draining() const {
    return is_shutting_down_ || drains_ > 0 || clock_.now() < draining_until_;
  }

  [[nodiscard]] bool is_shutting_down() const { return is_shutting_down_; }

 private:
  class Running;

  [[nodiscard]] bool is_drained() const;
  [[nodiscard]] bool is_overdue(SteadyTime begun) const;

  Clock& clock_;
  Adapters& adapters_;
  std::size_t drains_ = 0;  // calls of drain() that have not returned
  SteadyTime draining_until_{};
  bool is_shutting_down_ = false;
};

}  // namespace dynamod::agent
