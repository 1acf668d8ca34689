// The traffic of the last minutes, from the gateways' own records, which also cover the time before
// anyone looked. The records are aligned at their ends, so the gateways' clocks do not matter. Each
// rate covers kRateWindow, as the current ones do, and has no quantiles. Pure.
#pragma once

#include <cstddef>
#include <vector>

#include "ui/view/observation.h"

namespace dynamod::view {

// Returns the sums over all gateways, oldest first.
[[nodiscard]] std::vector<Rates> past_traffic_of(const Readings& readings);

// Returns when the period at `index` has ended, in a record of `size` periods that is current.
[[nodiscard]] WallTime time_of_period(std::size_t index, std::size_t size, WallTime now);

// Returns `observed`, and the model's recorded points wherever that has none, oldest first.
[[nodiscard]] std::vector<TrafficPoint> with_recorded_points(std::vector<TrafficPoint> observed,
                                                             const Readings& readings,
                                                             const TrafficKey& model, WallTime now);

}  // namespace dynamod::view
