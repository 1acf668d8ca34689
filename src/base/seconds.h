// A duration as a number of seconds, for metrics, rates and messages.
#pragma once

#include <chrono>

namespace dynamod::base {

[[nodiscard]] constexpr double to_seconds(std::chrono::nanoseconds duration) {
  return std::chrono::duration<double>(duration).count();
}

}  // namespace dynamod::base
