// How workers with managed weights are replaced. Pure.
#pragma once

#include <cstdint>
#include <limits>
#include <set>
#include <string>

#include "kinds/graph/graph_deployment.h"
#include "kube/metadata.h"

namespace dynamod::controllers::graph {

// Kubernetes treats this value of progressDeadlineSeconds as no deadline.
inline constexpr std::int64_t kNoProgressDeadline = std::numeric_limits<std::int32_t>::max();

// Adds the annotation that keeps each worker until its replacement is ready, unless the user's
// annotations decide otherwise.
[[nodiscard]] kube::Labels with_weights_rollout(kube::Labels annotations);

// Returns the base models that a worker's annotation names, without their digests. A digest only
// approves code, and does not change the weights.
[[nodiscard]] std::set<std::string> managed_models(const kinds::Component& worker);

}  // namespace dynamod::controllers::graph
