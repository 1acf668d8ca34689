// What a worker's list says about the worker itself. Traffic changes none of it.
#pragma once

#include <cstdint>

#include "protocol/worker/lora_api.h"

namespace dynamod::worker {

// The default describes a stock worker.
struct WorkerTraits {
  std::uint32_t host_slots = 0;  // 0 if it reports no limit
  // An agent takes the uid, revision, moves, terms and peers of a load. It resolves, revokes, loads
  // on demand, and lets a later operation on a name supersede an earlier one.
  bool has_agent = false;
  bool holds_versions = false;  // two versions of one name, side by side
  bool has_gateway = false;
  bool is_sick = false;  // its engine is stalled or paused
  bool is_paused = false;
  bool finds_digests = false;  // See placement::kCanFindDigests.

  friend bool operator==(const WorkerTraits&, const WorkerTraits&) = default;
};

[[nodiscard]] WorkerTraits traits_of(const LoraAnswer& list);

}  // namespace dynamod::worker
