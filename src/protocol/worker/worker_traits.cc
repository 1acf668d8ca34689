// Converts the capabilities that an agent lists to flags.
#include "protocol/worker/worker_traits.h"

#include <algorithm>

#include "protocol/placement/capabilities.h"

namespace dynamod::worker {

WorkerTraits traits_of(const LoraAnswer& list) {
  return {.host_slots = list.slots.host,
          .has_agent = !list.capabilities.empty(),
          .holds_versions = std::ranges::count(list.capabilities, placement::kCanHoldVersions) > 0,
          .has_gateway = list.has_gateway,
          .is_sick = list.progress == placement::EngineProgress::kStalled ||
                     list.progress == placement::EngineProgress::kPaused,
          .is_paused = list.progress == placement::EngineProgress::kPaused,
          .finds_digests = std::ranges::count(list.capabilities, placement::kCanFindDigests) > 0};
}

}  // namespace dynamod::worker
