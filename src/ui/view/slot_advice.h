// Whether more slots would fit into the workers whose requests wait for one, and the command that
// applies them. It joins what agents report with their pods' flags and limits. Pure.
#pragma once

#include <vector>

#include "ui/view/observation.h"
#include "ui/view/view.h"

namespace dynamod::view {

// Returns an item for each workload that should get more slots, and sets `more_slots` in the loads
// of `view`. A workload gets none while its pods differ in their slots, as during a rollout.
[[nodiscard]] std::vector<Attention> advise_slots(const Observation& observation,
                                                  const Readings& readings, View& view);

}  // namespace dynamod::view
