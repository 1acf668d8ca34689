#include "local/serve/remembered_models.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/text/hash.h"
#include "kinds/model/folder_model.h"
#include "kinds/names.h"

namespace dynamod::serve {

namespace {

// A refusal at the last start has made it, only to report that refusal.
bool is_placeholder(const kinds::DynamoModel& model) {
  return model.spec.suspend && !model.status.accepted &&
         !model.metadata.annotation(kinds::kRefusedCheckpointAnnotation).empty();
}

bool is_published(const kinds::DynamoModel& model) {
  return !model.metadata.annotation(kinds::kPublisherAnnotation).empty();
}

bool is_unpinned(const kinds::ModelSource& source) {
  return source.digest.empty() && kinds::takes_snapshots(source);
}

bool is_accepted(const kinds::DynamoModel& model, const kinds::ModelSource& source) {
  const auto& accepted = model.status.accepted;
  return accepted && accepted->source_hash == sha256_hex(source.uri) &&
         (accepted->digest == source.digest || (source.verify && source.digest.empty()));
}

std::string current_load(const kinds::DynamoModel& model, const adapter::ModelRecord& record) {
  if (!is_accepted(model, *model.spec.source)) return "";
  const kinds::AcceptedVersion& accepted = *model.status.accepted;
  if (accepted.revision.empty()) return kinds::ready_digest(model.status);
  const auto read = find_read(
      record, {.source = accepted.source_hash, .revision = accepted.revision, .had_secret = true});
  return read ? "sha256:" + read->digest : "";
}

// The source was replaced before its load was noticed. Every later version has an entry.
std::string past_load(const std::string& uri, const adapter::ModelRecord& record,
                      const kinds::Snapshots& snapshots) {
  if (snapshots.entries.size() >= kinds::kSnapshotsMax) return "";
  const std::string source = sha256_hex(uri);
  for (const adapter::ContentRead& read : record.reads) {
    std::string digest = "sha256:" + read.digest;
    if (read.source == source && snapshots.find(uri, digest) == nullptr) return digest;
  }
  return "";
}

}  // namespace

Recalled recall(std::vector<RememberedModel> stored, const RecallFor& start) {
  Recalled recalled;
  std::set<std::string> names;
  for (RememberedModel& one : stored) {
    const kinds::DynamoModel& model = one.model;
    if (model.metadata.deleting() || is_placeholder(model)) continue;
    // The folder may have left the command line. If it has not, a request creates the model again.
    if (kinds::is_folder_model(model.metadata)) continue;
    if (model.spec.base_model_name != start.base_name ||
        start.other_base_paths.contains(one.base_path)) {
      recalled.of_other_bases.push_back(std::move(one));
    } else if (start.is_fresh) {
      ++recalled.forgotten;
    } else if ((is_published(model) && !start.publishes) ||
               !names.insert(model.metadata.name).second) {
      recalled.unpublished.push_back(std::move(one));
    } else {
      recalled.live.push_back(std::move(one));
    }
  }
  return recalled;
}

std::optional<kinds::Snapshots> adopted_snapshots(const RememberedModel& remembered) {
  const kinds::DynamoModel& model = remembered.model;
  const auto& source = model.spec.source;
  if (!source || model.spec.model_type != kinds::ModelType::kLora || is_published(model))
    return std::nullopt;
  if (!remembered.is_from_command_line &&
      (remembered.is_from_manifest || !source->digest.empty() || !is_unpinned(*source)))
    return std::nullopt;
  kinds::Snapshots snapshots;
  const auto add = [&](const kinds::ModelSource& one, const std::string& served) {
    const std::string& digest = one.digest.empty() ? served : one.digest;
    if (digest.empty() || !kinds::takes_snapshots(one)) return;
    snapshots.note_seen({.uri = one.uri, .digest = digest}, model.spec);
    if (one.digest.empty()) snapshots.note_loaded(one.uri, digest);
  };
  for (const kinds::SourceRevision& past : remembered.history)
    add(past.data.source, past.data.digest);
  add(*source, kinds::ready_digest(model.status));
  if (model.spec.canary && model.status.canary)
    add(model.spec.canary->source, model.status.canary->digest);
  return snapshots;
}

void note_first_loads(const kinds::DynamoModel& model,
                      std::span<const kinds::SourceRevision> history,
                      const adapter::ModelRecord& record,
                      const std::function<std::string(const std::string&)>& stamp_of,
                      kinds::Snapshots& snapshots) {
  if (!model.spec.source) return;
  const kinds::ModelSource& source = *model.spec.source;
  for (const kinds::SourceRevision& past : history) {
    const kinds::ModelSource& earlier = past.data.source;
    if (!is_unpinned(earlier) || earlier.has_content_of(source) ||
        !snapshots.digest_of(earlier).empty())
      continue;
    const std::string digest =
        past.data.digest.empty() ? past_load(earlier.uri, record, snapshots) : past.data.digest;
    if (!digest.empty()) snapshots.note_loaded(earlier.uri, digest);
  }
  const std::string digest = is_unpinned(source) ? current_load(model, record) : "";
  if (digest.empty() || digest == snapshots.digest_of(source)) return;
  const kinds::Snapshot* seen = snapshots.last_seen(source.uri);
  if (seen == nullptr || seen->digest.empty() || seen->loaded) {
    // A stamp from before the load that still holds is that of the loaded files.
    const bool has_stamp = seen != nullptr && seen->digest.empty() &&
                           seen->stamp == stamp_of(kinds::local_path(source.uri));
    snapshots.note_seen({source.uri, has_stamp ? seen->stamp : "", digest}, model.spec);
  }
  snapshots.note_loaded(source.uri, digest);
}

std::vector<kinds::ModelSource> needed_sources(const kinds::DynamoModel& model,
                                               std::span<const kinds::SourceRevision> history) {
  constexpr std::size_t kServedVersions = 2;
  if (!model.spec.source) return {};
  const kinds::Snapshots snapshots = kinds::snapshots_of(model).value_or(kinds::Snapshots());
  const auto with_digest = [&snapshots](kinds::ModelSource source, const std::string& served) {
    if (source.digest.empty()) source.digest = served;
    source.digest = snapshots.digest_of(source);
    return source;
  };
  std::vector<kinds::ModelSource> needed{
      with_digest(*model.spec.source, kinds::ready_digest(model.status))};
  std::vector<kinds::ModelSource> served;
  if (is_accepted(model, *model.spec.source)) {
    served.push_back(needed.front());
  } else if (const auto& accepted = model.status.accepted) {
    // The operator has not yet recorded the source that this one replaces.
    for (const kinds::Snapshot& one : snapshots.entries) {
      const bool has_content =
          accepted->digest.empty() ? one.loaded : one.digest == accepted->digest;
      if (has_content && sha256_hex(one.uri) == accepted->source_hash)
        served = {{.uri = one.uri, .digest = one.digest}};
    }
  }
  for (const kinds::SourceRevision& past : history | std::views::reverse) {
    if (served.size() == kServedVersions) break;
    kinds::ModelSource source = with_digest(past.data.source, past.data.digest);
    const bool is_repeated = std::ranges::any_of(served, [&](const kinds::ModelSource& later) {
      return source.digest.empty() ? later.uri == source.uri : later.digest == source.digest;
    });
    if (past.data.served && !is_repeated) served.push_back(std::move(source));
  }
  if (model.spec.canary) {
    needed.push_back(with_digest(model.spec.canary->source,
                                 model.status.canary ? model.status.canary->digest : ""));
  }
  for (kinds::ModelSource& source : served) {
    if (!source.has_content_of(needed.front())) needed.push_back(std::move(source));
  }
  return needed;
}

void list_snapshots(const kinds::DynamoModel& model, std::span<const kinds::SourceRevision> history,
                    adapter::SnapshotList& list) {
  const kinds::Snapshots snapshots = kinds::snapshots_of(model).value_or(kinds::Snapshots());
  const bool is_in_training = model.spec.policy() != kinds::PlacementPolicy::kOnDemand ||
                              model.spec.canary || !history.empty();
  for (const kinds::ModelSource& source : needed_sources(model, history)) {
    if (source.digest.empty() || !kinds::takes_snapshots(source)) continue;
    const kinds::Snapshot* seen = snapshots.find(source.uri, source.digest);
    list.insert({source.digest, kinds::local_path(source.uri), seen == nullptr ? "" : seen->stamp,
                 is_in_training});
  }
}

}  // namespace dynamod::serve
