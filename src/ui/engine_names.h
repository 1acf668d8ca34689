// The names under which a worker's engine serves its base model and its adapters, read from the
// pod's command line. They matter wherever a client reaches the engine without a gateway. Pure.
#pragma once

#include <string>
#include <vector>

#include "kube/pod.h"
#include "protocol/engines/engine_traits.h"

namespace dynamod::ui {

// Returns the values of --served-model-name, or else the model argument. It is empty if the pod
// does not show them. `engine` is assumed for a container that names none.
[[nodiscard]] std::vector<std::string> served_names_of(const kube::Pod& worker,
                                                       engines::EngineKind engine);

// Returns what a request to `engine` has before an adapter's name. SGLang takes BASE:NAME, and
// answers a bare name with the base model.
[[nodiscard]] std::string adapter_prefix_of(engines::EngineKind engine,
                                            const std::string& served_name);

}  // namespace dynamod::ui
