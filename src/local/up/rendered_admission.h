// The embedded API server's counterpart of the webhook's dry runs: it validates the objects of a
// graph or a component with its own rules for built-in kinds.
#pragma once

#include <functional>

#include "kube/wire/admission.h"

namespace dynamod::cli {

// Whether the API server has a kind now. Empty: it has no CRDs of other projects.
using ServesKind = std::function<bool(const kube::ResourceType&)>;

// Returns `first`, the response of the kind's own rules, if that is a refusal.
[[nodiscard]] kube::AdmissionResponse admit_rendered(const kube::AdmissionRequest& request,
                                                     kube::AdmissionResponse first,
                                                     const ServesKind& serves);

}  // namespace dynamod::cli
