// A token bucket for the loads and evictions that requests cause.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "base/system/clock.h"

namespace dynamod::agent {

class ChangeBudget {
 public:
  // One change for each `interval`, and `burst` at once after a pause. A zero interval is no limit.
  ChangeBudget(Duration interval, int burst) : interval_(interval), window_(interval * burst) {}

  [[nodiscard]] std::size_t available(SteadyTime now) const {
    if (interval_ == Duration::zero()) return SIZE_MAX;
    const Duration owed = std::clamp(full_at_ - now, Duration::zero(), window_);
    return static_cast<std::size_t>((window_ - owed) / interval_);
  }

  void spend(SteadyTime now) { full_at_ = std::max(full_at_, now) + interval_; }

 private:
  Duration interval_;
  Duration window_;
  SteadyTime full_at_{};
};

}  // namespace dynamod::agent
