// The parts of managed weights that belong to an injected workload as a whole: which annotation
// counts, and how its pods are replaced. Pure.
#pragma once

#include <string>
#include <vector>

#include "base/document/json.h"
#include "install/inject.h"

namespace dynamod::install {

// The value of dynamod.dev/weights that this run applies; "" for none. A flag comes first. Of the
// annotations of the workload and of its pod template, the one that was edited since the last run
// counts, or else the template's.
[[nodiscard]] std::string chosen_weights(const json::object& workload,
                                         const InjectOptions& options);

// Writes the chosen annotations and the label to each pod template, or removes the label and what
// an earlier run added for the weights. An annotation of the workload itself gets the same value.
void apply_weights_choice(json::object& workload, const InjectOptions& options);

// Keeps each pod until its replacement is ready, unless the workload says how it is updated.
// Returns a warning for each setting that does not suit a download.
[[nodiscard]] std::vector<std::string> protect_weights_rollout(json::object& workload);

}  // namespace dynamod::install
