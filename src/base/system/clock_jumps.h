// Notices that the wall clock has moved apart from the steady clock: the machine has slept, or its
// clock was set. Tokens and certificates are judged by the wall clock, and timers do not follow it.
#pragma once

#include <algorithm>
#include <chrono>

#include "base/system/clock.h"

namespace dynamod::base {

// Well within the leeway with which tokens are checked.
inline constexpr Duration kClockJumpMin = std::chrono::seconds(10);

class ClockJumps {
 public:
  // `clock` outlives the object.
  explicit ClockJumps(Clock& clock) : clock_(clock), offset_(offset()) {}

  // True once for each jump, forward or back.
  [[nodiscard]] bool take() {
    const Duration now = offset();
    if (std::chrono::abs(now - offset_) < kClockJumpMin) return false;
    offset_ = now;
    return true;
  }

  // Sleeps for `duration`, or until a second after a jump, which it takes.
  Task<> sleep_for(Duration duration) {
    const SteadyTime end = clock_.now() + duration;
    while (clock_.now() < end && !take())
      co_await clock_.sleep_until(std::min(end, clock_.now() + std::chrono::seconds(1)));
  }

 private:
  [[nodiscard]] Duration offset() const {
    return clock_.wall().time_since_epoch() - clock_.now().time_since_epoch();
  }

  Clock& clock_;
  Duration offset_;
};

}  // namespace dynamod::base
