// Which agents have the files of a version, so that others need not read its source. Pure.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "controllers/model/planning/plan.h"

namespace dynamod::controllers::model {

struct Holders {
  std::string digest = {};                         // "" if no agent has reported one
  std::vector<std::pair<Text, Text>> agents = {};  // pod UID and address
};

[[nodiscard]] Holders holders_of(const ModelWorld& world, const ModelVersion& version);

// Each worker gets other peers first, which spreads the copies over the holders.
[[nodiscard]] PeerHints hints_for(const Holders& holders, const Text& pod_uid);

// Names the peers in the plan's loads. While no agent has the wanted version, only one of those
// that can copy from each other reads the source, for up to five minutes.
void plan_peers(const ModelWorld& world, ModelPlan& plan, PlanTime now);

// Whether an edit depends on a copy that a request may have loaded since the agents' last lists:
// for its digest in the history, or as the peer of a new copy.
[[nodiscard]] bool needs_fresh_lists(const ModelWorld& world);

}  // namespace dynamod::controllers::model
