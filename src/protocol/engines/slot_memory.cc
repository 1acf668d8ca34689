// A slot has lora_A (rank x input) and lora_B (output x rank) for each selected module. The sums
// are doubles, because a config's sizes can be arbitrarily large.
#include "protocol/engines/slot_memory.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "base/text/size.h"
#include "protocol/engines/kv_cache.h"
#include "protocol/engines/slot_rules.h"
#include "protocol/engines/slot_settings.h"

namespace dynamod::engines {

namespace {

using ModuleKind = SlotModule::Kind;

constexpr double kCostBytesMax = 1e14;  // can be multiplied by any number of slots
// What an engine needs for activations and CUDA graphs, at least.
constexpr std::uint64_t kWorkingBytes = 1'000'000'000;
constexpr std::uint64_t kHarmlessSlotBytes = 4'000'000'000;

double real(std::uint64_t count) {
  return static_cast<double>(count);
}

std::uint64_t cost_bytes(double bytes) {
  return static_cast<std::uint64_t>(std::min(bytes, kCostBytesMax));
}

bool is_vocabulary_module(const SlotModule& module) {
  return module.kind == ModuleKind::kEmbedding || module.kind == ModuleKind::kHead;
}

class SlotSizes {
 public:
  SlotSizes(const SlotSettings& settings, const SlotRules& rules)
      : settings_(settings), rules_(rules) {}

  [[nodiscard]] bool is_reserved(const SlotModule& module, const SlotModel& model) const {
    if (!rules_.selects(settings_.targets, module.name, module.layer)) return false;
    if (rules_.lacks_layer(model.type, module.layer)) return false;
    if (module.is_small) return !rules_.has(SlotTrait::kSkipsSmallLayers);
    if (!is_vocabulary_module(module) || rules_.has(SlotTrait::kVocabularyOfAnyModel)) return true;
    if (!settings_.targets.empty() && rules_.has(SlotTrait::kHasTargetFlag)) return true;
    return module.is_declared &&
           (settings_.has_vocabulary_flag || !rules_.has(SlotTrait::kVocabularyOnRequest));
  }

  // The values of one batch slot on one GPU.
  [[nodiscard]] double batch_values(const SlotModule& module) const {
    const double ranks = tensor_ranks(module);
    const double other_side = settings_.is_fully_sharded ? ranks : 1;
    const bool is_split = rules_.has(SlotTrait::kSplitsFusedModules) ||
                          (module.experts != 0 && settings_.splits_fused_experts);
    double a = real(module.in) * real(is_split ? module.parts : module.factors);
    double b = real(module.out);
    if (module.kind == ModuleKind::kColumn) {
      a /= other_side;
      b /= module.shards_max == 0 ? ranks : std::min(ranks, real(module.shards_max));
    } else if (module.kind == ModuleKind::kRow) {
      a /= ranks;
      b /= other_side;
    } else if (module.kind == ModuleKind::kHead && rules_.has(SlotTrait::kShardsHead)) {
      b /= ranks;
    }
    const auto selects = [this](std::string_view name) {
      return rules_.selects(settings_.targets, name, name);
    };
    if (is_vocabulary_module(module) && rules_.has(SlotTrait::kDoublesVocabulary) &&
        selects("embed_tokens") && selects("lm_head"))
      return 2 * pair_values(module, a, b, 1);
    const bool is_pooled = rules_.has(SlotTrait::kReservesEveryLayer);
    const double layers = real(is_pooled ? module.pooled_layers : module.layers);
    const double copies = rules_.has(SlotTrait::kRepeatsAliases) ? real(module.paths) : 1;
    return pair_values(module, a, b, local_experts(module)) * layers * copies / stages(module);
  }

  // The values of an adapter for this module, in one process.
  [[nodiscard]] double host_values(const SlotModule& module) const {
    const bool is_split = rules_.has(SlotTrait::kSplitsFusedModules);
    const double experts = rules_.has(SlotTrait::kKeepsLocalExperts)
                               ? local_experts(module)
                               : std::max(1.0, real(module.experts));
    const double a = real(module.in) * real(is_split ? module.parts : 1);
    return pair_values(module, a, real(module.out), experts) * real(module.layers);
  }

