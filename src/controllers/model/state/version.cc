#include "controllers/model/state/version.h"

#include <utility>

namespace dynamod::controllers::model {

namespace {

lora::SourceTerms terms_of(const ModelVersion& version) {
  return version.terms ? *version.terms : lora::SourceTerms();
}

}  // namespace

Match compare(const ModelVersion& held, const ModelVersion& wanted) {
  if (held.source != wanted.source || held.integrity != wanted.integrity)
    return Match::kOtherSource;
  if (!held.names_content() || !wanted.names_content()) return Match::kSame;
  const bool is_same = held.digest.empty() || wanted.digest.empty()
                           ? held.revision == wanted.revision
                           : held.digest == wanted.digest;
  return is_same ? Match::kSame : Match::kOtherContent;
}

ModelVersion from_status(const kinds::AcceptedVersion& accepted) {
  const lora::SourceTerms terms = accepted.terms();
  return {.source = accepted.source_hash,
          .integrity = accepted.integrity.str(),
          .revision = accepted.revision,
          .digest = accepted.digest,
          .terms = share_terms(terms),
          .signers_hash = accepted.signers_hash.str(),
          .needs_agent = lora::needs_agent(terms)};
}

kinds::AcceptedVersion to_status(const ModelVersion& version, std::string model_name) {
  return {.model_name = std::move(model_name),
          .source_hash = version.source,
          .revision = version.revision,
          .digest = version.digest,
          .secret_name = std::string(version.secret()),
          .allowed_prefixes = version.terms ? version.terms->allowed : std::vector<std::string>(),
          .integrity = version.integrity,
          .signers_hash = version.signers_hash,
          .within = version.terms ? version.terms->within : std::vector<std::string>()};
}

ModelVersion with_secret(ModelVersion version, std::string_view secret) {
  lora::SourceTerms terms = terms_of(version);
  terms.secret = secret;
  version.terms = share_terms(std::move(terms));
  return version;
}

std::string integrity_with(const ModelVersion& version, std::string_view digest) {
  if (version.is_pinned()) return version.integrity;
  lora::SourceTerms terms = terms_of(version);
  terms.digest = digest;
  return lora::integrity_hash(terms);
}

lora::SourceTerms demand_terms(const ModelVersion& version) {
  lora::SourceTerms terms = terms_of(version);
  terms.trust.clear();
  terms.digest = version.digest;
  return terms;
}

std::optional<ModelVersion> with_canary_files(const kinds::DynamoModel& model,
                                              ModelVersion version) {
  const auto& status = model.status.canary;
  if (!status || !status->accepted || status->accepted->revision.empty() ||
      status->accepted->source_hash != version.source)
    return std::nullopt;
  // Release 0.5.0 stored the digest of an unpinned canary only beside the accepted version.
  const std::string& digest =
      status->accepted->digest.empty() ? status->digest : status->accepted->digest;
  if (version.is_pinned() && terms_of(version).digest != digest) return std::nullopt;
  version.revision = status->accepted->revision;
  version.digest = digest;
  return version;
}

std::optional<ModelVersion> as_accepted_canary(const kinds::DynamoModel& model,
                                               const ModelVersion& version) {
  std::optional<ModelVersion> files = with_canary_files(model, version);
  if (!files) return std::nullopt;
  const ModelVersion canary = from_status(*model.status.canary->accepted);
  if (!has_same_source(canary, version) || canary.secret() != version.secret()) files.reset();
  return files;
}

}  // namespace dynamod::controllers::model
