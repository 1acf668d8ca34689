// The status has neither the URI nor the keys of an accepted version, so one that the spec has
// moved on from is judged by the prefixes and hashes that were stored with it.
#include "controllers/model/state/describe.h"

#include <algorithm>
#include <utility>

#include "base/text/duration.h"
#include "base/text/hash.h"
#include "controllers/model/state/record.h"
#include "kinds/model/source_validation.h"

namespace dynamod::controllers::model {

namespace {

std::string hash_or_empty(std::string_view text) {
  return text.empty() ? "" : sha256_hex(text);
}

// `allowed_uri` is the spec's URI, or "" if the policy denies the spec. Only the prefixes of that
// URI are renewed in the status.
bool allows_location(const kinds::SourceRules& rules, const kinds::AcceptedVersion& accepted,
                     std::string_view allowed_uri) {
  if (!rules.allow) return true;
  if (!allowed_uri.empty() && accepted.source_hash == source_hash(allowed_uri)) return true;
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

}  // namespace

SourceView describe_source(const kinds::SourcePolicy& policy, const kinds::DynamoModel& model,
                           const std::optional<Applied>& applied) {
  SourceView view;
  if (model.spec.model_type != kinds::ModelType::kLora) return view;
  const std::optional<kinds::ModelSource>& source = model.spec.source;
  const kinds::SourceRules rules = kinds::source_rules(policy, model.metadata.ns);
  Result<lora::SourceTerms> terms = lora::SourceTerms();
  if (source) terms = kinds::source_terms(policy, model.metadata.ns, *source);
  if (const auto& accepted = model.status.accepted) {
    const std::string_view uri = source && terms ? std::string_view(source->uri) : "";
    view.permits_accepted =
        allows_location(rules, *accepted, uri) && meets_signature_rules(rules, *accepted);
  }
  if (!source) return view;
  view.request = hash_or_empty(model.metadata.annotation(kinds::kReconcileAnnotation));
  if (applied && applied->request == view.request) view.request.clear();
  if (!source->interval.empty()) {
    if (const auto interval = parse_duration(source->interval)) view.interval = *interval;
  }
  if (!terms) {
    view.denial = std::move(terms).error().message;
    // The status goes on describing the copies by the terms under which they were loaded.
    if (applied) view.integrity = applied->integrity;
    return view;
  }
  view.integrity = lora::integrity_hash(*terms);
  view.signers_hash = hash_or_empty(rules.signers);
  view.needs_agent =
      needs_enforcement(*terms) || view.interval || kinds::has_agent_only_scheme(source->uri);
  if (*terms != lora::SourceTerms())
    view.terms = std::make_shared<const lora::SourceTerms>(*std::move(terms));
  return view;
}

bool policy_change_concerns(const kinds::SourcePolicy& before, const kinds::SourcePolicy& now,
                            const kinds::DynamoModel& model) {
  if (const auto history = history_of(model); history && history->last_good) return true;
  if (model.spec.canary) return true;
  const SourceView old_view = describe_source(before, model, std::nullopt);
  const SourceView new_view = describe_source(now, model, std::nullopt);
  return old_view.denial != new_view.denial || !same_terms(old_view.terms, new_view.terms) ||
         old_view.permits_accepted != new_view.permits_accepted;
}

}  // namespace dynamod::controllers::model
