// A component of the type `epp` runs an endpoint picker of the Gateway API Inference Extension:
// the user's image, which the cluster's gateway asks for a worker. Pure.
#pragma once

#include "controllers/graph/names.h"
#include "controllers/graph/render/wanted.h"

namespace dynamod::controllers::graph {

// Adds the picker's arguments, probes, volumes and ServiceAccount to the component's pod template,
// where the user has not written them.
void complete_picker(kinds::Component& picker, const Place& place);

[[nodiscard]] kube::ObjectKey pool_key(const kube::ObjectKey& graph);

// The pool of the graph's workers, with the component at `picker` as its endpoint picker.
[[nodiscard]] Wanted render_inference_pool(const Place& picker);

}  // namespace dynamod::controllers::graph
