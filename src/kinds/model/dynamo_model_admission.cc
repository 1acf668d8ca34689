// From an admission request to the verdict of the validation.
#include "kinds/model/dynamo_model_admission.h"

#include <algorithm>

#include "kinds/model/canary_validation.h"
#include "kinds/model/dynamo_model.h"
#include "kinds/model/dynamo_model_validation.h"
#include "kinds/settings/ignored_settings.h"
#include "kube/decode.h"

namespace dynamod::kinds {

namespace {

void check_policy(const SourcePolicy& policy, const kube::AdmissionRequest& request,
                  kube::Verdict& verdict) {
  std::vector<kube::Problem> ignored;  // the validation reports those that matter
  const auto model = kube::from_json<DynamoModel>(request.object, ignored);
  const auto old_model = kube::from_json<DynamoModel>(request.old_object, ignored);
  verdict.problems = added_unknown_settings(old_model, model);
  if (!verdict.ok()) return;
  const std::vector<std::string> known = ignored_model_settings(old_model.metadata);
  for (std::string& warning : ignored_model_settings(model.metadata)) {
    if (std::ranges::count(known, warning) == 0) verdict.warnings.push_back(std::move(warning));
  }
  if (may_lack_lora_type(model) && model.spec != old_model.spec) {
    verdict.warnings.push_back(
        "spec.modelType is base, so spec.source is not loaded as an adapter. " +
        std::string(kLoraTypeAdvice));
  }
  const auto& source = model.spec.source;
  // A base model's source is not read unless a workload names it.
  if (model.spec.model_type == ModelType::kBase && source && source != old_model.spec.source) {
    if (const auto terms = source_terms(policy, request.ns, *source); !terms)
      verdict.warnings.push_back("no workload can get weights from spec.source: " +
                                 terms.error().message);
  }
  if (model.spec.model_type != ModelType::kLora || !source) return;
  if (old_model.metadata.deleting()) return;
  const auto forbid = [&](std::string path, std::string detail) {
    verdict.problems.push_back({.path = std::move(path),
                                .kind = kube::Problem::Kind::kForbidden,
                                .detail = std::move(detail)});
  };
  if (source != old_model.spec.source) {
    if (const auto terms = source_terms(policy, request.ns, *source); !terms)
      forbid("spec.source", terms.error().message);
  }
  const auto& canary = model.spec.canary;
  const auto& old_canary = old_model.spec.canary;
  if (!canary || (old_canary && old_canary->source == canary->source)) return;
  if (const auto terms = source_terms(policy, request.ns, canary->source); !terms)
    forbid("spec.canary.source", with_canary_paths(terms.error().message));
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
