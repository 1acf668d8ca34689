// What an engine's slots cost for a model, and whether they leave room for the KV cache. Pure.
//
// Each rank keeps its own copy of a loaded adapter in RAM, and tensor parallelism divides only one
// of a module's two matrices unless they are fully sharded. The results are within 10 % of the
// engines' allocations for the architectures that the tests build, and are estimates for others.
// They leave out --enable-tower-connector-lora, SGLang's data-parallel attention, what it derives
// from --lora-paths, and the rounding of PyTorch's allocator for pinned memory.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "protocol/engines/kv_cache.h"
#include "protocol/engines/slot_rules.h"
#include "protocol/engines/slot_settings.h"

namespace dynamod::engines {

// One projection that can take a LoRA, in all layers that have it.
struct SlotModule {
  // Tensor parallelism divides the output of kColumn and the input of kRow.
  enum class Kind : std::uint8_t { kColumn, kRow, kReplicated, kEmbedding, kHead };

  std::string name = {};   // It is spelled as in a target: "k_proj", or "experts".
  std::string layer = {};  // the engine's layer that contains it: "qkv_proj"
  Kind kind = Kind::kColumn;
  std::uint64_t in = 0;
  std::uint64_t out = 0;
  std::uint64_t layers = 1;
  // The layers that have it or an alternative to it: a dense MLP and a shared expert share buffers.
  std::uint64_t pooled_layers = 1;
  std::uint64_t experts = 0;     // 0 unless it is a projection of routed experts
  std::uint64_t shards_max = 0;  // the key-value heads, which further ranks repeat; 0 is no limit
  std::uint64_t factors = 1;     // its lora_A matrices in every engine
  std::uint64_t parts = 1;       // the projections that it consists of
  std::uint64_t paths = 1;       // The engine's model refers to it by this many paths.
  bool is_declared = true;       // false for a vocabulary that the model's class does not offer
  bool is_small = false;         // a router, a gate or a convolution
};

struct SlotModel {
  std::string type = {};  // The decoder's model type, such as "qwen3".
  std::vector<SlotModule> modules = {};
  double bytes_per_weight = 2;  // It applies to the linear layers in the checkpoint.
  bool has_tied_head = false;
  CacheShape cache = {};
};

struct SlotCost {
  std::uint64_t batch_slots = 0;       // The engine reserves this many.
  std::uint64_t batch_slot_bytes = 0;  // A slot takes this much on each GPU.
  // An adapter of the largest rank on all selected linear layers takes this much, summed over the
  // processes of all ranks.
  std::uint64_t host_slot_bytes = 0;
  std::uint64_t weight_bytes = 0;  // Estimates the base model's size on each GPU.
  TokenBytes token_bytes = {};
  std::uint64_t context_tokens = 0;  // as in CacheShape
  bool has_experts = false;

  [[nodiscard]] std::uint64_t batch_bytes() const { return batch_slots * batch_slot_bytes; }

  // "8 batch slots take 13.5 GB on each GPU, beside about 61.1 GB of weights"
  [[nodiscard]] std::string text(std::string_view where = "on each GPU") const;

  friend bool operator==(const SlotCost&, const SlotCost&) = default;
};

// A rank or a number of slots that `settings` lack has the engine's default.
[[nodiscard]] SlotCost slot_cost(const SlotModel& model, const SlotSettings& settings,
                                 const SlotRules& rules);

// The memory of each GPU that batch slots can take without crowding out the KV cache. That is a
// third of what the weights leave of `usable_bytes`, the engine's share of the GPU. If that share
// is 0 or cannot hold the weights, it is a tenth of the weights, and at least 4 GB.
[[nodiscard]] std::uint64_t slot_budget_bytes(std::uint64_t weight_bytes,
                                              std::uint64_t usable_bytes = 0);

[[nodiscard]] inline bool crowds_kv_cache(const SlotCost& cost, std::uint64_t usable_bytes = 0) {
  return cost.batch_bytes() > slot_budget_bytes(cost.weight_bytes, usable_bytes);
}

// "lower --max-loras or ...": the flags that make the batch slots smaller.
[[nodiscard]] std::string smaller_slots_advice(const SlotRules& rules);

}  // namespace dynamod::engines
