// The annotation was {"version":1,"entries":[{"uri":"...","digest":"...","loaded":true}]}.
#include "local/up/snapshot_migration.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include "adapter/cache/digest.h"
#include "adapter/revision.h"
#include "base/document/json_fields.h"
#include "base/text/hash.h"
#include "controllers/model/state/applied.h"
#include "controllers/model/state/record.h"
#include "kinds/model/local_source.h"
#include "kinds/model/proposal.h"
#include "kinds/names.h"

namespace dynamod::cli {

namespace {

constexpr const char* kSnapshotsAnnotation = "dynamod.dev/snapshots";
// At this length the annotation dropped its oldest entries.
constexpr std::size_t kSnapshotsMax = 16;

struct Snapshot {
  std::string uri = {};
  std::string digest = {};
  bool is_loaded = false;  // Workers have loaded it for a source without a digest.
};

struct Snapshots {
  std::vector<Snapshot> entries = {};  // The one that was read last comes first.
  bool lacks_entries = false;

  // Whether dynamod has written the source's digest, and not the user.
  [[nodiscard]] bool has_pinned(const kinds::ModelSource& source) const {
    if (source.digest.empty() || kinds::local_path(source.uri).empty()) return false;
    return lacks_entries || std::ranges::any_of(entries, [&](const Snapshot& one) {
             return one.uri == source.uri && one.digest == source.digest;
           });
  }

  // Removes such a digest, and returns it or "".
  std::string unpin(kinds::ModelSource& source) const {
    return has_pinned(source) ? std::exchange(source.digest, "") : "";
  }

