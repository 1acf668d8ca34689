// The flags of an engine that decide how much memory its slots take. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "protocol/engines/engine_traits.h"

namespace dynamod::engines {

struct Options;

// Each module of an adapter is compared with each target. A layer has a few dozen modules, so a
// longer list is treated as unreadable.
inline constexpr std::size_t kSlotTargetsMax = 256;

struct SlotSettings {
  std::optional<EngineKind> engine = {};  // The settings were read from this engine's flags.
  // These three are 0 if their flag is not given.
  std::uint32_t rank = 0;
  std::uint32_t expert_rank = 0;
  std::uint32_t batch_slots = 0;          // It includes the base model's slot, if that takes one.
  std::vector<std::string> targets = {};  // empty for all modules
  std::uint32_t tensor_ranks = 1;
  std::uint32_t pipeline_ranks = 1;
  std::uint32_t data_ranks = 1;
  std::uint32_t expert_ranks = 1;  // Whole experts are divided between this many ranks.
  // Engines run a float32 checkpoint in 16 bits, unless a flag says otherwise.
  std::uint32_t bytes_per_weight = 2;
  bool is_fully_sharded = false;
  bool has_vocabulary_flag = false;
  bool shares_expert_factors = false;  // all experts have one lora_A in and one lora_B out
  bool splits_fused_experts = false;
  // The engine uses this share of a GPU's memory. 0.9 is the lowest default.
  double gpu_share = 0.9;
  bool has_template_flag = false;  // The engine does not use the base model's chat template.

  [[nodiscard]] std::uint64_t processes() const {
    return std::uint64_t{tensor_ranks} * pipeline_ranks * data_ranks;
  }
};

// A value that cannot be read has its default.
[[nodiscard]] SlotSettings read_slot_settings(const Options& options, EngineKind engine);

// Those of `options` that an agent needs besides the rank and the number of slots, as flags
// separated by spaces. "" if there are none.
[[nodiscard]] std::string slot_settings_text(const Options& options, EngineKind engine);

// Reads flags that are separated by white space, and ignores those that do not concern slots. A
// first word "vllm" or "sglang" overrides `engine`. Error kInvalid for a count that is no number.
[[nodiscard]] Result<SlotSettings> parse_slot_settings(std::string_view text, EngineKind engine);

}  // namespace dynamod::engines
