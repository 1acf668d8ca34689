#include "ui/rollout/snapshot_pins.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "ui/rollout/history.h"

namespace dynamod::rollout {

SnapshotPins plan_snapshot_pins(const kinds::DynamoModel& model,
                                const std::optional<std::string>& uri,
                                const std::optional<std::string>& digest,
                                const std::optional<kinds::Snapshot>& snapshot) {
  const std::optional<kinds::Snapshots> stored = kinds::snapshots_of(model);
  if (!model.spec.source || (!stored && !snapshot)) return {digest};
  const kinds::ModelSource& stable = *model.spec.source;
  kinds::Snapshots snapshots = stored.value_or(kinds::Snapshots());
  SnapshotPins pins{digest};
  if (digest) {
    if (!digest->empty()) snapshots.forget(*digest);
  } else if (snapshot &&
             (!snapshot->digest.empty() || stable.digest.empty() || snapshots.has_pinned(stable))) {
    const std::string served = current_source(model).digest;
    if (stable.digest.empty() && kinds::takes_snapshots(stable) && !served.empty())
      snapshots.note_loaded(stable.uri, served);
    snapshots.note_seen(*snapshot, model.spec);
    pins.digest = snapshot->digest;
  } else if (uri && snapshots.has_pinned(stable)) {
    pins.digest = "";
  }
  if (snapshots != stored.value_or(kinds::Snapshots()))
    pins.annotations[kinds::kSnapshotsAnnotation] = kinds::encode_snapshots(snapshots);
  return pins;
}

std::vector<kinds::SourceRevision> with_snapshots(const kinds::DynamoModel& model,
                                                  std::vector<kinds::SourceRevision> history) {
  const std::optional<kinds::Snapshots> snapshots = kinds::snapshots_of(model);
  if (!snapshots || !model.spec.source) return history;
  std::vector<kinds::SourceRevision> kept;
  kinds::PastSource next = current_source(model);
  for (kinds::SourceRevision& past : history | std::views::reverse) {
    kinds::PastSource& data = past.data;
    if (data.source.digest.empty() && kinds::takes_snapshots(data.source)) {
      const std::string loaded = snapshots->digest_of(data.source);
      if (data.digest.empty() && data.served) data.digest = loaded;
      if (snapshots->find(data.source.uri, data.digest) != nullptr)
        data.source.digest = data.digest;
      const bool was_never_loaded = data.digest.empty() && data.served;
      if (was_never_loaded && data.source.uri == next.source.uri &&
          snapshots->has_pinned(next.source))
        continue;
    }
    next = data;
    kept.push_back(std::move(past));
  }
  std::ranges::reverse(kept);
  return kept;
}

}  // namespace dynamod::rollout
