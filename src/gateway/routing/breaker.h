// A circuit breaker. While it is closed, requests pass. Once its owner opens it, it waits, and then
// allows a trial request, which closes it or opens it for longer. A request can cause its own
// failure, so a failure counts as the worker's fault only after a verdict (see fleet_health.h).
#pragma once

#include <chrono>
#include <cstdint>

#include "base/system/clock.h"

namespace dynamod::gateway {

// The time for which a breaker is open doubles between these. A failed trial costs only a retry, so
// the limit is low.
inline constexpr Duration kOpenTimeMin = std::chrono::seconds(2);
inline constexpr Duration kOpenTimeMax = std::chrono::seconds(30);
// A trial with a long answer does not hold up the next one beyond this.
inline constexpr Duration kTrialTimeMax = std::chrono::seconds(10);
// The next trial waits this long after one that proved nothing.
inline constexpr Duration kTrialPause = std::chrono::seconds(1);
// A trial that has been due for this long may never come, so the faults are no longer reported.
inline constexpr Duration kTrialOverdue = std::chrono::seconds(10);
// Without a failure for this long, the history is dropped, also if no request came for a trial.
inline constexpr Duration kFailureMemory = std::chrono::minutes(2);

class Breaker {
 public:
  enum class State : std::uint8_t { kClosed, kOpen, kTrial };

  enum class Event : std::uint8_t {
    kSuccess,
    kFailure,  // kFault or kAcquittal follows
    kFault,
    kAcquittal,
    kOpen,
    kTrialBegins,
    kTrialPasses,
    kTrialFails,
    kTrialIsVoid,
  };

  // Ignores an event that does not apply in the current state.
  void apply(Event event, SteadyTime now);

  [[nodiscard]] State state() const { return state_; }

  [[nodiscard]] bool is_closed() const { return state_ == State::kClosed; }

  [[nodiscard]] bool is_trial_due(SteadyTime now) const { return !is_closed() && now >= until_; }

  [[nodiscard]] bool is_trial_overdue(SteadyTime now) const {
    return is_trial_due(now - kTrialOverdue);
  }

  // failures() and faults() are reset by a success while the breaker is closed, or by a passed
  // trial.
  [[nodiscard]] std::uint64_t failures() const { return failures_; }

  [[nodiscard]] std::uint64_t faults() const { return faults_; }

  [[nodiscard]] bool awaits_verdict() const { return undecided_ > 0; }

  [[nodiscard]] bool is_stale(SteadyTime now) const {
    return !awaits_verdict() && now - kFailureMemory >= failed_at_;
  }

 private:
  void open(SteadyTime now);

  State state_ = State::kClosed;
  std::uint64_t failures_ = 0;
  std::uint64_t faults_ = 0;
  std::uint64_t undecided_ = 0;
  Duration open_time_ = kOpenTimeMin;  // a passed trial keeps it, so flapping costs more each time
  SteadyTime until_ = {};
  SteadyTime failed_at_ = SteadyTime::min();
};

}  // namespace dynamod::gateway
