// Whether a load of an adapter may still be running on a worker. A worker finishes a load even if
// its caller is gone, so an adapter that is not listed can still appear, and cannot count as
// unloaded.
#pragma once

#include <cstdint>
#include <optional>

#include "base/system/clock.h"

namespace dynamod::controllers::model {

class PendingLoad {
 public:
  enum class State : std::uint8_t {
    // This process has not seen the end of any load. An earlier process may have sent one; only the
    // stored objects tell (witness.h).
    kUnobserved,
    kNone,      // the last load has ended
    kInFlight,  // a call of this process waits for its answer
    // A load was sent and its result is unknown. This ends at the deadline or with the answer to a
    // later load, but not when the adapter is listed. An agent that reports no call for the name
    // brings the deadline forward.
    kUnanswered,
  };

  PendingLoad() = default;

  // `deadline` is when every load of an earlier process has ended. For a stock worker, that is
  // WorkerPoolOptions::load_limit after this process first saw it. For an agent that lists its
  // running calls it is only kCallTransit after that, because the list then shows such a load.
  static PendingLoad unobserved(SteadyTime deadline) { return {State::kUnobserved, deadline}; }

  static PendingLoad in_flight() { return {State::kInFlight, {}}; }

  static PendingLoad unanswered(SteadyTime deadline) { return {State::kUnanswered, deadline}; }

  [[nodiscard]] State state() const { return state_; }

  [[nodiscard]] bool may_run() const {
    return state_ == State::kInFlight || state_ == State::kUnanswered;
  }

  // When an unanswered load has certainly ended; nothing in the other states.
  [[nodiscard]] std::optional<SteadyTime> deadline() const {
    return state_ == State::kUnanswered ? std::optional(deadline_) : std::nullopt;
  }

  // The same load at the time `now`, when its deadline may have passed.
  [[nodiscard]] PendingLoad at(SteadyTime now) const {
    return state_ == State::kInFlight || now < deadline_ ? *this : PendingLoad();
  }

  // The stored objects say that an earlier process may have sent a load.
  void assume_sent() {
    if (state_ == State::kUnobserved) state_ = State::kUnanswered;
  }

  friend bool operator==(const PendingLoad&, const PendingLoad&) = default;

 private:
  PendingLoad(State state, SteadyTime deadline) : deadline_(deadline), state_(state) {}

  SteadyTime deadline_{};
  State state_ = State::kNone;
};

}  // namespace dynamod::controllers::model
