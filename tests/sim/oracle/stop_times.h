// How the pods of a graph with a gateway stop, taken from what the graph controller renders.
#pragma once

#include <string>

#include "base/system/clock.h"

namespace dynamod::sim {

struct StopTimes {
  Duration worker_grace;
  std::string worker_hook;  // the target of its preStop hook
  Duration gateway_drain_delay;
  Duration gateway_drain_limit;
};

[[nodiscard]] StopTimes rendered_stop_times();

}  // namespace dynamod::sim
