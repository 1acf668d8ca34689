// From an admission request to the verdict of the validation.
#include "kinds/model/dynamo_model_admission.h"

#include "kinds/model/dynamo_model.h"
#include "kinds/model/dynamo_model_validation.h"
#include "kube/decode.h"

namespace dynamod::kinds {

namespace {

void check_policy(const SourcePolicy& policy, const kube::AdmissionRequest& request,
                  kube::Verdict& verdict) {
  std::vector<kube::Problem> ignored;  // the validation reports those that matter
  const auto model = kube::from_json<DynamoModel>(request.object, ignored);
  const auto old_model = kube::from_json<DynamoModel>(request.old_object, ignored);
  const auto& source = model.spec.source;
  if (model.spec.model_type != ModelType::kLora || !source) return;
  if (old_model.metadata.deleting() || source == old_model.spec.source) return;
  if (const auto terms = source_terms(policy, request.ns, *source); !terms) {
    verdict.problems.push_back({.path = "spec.source",
                                .kind = kube::Problem::Kind::kForbidden,
                                .detail = terms.error().message});
  }
}

}  // namespace

kube::AdmissionResponse admit_dynamo_model(const kube::AdmissionRequest& request) {
  return admit_dynamo_model_under({}, request);
}

kube::AdmissionResponse admit_dynamo_model_under(const SourcePolicy& policy,
                                                 const kube::AdmissionRequest& request) {
  const bool writes = request.operation == kube::Operation::kCreate ||
                      request.operation == kube::Operation::kUpdate;
  if (!writes || !request.sub_resource.empty()) return {};
  kube::Verdict verdict = validate_model_json(request.object, request.old_object);
  if (verdict.ok()) check_policy(policy, request, verdict);
  return kube::admission_response(DynamoModel::kType, request.name, verdict);
}

}  // namespace dynamod::kinds
