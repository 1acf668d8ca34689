// What needs attention, and in which order. Pure.
#pragma once

#include <vector>

#include "ui/view/observation.h"
#include "ui/view/view.h"

namespace dynamod::view {

// Errors come before warnings. Within each, what clients suffer comes first. Then causes come
// before their effects: the operator, base models, graphs, gateways, workers, then models, the
// busiest first. Warnings about answers are last, because they do not pass and may be many.
// Models that only lack a ready worker are reported once, as their base model.
// `slot_items` are those of advise_slots().
[[nodiscard]] std::vector<Attention> attention_of(const View& view, const Observation& observation,
                                                  const Readings& readings,
                                                  std::vector<Attention> slot_items);

}  // namespace dynamod::view
