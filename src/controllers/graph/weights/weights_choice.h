// Which base DynamoModels a worker starts from, by its annotations. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "kinds/graph/graph_component.h"
#include "kube/metadata.h"
#include "protocol/weights/pod_contract.h"

namespace dynamod::controllers::graph {

// The value of weights::kAnnotation, valid or not. Returns "" if it is absent, empty or "false".
[[nodiscard]] std::string weights_annotation(const kube::Labels& annotations);

// Whether the component is a worker whose pod template has such a value.
[[nodiscard]] bool has_managed_weights(const kinds::Component& component);

// Gives a worker the weights annotations of its graph or its component deployment, unless it has
// its own.
void inherit_weights(kinds::Component& component, const kube::ObjectMeta& owner);

struct WeightsChoice {
  std::string annotation = {};
  std::vector<weights::Reference> references = {};  // the DynamoModels that it names
  std::optional<std::int64_t> size_bytes = {};
};

// Parses the annotations of a component for which has_managed_weights() holds. A failure is
// kInvalid, and its message names the annotation and the expected form.
[[nodiscard]] Result<WeightsChoice> read_weights_choice(const kinds::Component& component);

}  // namespace dynamod::controllers::graph
