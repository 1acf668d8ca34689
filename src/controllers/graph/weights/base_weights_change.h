// Detects an edit that gives a worker other base weights, for which its adapters were not trained.
// Pure. What cannot be read from the container, such as a value from a ConfigMap, is no change.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/document/json.h"
#include "protocol/weights/pod_contract.h"

namespace dynamod::controllers::graph {

struct BaseWeights {
  std::vector<weights::Reference> managed = {};  // Empty unless the weights are managed.
  std::string model = {};     // The engine's model argument, or "" if it cannot be read.
  std::string revision = {};  // "main" without --revision, or "" if it cannot be read.

  friend bool operator==(const BaseWeights&, const BaseWeights&) = default;
};

// `main_container` is that of a component, with its graph's variables, or that of a running pod.
// `weights_annotation` is the value of weights::kAnnotation, or "" if there is none.
[[nodiscard]] BaseWeights read_base_weights(const json::object& main_container,
                                            std::string_view weights_annotation);

// Returns a message that names the change, its effect on adapters and the guide to follow. Returns
// nothing if the weights stay the same, as far as the two values show.
[[nodiscard]] std::optional<std::string> base_weights_warning(const BaseWeights& before,
                                                              const BaseWeights& after);

}  // namespace dynamod::controllers::graph
