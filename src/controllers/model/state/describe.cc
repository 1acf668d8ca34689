#include "controllers/model/state/describe.h"

#include <algorithm>
#include <utility>

#include "base/text/duration.h"
#include "base/text/hash.h"
#include "controllers/model/state/record.h"
#include "kinds/model/canary_validation.h"
#include "kinds/model/reasons.h"
#include "kinds/model/source_validation.h"

namespace dynamod::controllers::model {

namespace {

std::string hash_or_empty(std::string_view text) {
  return text.empty() ? "" : sha256_hex(text);
}

// `allowed_source` is the hash of the spec's URI, or "" if the policy denies the spec. Only the
// prefixes of that URI are renewed in the status.
bool allows_location(const kinds::SourceRules& rules, const kinds::AcceptedVersion& accepted,
                     std::string_view allowed_source) {
  if (!rules.allow) return true;
  if (!allowed_source.empty() && accepted.source_hash == allowed_source) return true;
  const auto is_listed = [&](const std::string& prefix) {
    return std::ranges::find(*rules.allow, prefix) != rules.allow->end();
  };
  return !accepted.allowed_prefixes.empty() &&
         std::ranges::all_of(accepted.allowed_prefixes, is_listed);
}

bool meets_signature_rules(const kinds::SourceRules& rules,
                           const kinds::AcceptedVersion& accepted) {
  if (!rules.signers.empty()) return accepted.signers_hash == sha256_hex(rules.signers);
  if (rules.require_signature != true) return true;
  const bool is_only_pinned =
      accepted.integrity == lora::integrity_hash({.digest = accepted.digest});
  return !accepted.integrity.empty() && !is_only_pinned;
}

// Returns the hash of a request, or "" if it is the handled one.
std::string pending_request(std::string_view value, std::string_view handled) {
  const std::string hash = hash_or_empty(value);
  return hash == handled ? "" : hash;
}

// A canary with the stable URI exists only on request. A manifest whose canary was promoted would
// otherwise turn the next overwrite of its source into a canary.
bool has_own_files(const kinds::DynamoModel& model) {
  const kinds::DynamoModelStatus& status = model.status;
  if (!model.spec.canary->source.digest.empty()) return false;
  if (kinds::proposal_of(model).kind == kinds::Proposal::Kind::kCanaryFiles) return true;
  if (!status.accepted || !status.canary || !status.canary->accepted) return false;
  return status.canary->accepted->source_hash == status.accepted->source_hash &&
         status.canary->accepted->digest != status.accepted->digest;
}

std::string canary_request(const kinds::DynamoModel& model) {
  using enum kinds::Proposal::Kind;
  if (!kinds::has_pending_proposal(model)) return "";
  const kinds::Proposal::Kind kind = kinds::proposal_of(model).kind;
  const bool has_own_uri =
      !model.spec.source || model.spec.source->uri != model.spec.canary->source.uri;
  const bool is_meant = kind == kCanaryFiles || (kind == kAllFiles && has_own_uri);
  return is_meant ? sha256_hex(model.metadata.annotation(kinds::kReconcileAnnotation)) : "";
}

}  // namespace

Result<ModelVersion> describe_version(const kinds::SourcePolicy& policy,
                                      const std::string& name_space,
                                      const kinds::ModelSource& source) {
  TRY(lora::SourceTerms terms, kinds::source_terms(policy, name_space, source));
  ModelVersion version{
      .source = source_hash(source.uri),
      .integrity = lora::integrity_hash(terms),
      .uri = source.uri,
      .signers_hash = hash_or_empty(kinds::source_rules(policy, name_space).signers),
      .needs_agent = lora::needs_agent(terms)};
  if (kinds::has_agent_only_scheme(source.uri)) version.needs_agent = true;
  version.terms = share_terms(std::move(terms));
  return version;
}

// The spec is validated here too, because the webhook may have been unreachable.
CanaryView describe_canary(const kinds::SourcePolicy& policy, const kinds::DynamoModel& model) {
  const auto rejected = [](std::string_view reason, std::string message) {
    return CanaryView{.rejection = Obstacle{std::string(reason), std::move(message)}};
  };
  kube::Verdict verdict;
  kinds::check_canary(model.spec, verdict);
  if (!verdict.ok())
    return rejected(to_string(kinds::Reason::kInvalidSpec), kube::problems_text(verdict.problems));
  const kinds::ModelSource& source = model.spec.canary->source;
  if (model.spec.source && kinds::is_same_source(*model.spec.source, source) &&
      !has_own_files(model)) {
    return rejected(to_string(kinds::Reason::kSameSource),
                    "spec.canary.source is the same as spec.source: remove spec.canary, use "
                    "another URI or digest, or run `kubectl dynamo canary set` with that URI");
  }
  Result<ModelVersion> version = describe_version(policy, model.metadata.ns, source);
  if (version) return {.version = *std::move(version), .request = canary_request(model)};
  return rejected(to_string(lora::EndpointReason::kSourceDenied),
                  kinds::with_canary_paths("spec.source is denied: " + version.error().message));
}

SourceView describe_source(const kinds::SourcePolicy& policy, const kinds::DynamoModel& model,
                           const std::optional<Applied>& applied) {
  SourceView view;
  if (model.spec.model_type != kinds::ModelType::kLora) return view;
  const std::optional<kinds::ModelSource>& source = model.spec.source;
  Result<ModelVersion> version = ModelVersion();
  if (source) version = describe_version(policy, model.metadata.ns, *source);
  // The status has neither the URI nor the keys of the accepted version, so the policy is checked
  // against the prefixes and hashes that were stored with it.
  if (const auto& accepted = model.status.accepted) {
    const kinds::SourceRules rules = kinds::source_rules(policy, model.metadata.ns);
    view.permits_accepted = allows_location(rules, *accepted, version ? version->source : "") &&
                            meets_signature_rules(rules, *accepted);
  }
  if (!source) return view;

  const kube::ObjectMeta& metadata = model.metadata;
  view.request = pending_request(metadata.annotation(kinds::kReconcileAnnotation),
                                 applied ? std::string_view(applied->request) : "");
  view.retry = pending_request(metadata.annotation(kinds::kRetryAnnotation),
                               applied ? std::string_view(applied->retry) : "");
  if (!view.request.empty()) view.proposal = kinds::proposal_of(model);
  if (!source->interval.empty()) {
    if (const auto interval = parse_duration(source->interval)) view.interval = *interval;
  }
  if (version) {
    view.version = *std::move(version);
    if (view.interval) view.version.needs_agent = true;
    return view;
  }
  view.denial = std::move(version).error().message;
  // The status goes on describing the copies by the terms under which they were loaded.
  view.version = {.source = source_hash(source->uri),
                  .integrity = applied ? applied->integrity : "",
                  .uri = source->uri};
  return view;
}

bool policy_change_concerns(const kinds::SourcePolicy& before, const kinds::SourcePolicy& now,
                            const kinds::DynamoModel& model) {
  if (const auto history = history_of(model); history && history->last_good) return true;
  if (model.spec.canary) return true;
  const SourceView old_view = describe_source(before, model, std::nullopt);
  const SourceView new_view = describe_source(now, model, std::nullopt);
  return old_view.denial != new_view.denial ||
         !same_terms(old_view.version.terms, new_view.version.terms) ||
         old_view.permits_accepted != new_view.permits_accepted;
}

}  // namespace dynamod::controllers::model
