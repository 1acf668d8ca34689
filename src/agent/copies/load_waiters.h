// Counts the callers that wait for a demand load. The counts decide how long the load waits for a
// slot, and whether a busy copy is closed for it.
#pragma once

#include <cstddef>
#include <memory>

#include "base/system/clock.h"

namespace dynamod::agent {

struct LoadWaiters {
  std::size_t requests = 0;  // Counts the requests of clients.
  std::size_t trials = 0;    // calls with x-dynamod-trial
  SteadyTime last_left_at = {};

  [[nodiscard]] bool empty() const { return requests + trials == 0; }
};

using LoadWaitersPtr = std::shared_ptr<const LoadWaiters>;

}  // namespace dynamod::agent
