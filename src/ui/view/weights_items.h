// What needs attention in pods with managed weights, beyond their models' own health. Pure.
#pragma once

#include <vector>

#include "ui/view/observation.h"

namespace dynamod::view {

// Adds one item for each base model that pods name and that does not exist, and one for each model
// whose engines crash without its Python files.
void add_weights_items(const View& view, const Observation& observation,
                       std::vector<Attention>& items);

}  // namespace dynamod::view
