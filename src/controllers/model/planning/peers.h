// Finds the agents that have the files of a version, so that others can copy them instead of
// reading the source. The results are only hints: an agent verifies what it copies. Pure.
#pragma once

#include <string>
#include <vector>

#include "controllers/model/state/world.h"

namespace dynamod::controllers::model {

struct Holders {
  std::string digest = {};  // "" if no agent has reported one
  std::vector<const WorkerView*> agents = {};
};

// Returns the reachable agents that report `version` and share files with peers. All have the same
// digest. The pointers refer into `world`.
[[nodiscard]] Holders holders_of(const ModelWorld& world, const ModelVersion& version);

// Returns the peers that `worker` should try, never including itself. The first peer depends on the
// worker, which spreads the transfers over the holders.
[[nodiscard]] PeerHints hints_for(const Holders& holders, const WorkerView& worker);

// Whether an edit or an update depends on a copy that a request may have loaded since the agents'
// last lists: for its digest, or as the peer of a new copy. The controller then waits briefly
// for new lists and restarts the reconcile, at most once for each change.
[[nodiscard]] bool needs_fresh_lists(const ModelWorld& world);

}  // namespace dynamod::controllers::model