  [[nodiscard]] std::string loaded_from(const std::string& source_hash) const {
    for (const Snapshot& one : entries) {
      if (one.is_loaded && sha256_hex(one.uri) == source_hash) return one.digest;
    }
    return "";
  }
};

Snapshots read_snapshots(const kinds::DynamoModel& model) {
  const json::value document =
      decode_json(model.metadata.annotation(kSnapshotsAnnotation)).value_or(nullptr);
  Snapshots snapshots;
  if (!document.is_object()) return snapshots;
  for (const json::value& entry : array_in(document.get_object(), "entries")) {
    if (!entry.is_object()) continue;
    snapshots.entries.push_back({string_at(entry, "uri"), string_at(entry, "digest"),
                                 true_in(entry.get_object(), "loaded")});
  }
  snapshots.lacks_entries = snapshots.entries.size() >= kSnapshotsMax;
  return snapshots;
}

void annotate(kinds::DynamoModel& model, std::string_view name, std::string value) {
  model.metadata.annotations[std::string(name)] = std::move(value);
}

// Gives a version without a pin the digest that workers have loaded for it.
void adopt_loaded_digest(kinds::DynamoModel& model, const Snapshots& snapshots,
                         const adapter::ModelRecord& record) {
  serve::adopt_first_load(model, record);
  std::optional<kinds::AcceptedVersion>& accepted = model.status.accepted;
  if (!accepted || !accepted->digest.empty()) return;
  const std::vector<kinds::ModelEndpoint>& endpoints = model.status.endpoints;
  const auto copy = std::ranges::find(endpoints, true, &kinds::ModelEndpoint::ready);
  if (copy != endpoints.end() && accepted->source_hash == sha256_hex(model.spec.source->uri)) {
    accepted->digest = copy->digest.str();
    if (accepted->revision.empty() && !copy->digest.empty())
      accepted->revision = copy->revision.str();
  }
  if (accepted->digest.empty()) accepted->digest = snapshots.loaded_from(accepted->source_hash);
}

// A hash that covers keys too stays, so that the operator checks the signature again.
void unpin_accepted(kinds::AcceptedVersion& accepted) {
  if (accepted.integrity == lora::integrity_hash({.digest = accepted.digest}))
    accepted.integrity = {};
}

void label_accepted(kinds::AcceptedVersion& accepted) {
  if (accepted.revision.empty() && accepted.integrity.empty() && !accepted.digest.empty())
    accepted.revision = adapter::content_revision(adapter::hex_of_digest(accepted.digest));
}

// An update that was under way begins again, so the operator's records go back to its start.
void rewind_records(kinds::DynamoModel& model, const Snapshots& snapshots) {
  const std::optional<kinds::AcceptedVersion>& accepted = model.status.accepted;
  if (auto history = controllers::model::history_of(model); history && history->source) {
    const bool has_switched = accepted && accepted->digest == history->source->digest &&
                              accepted->source_hash == sha256_hex(history->source->uri);
    if (history->last_good) {
      if (!has_switched) history->source = history->last_good;
      history->last_good.reset();
      history->served = true;
    }
    (void)snapshots.unpin(*history->source);
    if (history->source->digest.empty() && accepted && !accepted->digest.empty())
      history->served = true;
    annotate(model, kinds::kHistoryAnnotation, encode_history(*history));
  }
  if (auto applied = controllers::model::applied_of(model)) {
    if (accepted) applied->source = accepted->source_hash;
    applied->integrity = accepted ? accepted->integrity.str() : "";
    applied->revision.clear();
    applied->from.reset();
    annotate(model, kinds::kAppliedAnnotation, encode_applied(*applied));
  }
}

void migrate_stable(kinds::DynamoModel& model, const Snapshots& snapshots) {
  kinds::ModelSource& source = *model.spec.source;
  std::optional<kinds::AcceptedVersion>& accepted = model.status.accepted;
  const auto history = controllers::model::history_of(model);
  const std::string pin = snapshots.unpin(source);
  bool was_pinned = false;
  if (accepted) {
    const auto is_accepted_pin = [&](const std::optional<kinds::ModelSource>& one) {
      return one && one->digest == accepted->digest && snapshots.has_pinned(*one);
    };
    was_pinned =
        (!pin.empty() && pin == accepted->digest) ||
        (history && (is_accepted_pin(history->source) || is_accepted_pin(history->last_good)));
    if (was_pinned) unpin_accepted(*accepted);
  }
  if (pin.empty() && !was_pinned) return;
  rewind_records(model, snapshots);
  const bool is_settled = accepted && accepted->digest == pin && accepted->integrity.empty() &&
                          accepted->source_hash == sha256_hex(source.uri);
  if (pin.empty() || is_settled) return;
  const auto kind = accepted ? kinds::Proposal::Kind::kVersion : kinds::Proposal::Kind::kFiles;
  annotate(model, kinds::kReconcileAnnotation,
           kinds::encode_proposal({.kind = kind, .digest = pin}, "migration"));
}

// No proposal names a canary's digest, so one that no worker has loaded yet keeps its pin.
void migrate_canary(kinds::DynamoModel& model, const Snapshots& snapshots) {
  std::optional<kinds::CanaryStatus>& canary = model.status.canary;
  if (!model.spec.canary || !canary || !canary->accepted) return;
  kinds::AcceptedVersion& accepted = *canary->accepted;
  kinds::ModelSource& source = model.spec.canary->source;
  if (accepted.digest.empty() && accepted.source_hash == sha256_hex(source.uri))
    accepted.digest = canary->digest;
  if (snapshots.has_pinned(source) && accepted.digest == source.digest) {
    unpin_accepted(accepted);
    if (accepted.integrity.empty()) source.digest.clear();
  }
  label_accepted(accepted);
}

// The source was replaced before its first load was noted. Every later version has an entry.
std::string unnoted_load(const std::string& uri, const adapter::ModelRecord& record,
                         const Snapshots& snapshots) {
  for (const adapter::ContentRead& read : record.reads) {
    std::string digest = "sha256:" + read.digest;
    if (read.source == sha256_hex(uri) && !snapshots.has_pinned({.uri = uri, .digest = digest}))
      return digest;
  }
  return "";
}

void migrate_past(kinds::PastSource& past, const Snapshots& snapshots,
                  const adapter::ModelRecord& record) {
  if (const std::string pin = snapshots.unpin(past.source); !pin.empty()) past.digest = pin;
  const std::string& uri = past.source.uri;
  if (!past.digest.empty() || !past.served || kinds::local_path(uri).empty()) return;
  past.digest = snapshots.loaded_from(sha256_hex(uri));
  if (past.digest.empty() && !snapshots.entries.empty())
    past.digest = unnoted_load(uri, record, snapshots);
}

// A restart must not release the files of a canary, or those that were rolled back.
// The entries of `followed_uri` are older than its interval, and say nothing about its files.
void migrate_seen(kinds::DynamoModel& model, const Snapshots& snapshots,
                  std::string_view followed_uri) {
  std::vector<kinds::SeenFiles> seen;
  for (const Snapshot& one : snapshots.entries) {
    if (one.uri == followed_uri) continue;
    const std::string source = sha256_hex(one.uri);
    if (std::ranges::count(seen, source, &kinds::SeenFiles::source) == 0)
      seen.push_back({.source = source, .digest = one.digest});
  }
  std::erase_if(seen, [&model](const kinds::SeenFiles& files) {
    return files.digest.empty() || files.digest == serve::accepted_digest(model);
  });
  seen.resize(std::min(seen.size(), kinds::kSeenSourcesMax));
  if (!seen.empty()) annotate(model, kinds::kSeenAnnotation, kinds::encode_seen(seen));
}

}  // namespace

void migrate_snapshots(serve::RememberedModel& stored, const adapter::ModelRecord& record,
                       WrittenBy writer) {
  kinds::DynamoModel& model = stored.model;
  if (!model.spec.source || model.spec.model_type != kinds::ModelType::kLora) return;
  Snapshots snapshots = read_snapshots(model);
  snapshots.lacks_entries |= writer == WrittenBy::kRelease4 && stored.is_from_command_line;
  for (kinds::SourceRevision& past : stored.history) migrate_past(past.data, snapshots, record);
  const kinds::ModelSource source = *model.spec.source;
  const bool is_followed = !source.interval.empty() && source.digest.empty();
  adopt_loaded_digest(model, snapshots, record);
  migrate_stable(model, snapshots);
  if (model.status.accepted) label_accepted(*model.status.accepted);
  migrate_canary(model, snapshots);
  migrate_seen(model, snapshots, is_followed ? std::string_view(source.uri) : "");
  if (model.metadata.annotations.erase(kSnapshotsAnnotation) > 0 || stored.is_from_command_line)
    annotate(model, kinds::kIfLostAnnotation, std::string(kinds::kIfLostFails));
}

placement::NamedDigests migrated_digests(const serve::RememberedModel& stored) {
  const kinds::DynamoModel& model = stored.model;
  placement::NamedDigests named{
      .uid = model.metadata.uid,
      .source = model.spec.source ? sha256_hex(model.spec.source->uri) : "",
      .is_only_copy = serve::is_published(model),
      .is_evicted_last = !stored.history.empty()};
  std::vector<std::string> all{""};
  const auto add = [&all](std::vector<std::string>& list, const std::string& digest) {
    if (std::ranges::count(all, digest) > 0) return;
    all.push_back(digest);
    list.push_back(digest);
  };
  add(named.serving, serve::accepted_digest(model));
  if (const auto& canary = model.status.canary; canary && canary->accepted)
    add(named.serving, canary->accepted->digest);
  for (const kinds::ModelSource& source : serve::needed_sources(model, stored.history))
    add(named.previous, source.digest);
  for (const kinds::SourceRevision& past : stored.history | std::views::reverse) {
    if (!named.is_only_copy) add(named.history, past.data.digest);
  }
  return named;
}

}  // namespace dynamod::cli
