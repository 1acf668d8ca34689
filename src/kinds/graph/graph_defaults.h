// What graphs and components are completed with when they are written, before anything looks at
// them: in the embedded API server by these functions, on a cluster by the mutating webhook.
#pragma once

#include "base/document/json.h"
#include "kube/wire/admission.h"

namespace dynamod::kinds {

// Of either version. `before` is null when the object is new. What its user wrote stays; replicas
// that he leaves to a scaling adapter stay as they are.
void set_graph_defaults(json::object& graph, const json::object* before);
void set_component_defaults(json::object& component, const json::object* before);

// The same as a webhook answers it. It never refuses.
[[nodiscard]] kube::AdmissionResponse complete_graph_deployment(
    const kube::AdmissionRequest& request);
[[nodiscard]] kube::AdmissionResponse complete_component_deployment(
    const kube::AdmissionRequest& request);

}  // namespace dynamod::kinds
