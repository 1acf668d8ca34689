// How workers with managed weights are replaced. Pure.
#pragma once

#include <cstdint>
#include <limits>
#include <string>
#include <vector>

#include "kinds/graph/graph_deployment.h"
#include "kube/metadata.h"

namespace dynamod::controllers::graph {

// For progressDeadlineSeconds, where it means that there is no deadline.
inline constexpr std::int64_t kNoProgressDeadline = std::numeric_limits<std::int32_t>::max();

// Adds the annotation that keeps each worker until its replacement is ready, unless the user's
// annotations decide otherwise.
[[nodiscard]] kube::Labels with_weights_rollout(kube::Labels annotations);

struct WeightsConflict {
  std::size_t component = 0;  // an index into the new graph's components
  std::string message = {};
};

// The workers of a prefill/decode graph whose old and new weights would serve at the same time.
[[nodiscard]] std::vector<WeightsConflict> mixed_weights(const kinds::DynamoGraphDeployment& stored,
                                                         const kinds::DynamoGraphDeployment& graph);

}  // namespace dynamod::controllers::graph
