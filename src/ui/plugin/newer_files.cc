#include "ui/plugin/newer_files.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "adapter/cache/digest.h"
#include "adapter/revision.h"
#include "base/text/timestamp.h"
#include "kinds/model/assessment.h"
#include "kinds/model/proposal.h"
#include "protocol/lora/source_uri.h"

namespace dynamod::ui {

namespace {

// Returns the directory of a model that `set` would update. A model with an interval updates
// itself, and one that was never loaded takes the present files anyway.
std::optional<lora::SourceUri> directory_to_compare(const kinds::DynamoModel& model) {
  const auto& source = model.spec.source;
  const auto& accepted = model.status.accepted;
  if (!source || !source->digest.empty() || !source->interval.empty() || !accepted ||
      accepted->digest.empty() || kinds::is_parked(model.metadata) ||
      kinds::has_pending_request(model) || kinds::accepts_other_source(model, model.status))
    return std::nullopt;
  auto uri = lora::parse_source_uri(source->uri);
  if (!uri || uri->scheme != lora::SourceScheme::kFile) return std::nullopt;
  return *std::move(uri);
}

bool were_proposed(const kinds::DynamoModel& model, const adapter::Snapshot& listed) {
  const std::optional<WallTime> proposed_at = files_proposed_at(model);
  return std::ranges::all_of(listed.files, [&proposed_at](const adapter::SourceFile& file) {
    return proposed_at && file.written_at && *file.written_at < *proposed_at;
  });
}

bool is_known_content(const kinds::DynamoModel& model, const std::string& digest) {
  const auto& canary = model.status.canary;
  return digest == kinds::last_seen(model).digest ||
         (model.status.accepted && digest == model.status.accepted->digest) ||
         (canary && canary->accepted && digest == canary->accepted->digest);
}

Async<std::string> hash_listed_files(adapter::Source* directories, lora::SourceUri uri,
                                     std::vector<adapter::SourceFile> files) {
  std::vector<adapter::FileDigest> digests;
  for (const adapter::SourceFile& file : files) {
    const adapter::ByteRange whole{.begin = 0, .end = file.size};
    CO_TRY(const adapter::OpenRange opened, co_await directories->open(uri, file, whole));
    adapter::Sha256 hash;
    while (true) {
      CO_TRY(const std::optional<std::string> piece, co_await opened.body->next());
      if (!piece) break;
      hash.add(*piece);
    }
    digests.push_back({.name = file.name, .size = file.size, .sha256 = hash.hex()});
  }
  co_return "sha256:" + adapter::content_digest(std::move(digests));
}

}  // namespace

std::optional<WallTime> files_proposed_at(const kinds::DynamoModel& model) {
  const std::string_view value = model.metadata.annotation(kinds::kReconcileAnnotation);
  std::string_view time = value.substr(value.rfind(' ') + 1);
  const kinds::Proposal proposal = kinds::proposal_of(model);
  const auto& canary = model.spec.canary;
  const bool is_for_other_uri = proposal.kind == kinds::Proposal::Kind::kCanaryFiles && canary &&
                                model.spec.source && canary->source.uri != model.spec.source->uri;
  if (time.starts_with(kRefusedTokenWord)) {
    time.remove_prefix(kRefusedTokenWord.size());
  } else if (!proposal.digest.empty() || is_for_other_uri) {
    return std::nullopt;
  }
  const Result<WallTime> parsed = parse_time(time);
  return parsed ? std::optional(*parsed) : std::nullopt;
}

Task<std::set<std::string>> find_newer_files(adapter::Source* directories,
                                             std::vector<kinds::DynamoModel> models,
                                             std::uint64_t hashed_bytes_max) {
  std::set<std::string> uids;
  for (const kinds::DynamoModel& model : models) {
    const std::optional<lora::SourceUri> uri = directory_to_compare(model);
    if (!uri) continue;
    const Result<adapter::Snapshot> listed = co_await directories->look(*uri);
    if (!listed || were_proposed(model, *listed)) continue;
    const std::string last_read = kinds::last_seen(model).revision;
    // Stored revisions of format 6 and earlier cover no samples.
    adapter::Snapshot unsampled = *listed;
    for (adapter::SourceFile& file : unsampled.files) file.sample.clear();
    if (adapter::revision_of(uri->scheme, *listed) == last_read ||
        adapter::revision_of(uri->scheme, unsampled) == last_read)
      continue;
    std::uint64_t size_bytes = 0;
    for (const adapter::SourceFile& file : listed->files) size_bytes += file.size;
    if (listed->form != adapter::Snapshot::Form::kFiles || size_bytes > hashed_bytes_max) {
      // A revision that was made from a digest says nothing about a listing.
      if (last_read.starts_with("files-")) uids.insert(model.metadata.uid);
      continue;
    }
    hashed_bytes_max -= size_bytes;
    const Result<std::string> digest = co_await hash_listed_files(directories, *uri, listed->files);
    if (digest && !is_known_content(model, *digest)) uids.insert(model.metadata.uid);
  }
  co_return uids;
}

}  // namespace dynamod::ui
