// Limits the rate of demand loads and evictions with a token bucket, because each of them costs
// Dynamo's frontend tens of milliseconds.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "base/system/clock.h"

namespace dynamod::agent {

class ChangeBudget {
 public:
  // Allows one change per `interval`, and saves up to `burst`. A zero interval means no limit.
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