  // The values of the base model on one GPU.
  [[nodiscard]] double weight_values(const SlotModule& module) const {
    const double ranks = module.kind == ModuleKind::kReplicated ? 1 : tensor_ranks(module);
    return real(module.in) * real(module.out) * real(module.layers) * local_experts(module) /
           ranks / settings_.pipeline_ranks;
  }

 private:
  [[nodiscard]] double pair_values(const SlotModule& module, double a, double b,
                                   double experts) const {
    const std::uint32_t rank = settings_.rank == 0 ? kDefaultRankLimit : settings_.rank;
    if (module.experts == 0) return (a + b) * rank;
    const bool is_in = module.kind == ModuleKind::kColumn;
    const double outer = (is_in ? a : b) * (settings_.shares_expert_factors ? 1 : experts);
    return (outer + (is_in ? b : a) * experts) *
           (settings_.expert_rank == 0 ? rank : settings_.expert_rank);
  }

  [[nodiscard]] double local_experts(const SlotModule& module) const {
    return std::max(1.0, std::ceil(real(module.experts) / settings_.expert_ranks));
  }

  // The ranks between which one matrix is divided.
  [[nodiscard]] double tensor_ranks(const SlotModule& module) const {
    const double ranks = settings_.tensor_ranks;
    if (module.experts == 0) return ranks;
    const double data = rules_.has(SlotTrait::kShardsExpertsOverData) ? settings_.data_ranks : 1;
    return std::max(1.0, ranks * data / settings_.expert_ranks);
  }

  // The first stage has the embedding and the last one the head, so the fullest has one of two.
  [[nodiscard]] double stages(const SlotModule& module) const {
    if (rules_.has(SlotTrait::kReservesEveryStage)) return 1;
    return is_vocabulary_module(module) ? std::min(settings_.pipeline_ranks, 2U)
                                        : settings_.pipeline_ranks;
  }

  const SlotSettings& settings_;
  const SlotRules& rules_;
};

}  // namespace

std::string SlotCost::text(std::string_view where) const {
  return fmt::format("{} batch {} {} {}, beside about {} of weights", batch_slots,
                     batch_slots == 1 ? "slot takes" : "slots take", base::size_text(batch_bytes()),
                     where, base::size_text(weight_bytes));
}

SlotCost slot_cost(const SlotModel& model, const SlotSettings& settings, const SlotRules& rules) {
  SlotSettings effective = settings;
  if (rules.lacks_layer(model.type, "fused experts")) effective.splits_fused_experts = true;
  const SlotSizes sizes(effective, rules);
  double batch = 0;
  double host = 0;
  double weight_bytes = 0;
  for (const SlotModule& module : model.modules) {
    const bool is_vocabulary = is_vocabulary_module(module);
    // Checkpoints do not quantize their vocabulary.
    if (module.kind != ModuleKind::kHead || !model.has_tied_head)
      weight_bytes += sizes.weight_values(module) * (is_vocabulary ? 2 : model.bytes_per_weight);
    if (!sizes.is_reserved(module, model)) continue;
    batch += sizes.batch_values(module);
    if (!is_vocabulary) host += sizes.host_values(module);
  }
  return {
      .batch_slots = settings.batch_slots == 0 ? rules.flags().batch_default : settings.batch_slots,
      .batch_slot_bytes = cost_bytes(batch * settings.bytes_per_weight),
      .host_slot_bytes = cost_bytes(host * settings.bytes_per_weight * real(settings.processes())),
      .weight_bytes = cost_bytes(weight_bytes),
      .token_bytes = token_bytes(model.cache, settings),
      .context_tokens = model.cache.context_tokens,
      .has_experts = std::ranges::any_of(model.modules, &SlotModule::experts)};
}

std::uint64_t slot_budget_bytes(std::uint64_t weight_bytes, std::uint64_t usable_bytes) {
  if (usable_bytes <= weight_bytes) return std::max(weight_bytes / 10, kHarmlessSlotBytes);
  const std::uint64_t left = usable_bytes - weight_bytes;
  return (left - std::min(left, kWorkingBytes)) / 3;
}

std::string smaller_slots_advice(const SlotRules& rules) {
  return fmt::format("lower {} or --max-lora-rank{}", rules.flags().batch,
                     rules.has(SlotTrait::kHasTargetFlag)
                         ? ", or name only the adapters' modules in --lora-target-modules"
                         : "");
}

}  // namespace dynamod::engines
