// Pins the local directory that `add`, `set` or `canary set` is given to its content, so that a
// directory can be reused for the next version. A worker's cache takes the snapshot when it loads.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "cli/plugin/session.h"
#include "kinds/model/snapshots.h"
#include "ui/plugin/new_model.h"

namespace dynamod::plugin {

// Returns nothing unless the source is a path on one machine, has no interval, and all workers of
// `base`, running or idle, have an agent. The digest is "" for an archive, and for files that a
// worker will refuse.
[[nodiscard]] Task<std::optional<kinds::Snapshot>> read_snapshot(Session& session,
                                                                 kinds::ModelSource source,
                                                                 std::string base);

// Adds the digest and the annotation to the manifest of a new model, if it gets a snapshot.
Task<> pin_snapshot(Session& session, ui::NewModel model, json::object* manifest);

// Returns the UIDs of the models whose directory has other files than those of their version and
// their canary. It is empty on a cluster. It reads only files that were written since.
[[nodiscard]] Task<std::set<std::string>> find_newer_files(Session& session);

}  // namespace dynamod::plugin
