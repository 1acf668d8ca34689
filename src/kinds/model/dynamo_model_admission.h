// The admission rule of DynamoModel, for the webhook and for the embedded API server: validation on
// create, and on update when the spec changed and the object is not being deleted.
#pragma once

#include "kinds/model/source_policy.h"
#include "kube/wire/admission.h"

namespace dynamod::kinds {

// Pure. Requests about other operations or subresources are allowed.
[[nodiscard]] kube::AdmissionResponse admit_dynamo_model(const kube::AdmissionRequest& request);

// The same, and a source that is new or has changed must pass `policy`. So a stricter policy never
// blocks another change of an existing model, or its deletion.
[[nodiscard]] kube::AdmissionResponse admit_dynamo_model_under(const SourcePolicy& policy,
                                                               const kube::AdmissionRequest& request);

}  // namespace dynamod::kinds
