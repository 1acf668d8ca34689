// Chooses the slots and target modules of the vLLM that `dynamod serve` starts, so that the KV
// cache keeps its room. Pure.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "protocol/engines/kv_cache.h"
#include "protocol/engines/slot_memory.h"
#include "protocol/engines/slot_rules.h"
#include "protocol/engines/slot_settings.h"

namespace dynamod::serve {

struct SlotNeeds {
  engines::SlotModel model = {};
  engines::SlotSettings user = {};     // They come from the user's flags, none of which is changed.
  std::uint32_t rank_limit = 0;        // the preferred one
  std::uint32_t rank_limit_min = 0;    // the lowest that the adapters and the user allow
  std::uint32_t host_slots = 0;        // the user's, or 0
  std::set<std::string> targets = {};  // the modules of the adapters that exist
  std::uint64_t checkpoint_bytes = 0;  // the size of the model's weight files; 0 if not known
  std::uint64_t gpu_bytes = 0;         // The smallest GPU's memory; 0 if it is not known.
  bool runs_on_cpu = false;
  engines::CacheSettings cache = {};  // the user's
  std::uint32_t batch_size = 0;       // the user's, or 0
  std::uint64_t ram_bytes = 0;        // One worker may use this much; 0 if it is not known.
  // The flags must have both counts of slots, even if those are the defaults or the user's.
  bool names_both_counts = false;
  // These two limit only the slots beyond the default: the size of the weight files on the hub or
  // 0, and a flag or a part of the model whose memory is not known or "".
  std::uint64_t hub_bytes = 0;
  std::string unestimated_use = {};
};

struct SlotChoice {
  engines::SlotSettings settings = {};
  std::uint32_t host_slots = 0;
  engines::SlotCost cost = {};
  // These are added to the user's flags, besides the rank limit. Empty if the defaults fit.
  std::vector<std::string> flags = {};
  std::vector<std::string> report = {};  // lines for the user: the cost, and what was reduced
  bool fits_gpu = true;  // It is false if the slots are known to crowd out the KV cache.
};

// If the default slots crowd out the KV cache, it leaves out experts that no adapter uses, then
// takes fewer slots, and lowers the rank limit rather than take only one. Without the size of
// the GPU it takes only the first step. If there is room for more than the default slots, it adds
// those of engines::size_slots(), unless that room is uncertain.
[[nodiscard]] SlotChoice choose_slots(const SlotNeeds& needs, const engines::SlotRules& rules);

}  // namespace dynamod::serve
