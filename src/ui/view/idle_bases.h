// Describes the base models whose workers the operator has stopped for lack of requests, and says
// why other workers stay. Pure.
#pragma once

#include <vector>

#include "ui/view/observation.h"
#include "ui/view/view.h"

namespace dynamod::view {

// Returns a row for each base model whose workers are not awake, with only its name and its idle
// state. Sets `is_waking` of those `workers` that start for such a base model without trouble.
[[nodiscard]] std::vector<Base> find_idle_bases(const Observation& observation,
                                                std::vector<Worker>& workers);

// Adds a note for each idle or waking base model, and for each graph that keeps workers although
// it has dynamod.dev/idle-after.
void add_idle_notes(const Observation& observation, View& view);

// Adds an error for each base model whose workers cannot wake.
void add_failed_wakes(const View& view, const CommandStyle& style, std::vector<Attention>& items);

}  // namespace dynamod::view
