// Converts the capabilities that an agent lists to flags.
#include "protocol/worker/worker_traits.h"

#include <algorithm>

#include "protocol/placement/capabilities.h"

namespace dynamod::worker {

WorkerTraits traits_of(const LoraAnswer& list) {
  const auto can = [&](std::string_view capability) {
    return std::ranges::find(list.capabilities, capability) != list.capabilities.end();
  };
  return {.host_slots = list.slots.host,
          .reads_uids = !list.capabilities.empty(),
          .loads_on_demand = can(placement::kCanLoadOnDemand),
          .holds_versions = can(placement::kCanHoldVersions),
          .resolves = can(placement::kCanResolve),
          .revokes = can(placement::kCanRevoke),
          .has_gateway = list.has_gateway,
          .enforces = placement::enforcement_of(list.capabilities),
          .uses_peers = can(placement::kCanUsePeers),
          .supersedes = can(placement::kCanSupersede),
          .is_sick = list.progress == placement::EngineProgress::kStalled ||
                     list.progress == placement::EngineProgress::kPaused,
          .is_paused = list.progress == placement::EngineProgress::kPaused};
}

}  // namespace dynamod::worker
