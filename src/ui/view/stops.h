// What the pods that are being deleted still wait for. Pure.
#pragma once

#include <string>
#include <vector>

#include "ui/view/observation.h"

namespace dynamod::view {

// Returns the workers, gateways and frontends that are stopping, apart from those known to be idle.
[[nodiscard]] std::vector<Stop> stops_of(const Observation& observation, const Readings& readings);

// Returns a sentence such as "The worker a is stopping. It waits for 2 running answers, for at most
// 28 minutes more."
[[nodiscard]] std::string stop_text(const Stop& stop, WallTime now);

}  // namespace dynamod::view
