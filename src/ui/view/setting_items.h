// Makes attention items of the settings that have no effect. Pure.
#pragma once

#include "ui/view/observation.h"

namespace dynamod::view {

void add_ignored_settings(const View& view, const Observation& observation,
                          std::vector<Attention>& items);

}  // namespace dynamod::view
