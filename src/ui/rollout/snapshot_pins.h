// How `set`, `canary set` and `rollout undo` treat the digests that dynamod pins on one machine
// (kinds/model/snapshots.h). Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "kinds/model/snapshots.h"
#include "kinds/model/source_history.h"

namespace dynamod::rollout {

struct SnapshotPins {
  std::optional<std::string> digest = {};  // Use it in place of --digest.
  json::object annotations = {};           // The same patch sets these.
};

// `uri` and `digest` are the command's arguments, and `snapshot` is what the URI has now, if it
// gets one. The user's digest always wins, and one that dynamod has pinned never has to be
// repeated.
[[nodiscard]] SnapshotPins plan_snapshot_pins(const kinds::DynamoModel& model,
                                              const std::optional<std::string>& uri,
                                              const std::optional<std::string>& digest,
                                              const std::optional<kinds::Snapshot>& snapshot);

// Pins each revision to the content that it has loaded. It leaves out one that only preceded its
// own pin, or whose files were overwritten before any load, because neither is a way back.
[[nodiscard]] std::vector<kinds::SourceRevision> with_snapshots(
    const kinds::DynamoModel& model, std::vector<kinds::SourceRevision> history);

}  // namespace dynamod::rollout
