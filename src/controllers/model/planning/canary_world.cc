// The spec is validated here too, because the webhook may have been unreachable.
#include "controllers/model/planning/canary_world.h"

#include <utility>

#include "base/text/hash.h"
#include "controllers/model/planning/promotion.h"
#include "kinds/model/canary_validation.h"

namespace dynamod::controllers::model {

namespace {

std::optional<Obstacle> canary_pause(const ModelWorld& world) {
  if (world.model->spec.suspend)
    return Obstacle{"Suspended", "The canary is loaded when spec.suspend is removed"};
  if (world.discovery_failure || !world.problems.empty())
    return Obstacle{"Waiting", "The canary waits for the model: see the condition Ready"};
  return std::nullopt;
}

std::expected<lora::SourceTerms, Obstacle> canary_terms(const kinds::DynamoModel& model,
                                                        const kinds::SourcePolicy& policy) {
  kube::Verdict verdict;
  kinds::check_canary(model.spec, verdict);
  if (!verdict.ok())
    return std::unexpected(Obstacle{"InvalidSpec", kube::problems_text(verdict.problems)});
  const kinds::ModelSource& source = model.spec.canary->source;
  if (model.spec.source && kinds::is_same_source(*model.spec.source, source)) {
    return std::unexpected(Obstacle{"SameSource",
                                    "spec.canary.source is the same as spec.source: remove "
                                    "spec.canary, use another URI, or pin both to different "
                                    "digests"});
  }
  Result<lora::SourceTerms> terms = kinds::source_terms(policy, model.metadata.ns, source);
  if (terms) return *std::move(terms);
  return std::unexpected(Obstacle{
      "SourceDenied", kinds::with_canary_paths("spec.source is denied: " + terms.error().message)});
}

}  // namespace

CanaryWorld describe_canary(const ModelWorld& world, const kinds::SourcePolicy& policy,
                            std::optional<kinds::AcceptedVersion> stable) {
  const kinds::DynamoModel& model = *world.model;
  CanaryWorld canary{.model = world.model, .stable = std::move(stable)};
  const kinds::AcceptedVersion* promoted = promoted_version(world);
  if (promoted != nullptr && canary.stable && !has_same_content(*promoted, *canary.stable)) {
    canary.promoted = *promoted;
    canary.promoted->model_name = canary.stable->model_name;
    canary.promoted->allowed_prefixes.clear();
    if (world.source.terms) canary.promoted->allowed_prefixes = world.source.terms->allowed;
  }
  if (!model.spec.canary) return canary;
  auto terms = canary_terms(model, policy);
  if (!terms) {
    canary.rejection = std::move(terms).error();
    return canary;
  }
  canary.terms = *std::move(terms);
  canary.pause = canary_pause(world);
  const std::string signers = kinds::source_rules(policy, model.metadata.ns).signers;
  if (!signers.empty()) canary.signers_hash = sha256_hex(signers);
  if (has_accepted_canary_of(model, model.spec.canary->source.uri, canary.terms))
    canary.stored = model.status.canary->accepted;
  return canary;
}

bool has_same_content(const kinds::AcceptedVersion& a, const kinds::AcceptedVersion& b) {
  return a.source_hash == b.source_hash && a.integrity == b.integrity;
}

}  // namespace dynamod::controllers::model
