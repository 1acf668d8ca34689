// What a worker's list says about the worker itself. Traffic changes none of it.
#pragma once

#include <cstdint>

#include "protocol/lora/source_terms.h"
#include "protocol/worker/lora_api.h"

namespace dynamod::worker {

// The default describes a stock worker.
struct WorkerTraits {
  std::uint32_t host_slots = 0;  // 0 if it reports no limit
  bool reads_uids = false;       // it takes the uid, revision and moves of a load
  bool loads_on_demand = false;
  bool holds_versions = false;  // two versions of one name, side by side
  bool resolves = false;
  bool revokes = false;
  bool has_gateway = false;
  lora::Enforcement enforces = lora::Enforcement::kNone;
  bool uses_peers = false;  // placement::kCanUsePeers
  bool supersedes = false;  // placement::kCanSupersede
  bool is_sick = false;     // its engine is stalled or paused
  bool is_paused = false;

  friend bool operator==(const WorkerTraits&, const WorkerTraits&) = default;
};

[[nodiscard]] WorkerTraits traits_of(const LoraAnswer& list);

}  // namespace dynamod::worker
