// Decides whether a model's kept copies can answer its requests, and if not, whether spares can. A
// spare is a copy that a request has loaded or an update has left, and that may be evicted. Pure.
#pragma once

#include <algorithm>

#include "controllers/model/planning/model_plan.h"

namespace dynamod::controllers::model {

// Returns whether `holds(prefills)` is true for every role that a request passes through.
[[nodiscard]] bool in_each_role(const ModelWorld& world, const auto& holds) {
  return holds(false) &&
         (std::ranges::none_of(*world.workers, &WorkerView::prefills) || holds(true));
}

// Returns whether requests depend on kept copies, and no endpoint of some role can answer with the
// accepted version. `status` must already have its endpoints and their counts.
[[nodiscard]] bool lacks_kept_copies(const ModelWorld& world, const ModelPlan& plan,
                                     const kinds::DynamoModelStatus& status);

// Returns whether kept copies are lacking, and a spare answers in each role that lacks one.
[[nodiscard]] bool is_served_by_spares(const ModelWorld& world, const ModelPlan& plan,
                                       const kinds::DynamoModelStatus& status);

}  // namespace dynamod::controllers::model
