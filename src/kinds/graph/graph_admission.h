// The admission rules of the graph kinds, for the webhook and for the embedded API server. Objects
// may come in either version; what is said of them names the fields of theirs.
#pragma once

#include "kinds/graph/graph_validation.h"
#include "kube/wire/admission.h"

namespace dynamod::kinds {

// Pure. Requests about other operations or subresources are allowed.
[[nodiscard]] kube::AdmissionResponse admit_graph_deployment(const kube::AdmissionRequest& request);
// The same for a writer who is known otherwise than by the name of a ServiceAccount.
[[nodiscard]] kube::AdmissionResponse admit_graph_deployment_of(
    GraphWriter writer, const kube::AdmissionRequest& request);
[[nodiscard]] kube::AdmissionResponse admit_component_deployment(
    const kube::AdmissionRequest& request);

}  // namespace dynamod::kinds
