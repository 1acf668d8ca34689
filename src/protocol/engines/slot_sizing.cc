// Each limit is a count of slots, and the lowest one wins.
#include "protocol/engines/slot_sizing.h"

#include <algorithm>
#include <cstdint>

#include "protocol/engines/slot_memory.h"
#include "protocol/engines/slot_rules.h"
#include "protocol/placement/slots.h"

namespace dynamod::engines {

namespace {

// Activations and CUDA graphs take a fifteenth of the engine's memory, and at least this much.
constexpr std::uint64_t kActivationBytesMin = 2'000'000'000;
constexpr std::uint64_t kProcessRamBytes = 4'000'000'000;  // a rank without any adapter

std::uint64_t left_after(std::uint64_t whole, std::uint64_t taken) {
  return whole - std::min(whole, taken);
}

std::uint64_t batch_slots_in(const SlotCost& cost, const SlotRoom& room, const SlotBounds& bounds) {
  const auto fitting = [&](std::uint64_t bytes) {
    return left_after(bytes / cost.batch_slot_bytes, bounds.base_slots);
  };
  const std::uint64_t usual =
      std::min<std::uint64_t>(kDefaultBatchSlots, fitting(room.gpu_bytes / 3));
  const std::uint64_t wanted =
      cost.has_experts ? usual : std::max(usual, fitting(room.gpu_bytes / 10));
  // A slot may take a tenth more than its estimate.
  return std::min(wanted, fitting(left_after(room.gpu_bytes, room.context_bytes) / 11 * 10));
}

// The allocator for pinned memory can double what an adapter takes.
std::uint64_t host_slots_in(const SlotCost& cost, const SlotRoom& room) {
  const std::uint64_t processes = std::min(room.processes, UINT64_MAX / kProcessRamBytes);
  return left_after(room.ram_bytes, processes * kProcessRamBytes) / 4 / cost.host_slot_bytes;
}

std::uint32_t bounded(std::uint64_t count, std::uint32_t least, std::uint32_t most) {
  return std::max(least, static_cast<std::uint32_t>(std::min<std::uint64_t>(count, most)));
}

}  // namespace

placement::Slots size_slots(const SlotCost& cost, const SlotRoom& room, const SlotBounds& bounds) {
  if (cost.batch_slot_bytes == 0 || cost.host_slot_bytes == 0 || room.gpu_bytes == 0)
    return bounds.least;
  const std::uint32_t host_max =
      bounded(host_slots_in(cost, room), bounds.least.host, bounds.most.host);
  // Both engines refuse to start with fewer host slots than batch slots, the base model's included.
  const std::uint32_t batch =
      bounded(std::min(batch_slots_in(cost, room, bounds), left_after(host_max, bounds.base_slots)),
              bounds.least.batch, bounds.most.batch);
  const std::uint64_t host = std::max(std::uint64_t{batch} * bounds.host_per_batch_slot,
                                      std::uint64_t{batch} + bounds.base_slots);
  return {.host = bounded(host, bounds.least.host, host_max), .batch = batch};
}

std::uint64_t expected_gpu_room(const SlotCost& cost, std::uint64_t usable_bytes) {
  return left_after(usable_bytes,
                    cost.weight_bytes + std::max(usable_bytes / 15, kActivationBytesMin));
}

}  // namespace dynamod::engines
