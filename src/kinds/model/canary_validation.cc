// The canary's source is validated as the source of a copy of the spec, so no rule can miss it.
#include "kinds/model/canary_validation.h"

#include <utility>

#include <boost/algorithm/string/replace.hpp>

#include "kinds/model/dynamo_model_validation.h"

namespace dynamod::kinds {

namespace {

void check_canary_source(const DynamoModelSpec& spec, kube::Verdict& verdict) {
  DynamoModelSpec promoted = spec;
  promoted.source = spec.canary->source;
  kube::Verdict found = validate_spec(promoted);
  for (kube::Problem& problem : found.problems) {
    if (!problem.path.starts_with("spec.source")) continue;
    problem.path = with_canary_paths(std::move(problem.path));
    verdict.problems.push_back(std::move(problem));
  }
  for (std::string& warning : found.warnings) {
    // A canary needs the agent whatever its source is.
    if (warning.contains("Dynamo's own workers")) continue;
    verdict.warnings.push_back(with_canary_paths(std::move(warning)));
  }
}

}  // namespace

void check_canary(const DynamoModelSpec& spec, kube::Verdict& verdict) {
  if (!spec.canary) return;
  const Canary& canary = *spec.canary;
  if (spec.model_type != ModelType::kLora) {
    verdict.problems.push_back({.path = "spec.canary",
                                .kind = kube::Problem::Kind::kForbidden,
                                .detail = R"(is allowed only when spec.modelType is "lora")"});
    return;
  }
  check_canary_source(spec, verdict);
  if (canary.weight < 0 || canary.weight > kCanaryWeightMax) {
    verdict.problems.push_back(kube::invalid("spec.canary.weight", std::to_string(canary.weight),
                                             "must be a percentage from 0 to 100"));
  }
  if (!canary.source.interval.empty()) {
    verdict.warnings.emplace_back(
        "spec.canary.source.interval: applies only after the promotion: a canary keeps to one "
        "revision");
  }
  if (spec.source && !canary.source.digest.empty() && spec.source->uri == canary.source.uri &&
      spec.source->digest == canary.source.digest) {
    verdict.warnings.emplace_back(
        "spec.canary.source: is the same as spec.source, so it has no effect: remove spec.canary, "
        "or use another URI or digest");
  }
}

bool is_same_source(const ModelSource& stable, const ModelSource& canary) {
  return stable.uri == canary.uri && (canary.digest.empty() || stable.digest == canary.digest);
}

std::string with_canary_paths(std::string text) {
  boost::replace_all(text, "spec.source", "spec.canary.source");
  return text;
}

}  // namespace dynamod::kinds
