#include "kinds/model/proposal.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/text/hash.h"
#include "base/text/utf8.h"
#include "kinds/model/assessment.h"
#include "kube/decode.h"
#include "kube/encode.h"

namespace dynamod::kinds {

namespace {

constexpr std::string_view kFilesWord = "files";
constexpr std::string_view kCanaryWord = "canary";
constexpr std::string_view kVersionWord = "version";

bool is_unanswered(const DynamoModel& model, std::string_view annotation, std::string_view answer) {
  const std::string_view value = model.metadata.annotation(annotation);
  return !value.empty() && cut_utf8(value, kHandledRequestBytesMax) != answer;
}

// Returns the content that dynamod.dev/applied records for this source, if it records any.
std::optional<SeenFiles> recorded_files(const DynamoModel& model, const std::string& source) {
  const auto applied = decode_json(model.metadata.annotation(kAppliedAnnotation));
  if (!applied || string_at(*applied, "source") != source) return std::nullopt;
  SeenFiles files{source, string_at(*applied, "revision"), string_at(*applied, "digest")};
  if (files.revision.empty() && files.digest.empty()) return std::nullopt;
  return files;
}

bool is_content_of(const SeenFiles& files, const AcceptedVersion& accepted) {
  if (files.source != accepted.source_hash) return false;
  if (!files.digest.empty() && !accepted.digest.empty()) return files.digest == accepted.digest;
  return accepted.revision.empty() || files.revision == accepted.revision;
}

}  // namespace

std::string encode_proposal(const Proposal& proposal, std::string_view token) {
  using enum Proposal::Kind;
  if (proposal.kind == kAllFiles) return std::string(token);
  if (proposal.kind == kCanaryFiles) return fmt::format("{} {}", kCanaryWord, token);
  if (proposal.kind == kFiles && proposal.digest.empty())
    return fmt::format("{} {}", kFilesWord, token);
  return fmt::format("{}={} {}", proposal.kind == kFiles ? kFilesWord : kVersionWord,
                     proposal.digest, token);
}

Proposal proposal_of(const DynamoModel& model) {
  using enum Proposal::Kind;
  const std::string_view value = model.metadata.annotation(kReconcileAnnotation);
  const std::string_view word = value.substr(0, value.find(' '));
  if (word == kFilesWord) return {kFiles};
  if (word == kCanaryWord) return {kCanaryFiles};
  const std::size_t equals = word.find('=');
  const std::string_view name = word.substr(0, equals);
  if (equals == std::string_view::npos || (name != kFilesWord && name != kVersionWord)) return {};
  const std::string_view digest = word.substr(equals + 1);
  if (!lora::is_content_digest(digest)) return {kVersion};
  return {name == kFilesWord ? kFiles : kVersion, std::string(digest)};
}

bool has_pending_proposal(const DynamoModel& model) {
  return is_unanswered(model, kReconcileAnnotation, model.status.last_handled_reconcile_at);
}

bool has_pending_retry(const DynamoModel& model) {
  return is_unanswered(model, kRetryAnnotation, model.status.last_handled_retry.view());
}

bool is_update_pending(const DynamoModel& model) {
  const auto& accepted = model.status.accepted;
  if (!accepted) return false;
  if (accepts_other_source(model, model.status)) return true;
  const std::optional<SeenFiles> wanted = recorded_files(model, accepted->source_hash);
  return wanted && !is_content_of(*wanted, *accepted);
}

std::vector<SeenFiles> seen_of(const DynamoModel& model) {
  const std::string_view annotation = model.metadata.annotation(kSeenAnnotation);
  if (annotation.empty()) return {};
  const auto document = decode_json(annotation);
  if (!document || !document->is_array()) return {};
  std::vector<SeenFiles> seen;
  for (const json::value& entry : document->get_array()) {
    auto files = kube::from_json<SeenFiles>(entry);
    if (files && seen.size() < kSeenSourcesMax) seen.push_back(*std::move(files));
  }
  return seen;
}

std::string encode_seen(const std::vector<SeenFiles>& seen) {
  json::array entries;
  for (const SeenFiles& files : seen) entries.push_back(kube::to_json(files));
  return encode_json(entries);
}

SeenFiles last_seen(const DynamoModel& model) {
  if (!model.spec.source) return {};
  const std::string source = sha256_hex(model.spec.source->uri);
  const std::vector<SeenFiles> seen = seen_of(model);
  if (const auto entry = std::ranges::find(seen, source, &SeenFiles::source); entry != seen.end())
    return *entry;
  const auto& accepted = model.status.accepted;
  std::optional<SeenFiles> wanted = recorded_files(model, source);
  if (wanted && !(accepted && !accepted->revision.empty() && is_content_of(*wanted, *accepted)))
    return *std::move(wanted);
  if (!accepted || accepted->source_hash != source) return {source};
  return {source, accepted->revision, accepted->digest};
}

}  // namespace dynamod::kinds
