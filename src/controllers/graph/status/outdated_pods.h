// What to tell about pods that an earlier version rendered, and that are kept as they are. Pure.
#pragma once

#include <string>

#include "controllers/graph/render/wanted.h"

namespace dynamod::controllers::graph {

// Both are the same workload. Names the faults of `kept` that `rendered` does not have.
[[nodiscard]] std::string outdated_text(const Wanted& kept, const Wanted& rendered);

}  // namespace dynamod::controllers::graph
