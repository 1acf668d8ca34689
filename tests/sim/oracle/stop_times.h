// The times that a graph gives its pods to stop, taken from the graph controller.
#pragma once

#include "base/system/clock.h"

namespace dynamod::sim {

struct StopTimes {
  Duration worker_grace;
  Duration gateway_drain_delay;
  Duration gateway_drain_limit;
};

[[nodiscard]] StopTimes rendered_stop_times();

}  // namespace dynamod::sim
