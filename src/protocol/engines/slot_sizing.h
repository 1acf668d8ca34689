// How many batch slots and host slots an engine should have. Pure.
//
// Batch slots decide how many requests a GPU serves when there are many adapters. They get a tenth
// of the memory that they share with the KV cache. At the start, more slots cost only that memory:
// neither engine captures more CUDA graphs for them, unless vLLM has --specialize-active-lora.
#pragma once

#include <cstdint>

#include "protocol/engines/slot_memory.h"
#include "protocol/placement/slots.h"

namespace dynamod::engines {

// Each slot slows every step a little, even if it is empty.
inline constexpr std::uint32_t kSizedBatchSlotsMax = 32;

struct SlotRoom {
  // The batch slots and the KV cache share this much of each GPU. 0 if it is not known.
  std::uint64_t gpu_bytes = 0;
  std::uint64_t context_bytes = 0;  // The longest request needs this much of that cache.
  std::uint64_t ram_bytes = 0;      // All of the engine's processes share it. 0 if it is not known.
  std::uint64_t processes = 1;
};

// The counts are of slots for adapters.
struct SlotBounds {
  placement::Slots least = {};
  placement::Slots most = {.host = UINT32_MAX, .batch = kSizedBatchSlotsMax};
  std::uint32_t base_slots = 0;  // The base model takes this many further batch slots.
  std::uint32_t host_per_batch_slot = 4;
};

// Returns at least `bounds.least`. Further batch slots leave room for the longest request, and each
// has a host slot. Further host slots take at most a quarter of the RAM that the engine leaves. A
// mixture of experts gets no more than the default batch slots, because its kernels also take
// memory for each slot in every step.
[[nodiscard]] placement::Slots size_slots(const SlotCost& cost, const SlotRoom& room,
                                          const SlotBounds& bounds);

// Estimates SlotRoom::gpu_bytes before the engine has started, from its share of a GPU.
[[nodiscard]] std::uint64_t expected_gpu_room(const SlotCost& cost, std::uint64_t usable_bytes);

}  // namespace dynamod::engines
