// Detects stalls of the thread that reads the agents' streams. While it is stalled or throttled, an
// agent's silence says nothing about the agent. Any thread may use it.
#pragma once

#include <atomic>
#include <chrono>

#include "gateway/workers/followers.h"

namespace dynamod::gateway {

class StallGuard {
 public:
  // Call from that thread once a second.
  void beat(SteadyTime now) {
    if (is_overdue(now)) deaf_until_ = now + kAgentSilenceLimit;
    beaten_at_ = now;
  }

  // Returns true if the thread has run steadily for long enough to blame silence on an agent.
  [[nodiscard]] bool has_listened(SteadyTime now) const {
    return !is_overdue(now) && now >= deaf_until_.load();
  }

 private:
  [[nodiscard]] bool is_overdue(SteadyTime now) const {
    return now - placement::kHeartbeatInterval > beaten_at_.load();
  }

  std::atomic<SteadyTime> beaten_at_ = SteadyTime::max();
  std::atomic<SteadyTime> deaf_until_ = SteadyTime::min();
};

}  // namespace dynamod::gateway
