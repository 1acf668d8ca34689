// Labels and annotations of what is made for a component.
#pragma once

#include <optional>

#include "controllers/graph/names.h"
#include "controllers/graph/render/env.h"

namespace dynamod::controllers::graph {

// What the user wrote for the pods, under what Dynamo's parts look for.
struct ComponentLabels {
  kube::Labels deployment = {};
  kube::Labels pods = {};
  kube::Labels service = {};
  kube::Labels annotations = {};  // of all three
  // Selects the pods of the component, for its Service.
  kube::Labels selector = {};
};

[[nodiscard]] ComponentLabels component_labels(const kinds::DynamoComponentDeployment& deployment,
                                               const Place& place);

}  // namespace dynamod::controllers::graph
