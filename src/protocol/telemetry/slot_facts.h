// What an agent knows about its running engine that decides how many slots would fit. The rest is
// in the pod's specification, which the agent cannot see.
#pragma once

#include <cstdint>

namespace dynamod::telemetry {

struct SlotFacts {
  bool is_sglang = false;
  bool has_experts = false;
  std::uint64_t batch_slot_bytes = 0;  // on each GPU
  std::uint64_t host_slot_bytes = 0;   // in all ranks
  std::uint64_t token_bytes = 0;       // at least, on each GPU, in a cache that is not quantized
  std::uint64_t cache_tokens = 0;      // of one data-parallel rank
  // The longest request that the engine takes, if it says so, and that its model's config allows.
  std::uint64_t engine_context_tokens = 0;
  std::uint64_t model_context_tokens = 0;
  std::uint64_t node_ram_bytes = 0;  // The node has this much available, in whole gigabytes.

  friend bool operator==(const SlotFacts&, const SlotFacts&) = default;
};

}  // namespace dynamod::telemetry
