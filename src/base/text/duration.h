// Durations as Go and Kubernetes write them.
#pragma once

#include <string>

#include "base/result.h"

namespace dynamod::base {

// "90s", "5m", "1h30m", "250ms": more than zero, and at most a year. Error kInvalid with an
// example.
[[nodiscard]] Result<Duration> parse_duration(const std::string& text);

}  // namespace dynamod::base
