#include "kinds/model/snapshots.h"

#include <algorithm>
#include <utility>

#include "kube/decode.h"
#include "kube/encode.h"
#include "protocol/lora/source_uri.h"

namespace dynamod::kinds {

const Snapshot* Snapshots::last_seen(std::string_view uri) const {
  const auto found = std::ranges::find(entries, uri, &Snapshot::uri);
  return found == entries.end() ? nullptr : &*found;
}

const Snapshot* Snapshots::find(std::string_view uri, std::string_view digest) const {
  const auto found = std::ranges::find_if(
      entries, [&](const Snapshot& one) { return one.uri == uri && one.digest == digest; });
  return found == entries.end() ? nullptr : &*found;
}

bool Snapshots::has_pinned(const ModelSource& source) const {
  return !source.digest.empty() && find(source.uri, source.digest) != nullptr;
}

std::string Snapshots::digest_of(const ModelSource& source) const {
  if (!source.digest.empty() || !takes_snapshots(source)) return source.digest;
  const auto found = std::ranges::find_if(
      entries, [&](const Snapshot& one) { return one.uri == source.uri && one.loaded; });
  return found == entries.end() ? "" : found->digest;
}

void Snapshots::note_seen(Snapshot seen, const DynamoModelSpec& spec) {
  if (const Snapshot* known = find(seen.uri, seen.digest)) seen.loaded |= known->loaded;
  std::erase_if(entries, [&](const Snapshot& one) {
    return one.uri == seen.uri && (one.digest == seen.digest || one.digest.empty());
  });
  entries.insert(entries.begin(), std::move(seen));
  const auto is_used = [&](const Snapshot& one) {
    return (spec.source && one.digest == digest_of(*spec.source)) ||
           (spec.canary && one.digest == spec.canary->source.digest);
  };
  for (std::size_t last = entries.size() - 1; last > 0 && entries.size() > kSnapshotsMax; --last) {
    if (!is_used(entries[last])) entries.erase(entries.begin() + static_cast<std::ptrdiff_t>(last));
  }
}

void Snapshots::note_loaded(const std::string& uri, const std::string& digest) {
  if (find(uri, digest) == nullptr) entries.push_back({.uri = uri, .digest = digest});
  for (Snapshot& one : entries) {
    if (one.uri == uri) one.loaded = one.digest == digest;
  }
}

void Snapshots::forget(std::string_view digest) {
  std::erase_if(entries, [&](const Snapshot& one) { return one.digest == digest; });
}

std::optional<Snapshots> parse_snapshots(std::string_view text) {
  if (text.empty()) return std::nullopt;
  const auto document = decode_json(text);
  if (!document) return std::nullopt;
  std::vector<kube::Problem> problems;
  auto snapshots = kube::from_json<Snapshots>(*document, problems);
  if (!problems.empty() || snapshots.version != Snapshots().version) return std::nullopt;
  return snapshots;
}

std::optional<Snapshots> snapshots_of(const DynamoModel& model) {
  return parse_snapshots(model.metadata.annotation(kSnapshotsAnnotation));
}

std::string encode_snapshots(const Snapshots& snapshots) {
  return encode_json(kube::to_json(snapshots));
}

std::string local_path(std::string_view uri) {
  const auto parsed = lora::parse_source_uri(uri);
  return parsed && parsed->scheme == lora::SourceScheme::kFile ? parsed->path : "";
}

bool takes_snapshots(const ModelSource& source) {
  return source.interval.empty() && !local_path(source.uri).empty();
}

std::string ready_digest(const DynamoModelStatus& status) {
  std::string digest;
  for (const ModelEndpoint& endpoint : status.endpoints) {
    if (!endpoint.ready) continue;
    if (endpoint.digest.empty() || (!digest.empty() && digest != endpoint.digest.str())) return "";
    digest = endpoint.digest.str();
  }
  return digest;
}

}  // namespace dynamod::kinds
