// Lets a worker's pod end without failing requests. Its preStop hook calls drain(), which returns
// when the last answer has ended. SIGTERM then leads to shut_down().
//
// The hook alone never makes the worker refuse requests: any caller may send it, and the kubelet
// also runs it before it restarts a container, after which the pod lives on. That takes the word of
// a gateway or the operator that the pod is terminating, too.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>

#include "agent/adapters.h"
#include "protocol/placement/drain_request.h"

namespace dynamod::agent {

// A drain lasts at least this long, so that gateways learn of it and their last requests arrive.
inline constexpr Duration kDrainMin = std::chrono::seconds(1);
// The same for Dynamo's frontends, which collect the changes of discovery before they apply them.
inline constexpr Duration kFrontendDrainMin = std::chrono::seconds(2);
// How long the operator may take to move the kept copies, unless the hook says otherwise.
inline constexpr Duration kDrainLimit = std::chrono::minutes(5);
// A drain waits this long for an engine that has not once said how many requests it has.
inline constexpr Duration kEngineCountLimit = std::chrono::minutes(1);
// How long requests may take. The kubelet ends the wait earlier, with the pod's grace period.
inline constexpr Duration kFinishLimit = std::chrono::hours(24);
// The worker accepts loads and requests again this long after a drain, in case the pod lives on.
inline constexpr Duration kDrainingLasts = std::chrono::seconds(30);

class Drain {
 public:
  // Both outlive the object.
  Drain(Clock& clock, Adapters& adapters) : clock_(clock), adapters_(adapters) {}

  // Waits until the operator has released the copies that it moves and the cache's files, and no
  // request is in flight, or until the engine is down or stalled. Returns false at a time limit. A
  // terminating worker refuses new requests from the request's serve limit on, and in any case
  // before this returns.
  [[nodiscard]] Task<bool> drain(placement::DrainRequest request);
  // Refuses new requests for good, and waits for those in flight.
  Task<> shut_down();

  // A caller that may use the worker has seen its pod being deleted.
  void note_termination() { is_terminating_ = true; }

  [[nodiscard]] bool is_terminating() const { return is_terminating_; }

  // The operator wants a terminating pod to stay for this long, because other workers may still
  // need its files. Each call replaces the last one.
  void delay_stop(Duration delay) { files_needed_until_ = clock_.now() + delay; }

  // Returns whether the worker must refuse new loads.
  [[nodiscard]] bool is_draining() const {
    return is_shutting_down_ || draining_.lasts(clock_.now());
  }

  // Requests that already wait in the agent are still served.
  [[nodiscard]] bool refuses_new_requests() const { return closed_.lasts(clock_.now()); }

  [[nodiscard]] bool is_shutting_down() const { return is_shutting_down_; }

 private:
  // A state that lasts while a call of drain() holds it, and for kDrainingLasts after the last one.
  struct Phase {
    std::size_t holders = 0;
    SteadyTime until = {};

    [[nodiscard]] bool lasts(SteadyTime now) const { return holders > 0 || now < until; }
  };

  class Hold;

  Clock& clock_;
  Adapters& adapters_;
  Phase draining_;
  Phase closed_;
  SteadyTime files_needed_until_ = {};
  bool is_terminating_ = false;
  bool is_shutting_down_ = false;
};

}  // namespace dynamod::agent
