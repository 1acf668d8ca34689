// Which agents have the files of a version, so that others need not read its source. Pure.
#pragma once

#include <string>
#include <vector>

#include "controllers/model/state/world.h"

namespace dynamod::controllers::model {

struct Holders {
  std::string digest = {};  // "" if no agent has reported one
  std::vector<const WorkerView*> agents = {};
};

[[nodiscard]] Holders holders_of(const ModelWorld& world, const ModelVersion& version);

// Each worker gets other peers first, which spreads the copies over the holders.
[[nodiscard]] PeerHints hints_for(const Holders& holders, const WorkerView& worker);

// Whether an edit depends on a copy that a request may have loaded since the agents' last lists:
// for its digest in the history, or as the peer of a new copy.
[[nodiscard]] bool needs_fresh_lists(const ModelWorld& world);

}  // namespace dynamod::controllers::model
