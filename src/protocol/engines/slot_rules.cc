// The table, and the engines' ways to match --lora-target-modules.
#include "protocol/engines/slot_rules.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "protocol/engines/engine_traits.h"
#include "protocol/engines/engine_version.h"
#include "protocol/engines/rule_scope.h"

namespace dynamod::engines {

namespace {

struct SlotRule {
  EngineKind engine;
  SlotTrait trait;
  Versions versions = {};
  Evidence evidence = Evidence::kExecuted;
};

constexpr auto kSlotRules = [] {
  using enum EngineKind;
  using enum SlotTrait;
  return std::to_array<SlotRule>({
      {kVllm, kHasTargetFlag, {.since = {0, 19}}},
      {kVllm, kTargetsNameParts, {.since = {0, 20}}},
      {kVllm, kVocabularyOnRequest, {.since = {0, 35}}},
      {kVllm, kRepeatsAliases, {.before = EngineVersion{0, 22}}, Evidence::kSyntaxTree},
      {kVllm, kShardsExpertsOverData},
      {kVllm, kKeepsLocalExperts},
      {kSglang, kHasTargetFlag},
      {kSglang, kTargetsNameParts},
      {kSglang, kRefusesOtherTargets},
      {kSglang, kExpertsFollowMlp},
      {kSglang, kVocabularyOfAnyModel},
      {kSglang, kDoublesVocabulary, {.before = EngineVersion{1, 0}}},
      {kSglang, kShardsHead},
      {kSglang, kSkipsSmallLayers},
      {kSglang, kSplitsFusedModules},
      {kSglang, kReservesEveryLayer},
      {kSglang, kReservesEveryStage, {.before = EngineVersion{1, 0}}},
      {kSglang, kKeepsFileType},
      {kSglang, kPadsStacks},
  });
}();

struct MissingLayers {
  EngineKind engine;
  std::string_view type;  // The decoder's model type.
  std::array<std::string_view, 2> layers;
  Versions versions;
  Evidence evidence = Evidence::kExecuted;
};

constexpr auto kMissingLayers = [] {
  using enum EngineKind;
  constexpr std::array<std::string_view, 2> kVocabulary{"embed_tokens", "lm_head"};
  constexpr Versions kBefore16{.before = EngineVersion{0, 16}};
  constexpr Versions kBefore29{.before = EngineVersion{0, 29}};
  return std::to_array<MissingLayers>({
      {kVllm, "qwen3", kVocabulary, kBefore16, Evidence::kSyntaxTree},
      {kVllm, "qwen3_moe", kVocabulary, kBefore16, Evidence::kSyntaxTree},
      {kVllm, "qwen3_vl_text", kVocabulary, kBefore16, Evidence::kSyntaxTree},
      {kVllm, "qwen3_vl_moe_text", kVocabulary, kBefore16, Evidence::kSyntaxTree},
      {kVllm, "qwen3_5_text", kVocabulary, kBefore29, Evidence::kSyntaxTree},
      {kVllm, "qwen3_5_moe_text", kVocabulary, kBefore29, Evidence::kSyntaxTree},
      {kVllm, "qwen3_5_moe_text", {"fused experts"}, {.before = EngineVersion{0, 19}}},
      {kVllm, "mistral", kVocabulary, {.since = {0, 15}}},
      {kVllm, "phi3", {"qkv_proj"}, {.since = {0, 35}}},
      {kSglang, "gemma2", {"lm_head"}, {.since = {1, 0}}},
      {kSglang, "gemma3_text", {"embed_tokens"}, {.since = {1, 0}}},
  });
}();

constexpr SlotFlags kVllmSlotFlags{"--max-cpu-loras", "--max-loras", 1};
// SGLang's older names work in every supported version.
constexpr SlotFlags kSglangSlotFlags{"--max-loaded-loras", "--max-loras-per-batch", 8};

constexpr auto kFusedLayers = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"q_proj", "qkv_proj"},
    {"k_proj", "qkv_proj"},
    {"v_proj", "qkv_proj"},
    {"gate_proj", "gate_up_proj"},
    {"up_proj", "gate_up_proj"},
    {"q_a_proj", "fused_qkv_a_proj"},
    {"kv_a_proj_with_mqa", "fused_qkv_a_proj"},
    {"fused_qkv_a_proj_with_mqa", "fused_qkv_a_proj"},  // SGLang's name for that layer
    {"in_proj_qkv", "in_proj_qkvz"},
    {"in_proj_z", "in_proj_qkvz"},
    {"in_proj_a", "in_proj_ba"},
    {"in_proj_b", "in_proj_ba"},
});

// "a.b.c" is "a.b." and "c".
std::pair<std::string_view, std::string_view> split_module_path(std::string_view path) {
  const std::size_t name = path.rfind('.') + 1;
  return {path.substr(0, name), path.substr(name)};
}

bool matches_parent(EngineKind engine, std::string_view own, std::string_view wanted) {
  switch (engine) {
    case EngineKind::kVllm:
    case EngineKind::kDynamo:
    case EngineKind::kMock:
      return own == wanted;
    case EngineKind::kSglang:
      return own.ends_with(wanted);
  }
  std::unreachable();
}

}  // namespace

SlotRules::SlotRules(EngineKind engine, std::optional<EngineVersion> version)
    : engine_(traits_of(engine).is_standalone ? engine : EngineKind::kVllm),
      version_(version.value_or(traits_of(engine_).versions.assumed)) {}

bool SlotRules::has(SlotTrait trait) const {
  return std::ranges::any_of(kSlotRules, [&](const SlotRule& rule) {
    return rule.engine == engine_ && rule.trait == trait && rule.versions.contains(version_);
  });
}

const SlotFlags& SlotRules::flags() const {
  switch (engine_) {
    case EngineKind::kVllm:
    case EngineKind::kDynamo:
    case EngineKind::kMock:
      return kVllmSlotFlags;
    case EngineKind::kSglang:
      return kSglangSlotFlags;
  }
  std::unreachable();
}

bool SlotRules::lacks_layer(std::string_view type, std::string_view layer) const {
  return std::ranges::any_of(kMissingLayers, [&](const MissingLayers& row) {
    return row.engine == engine_ && row.type == type && row.versions.contains(version_) &&
           std::ranges::count(row.layers, layer) != 0;
  });
}

bool SlotRules::selects(std::span<const std::string> targets, std::string_view path,
                        std::string_view layer) const {
  if (targets.empty() || !has(SlotTrait::kHasTargetFlag)) return true;
  const auto is_named = [&](std::string_view wanted) {
    return std::ranges::any_of(targets, [&](std::string_view target) {
      const auto [parent, name] = split_module_path(target);
      if (!parent.empty())
        return name == wanted && matches_parent(engine_, split_module_path(path).first, parent);
      return name == wanted ||
             (has(SlotTrait::kTargetsNameParts) && fused_layer_of(name) == wanted);
    });
  };
  if (layer != kExpertsTarget || !has(SlotTrait::kExpertsFollowMlp)) return is_named(layer);
  return is_named("gate_up_proj") && is_named("down_proj");
}

std::string_view fused_layer_of(std::string_view module) {
  for (const auto& [part, layer] : kFusedLayers) {
    if (part == module) return layer;
  }
  return module;
}

}  // namespace dynamod::engines
