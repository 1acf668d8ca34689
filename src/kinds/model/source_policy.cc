// Derives the terms of one source from the rules of its namespace.
#include "kinds/model/source_policy.h"

#include <algorithm>
#include <utility>

#include <boost/algorithm/string/replace.hpp>
#include <fmt/format.h>

#include "protocol/lora/source_prefix.h"

namespace dynamod::kinds {

namespace {

std::string join_pem(const std::string& first, const std::string& second) {
  return first.empty() || second.empty() ? first + second : first + "\n" + second;
}

// A redirect or a symbolic link may lead from one prefix to another. No redirect leaves https.
bool can_matter(std::string_view prefix, std::string_view uri) {
  if (uri.starts_with("http://")) return prefix.starts_with("http");
  for (const std::string_view scheme : {"https://", "file://"}) {
    if (uri.starts_with(scheme)) return prefix.starts_with(scheme);
  }
  return lora::is_under_prefix(uri, prefix);
}

Result<std::vector<std::string>> binding_prefixes(std::vector<std::string> prefixes,
                                                  std::string_view ns, std::string_view uri) {
  if (!lora::is_under_any_prefix(uri, prefixes)) {
    return fail(Error::Kind::kForbidden,
                fmt::format("the source policy {} in namespace {}: use an allowed source, or ask "
                            "an administrator to add its prefix to \"allow\"",
                            lora::allowed_prefixes_text(prefixes), ns));
  }
  std::erase_if(prefixes, [uri](const std::string& prefix) { return !can_matter(prefix, uri); });
  std::ranges::sort(prefixes);
  prefixes.erase(std::ranges::unique(prefixes).begin(), prefixes.end());
  return prefixes;
}

Result<std::vector<std::string>> trust_bundles(const SourceRules& rules, std::string_view ns,
                                               const std::optional<SourceVerify>& verify) {
  std::vector<std::string> trust;
  if (verify) trust.push_back(join_pem(verify->public_key, verify->certificate_authority));
  trust.push_back(rules.signers);
  std::erase(trust, "");
  if (!trust.empty() || (!verify && rules.require_signature != true)) return trust;
  return fail(Error::Kind::kForbidden,
              fmt::format("the source policy {} in namespace {}: set spec.source.verify.publicKey "
                          "or spec.source.verify.certificateAuthority",
                          verify ? "has no \"signers\"" : "has \"requireSignature\"", ns));
}

}  // namespace

// The namespace's own prefixes come first, so a refusal shows them.
SourceRules source_rules(const SourcePolicy& policy, std::string_view ns) {
  const auto own = policy.namespaces.find(ns);
  SourceRules rules = own == policy.namespaces.end() ? SourceRules() : own->second;
  if (const auto& shared = policy.cluster.allow) {
    if (!rules.allow) rules.allow.emplace();
    rules.allow->insert(rules.allow->end(), shared->begin(), shared->end());
  }
  if (rules.allow) {
    for (std::string& prefix : *rules.allow) boost::replace_all(prefix, kNamespacePlaceholder, ns);
  }
  if (!rules.require_signature) rules.require_signature = policy.cluster.require_signature;
  rules.signers = join_pem(rules.signers, policy.cluster.signers);
  return rules;
}

Result<lora::SourceTerms> source_terms(const SourcePolicy& policy, std::string_view ns,
                                       const ModelSource& source) {
  SourceRules rules = source_rules(policy, ns);
  lora::SourceTerms terms{.secret = source.secret_ref ? source.secret_ref->name : "",
                          .digest = source.digest,
                          .within = source.within};
  if (rules.allow) {
    TRY(terms.allowed, binding_prefixes(std::move(*rules.allow), ns, source.uri));
  }
  TRY(terms.trust, trust_bundles(rules, ns, source.verify));
  return terms;
}

void CurrentSourcePolicy::set(SourcePolicy policy) {
  if (policy == policy_) return;
  policy_ = std::move(policy);
  if (on_change_) on_change_();
}

}  // namespace dynamod::kinds
