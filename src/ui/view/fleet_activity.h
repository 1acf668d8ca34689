// Adds what gateways and agents report about requests to a view. Pure.
#pragma once

#include "ui/view/observation.h"

namespace dynamod::view {

// The view has its gateways, workers, models and bases. They get their symptoms, loads, last uses
// and comparisons, and a model with a symptom becomes degraded.
void add_activity(const Readings& readings, View& view);

}  // namespace dynamod::view
