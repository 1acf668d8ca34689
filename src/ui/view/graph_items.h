// Reports the parts of a graph that no model's status covers: the graph itself, its frontends and
// what they serve, and pods such as planners. Pure.
#pragma once

#include <vector>

#include "ui/view/observation.h"

namespace dynamod::view {

// A graph gets at most one item each for its frontends, a paused update, a change of its base
// weights, and the rest.
void add_graph_items(const View& view, const Observation& observation, const Readings& readings,
                     std::vector<Attention>& items);

// Adds the progress of updates and what they wait for to the view's notes, and says what could not
// be asked.
void add_graph_notes(const Observation& observation, const Readings& readings, View& view);

}  // namespace dynamod::view
