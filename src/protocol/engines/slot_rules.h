// How each engine and version reserves memory for adapters, as data. slot_memory.h computes with
// these rules, and tests/engine_rules/memory compares the results with the engines' allocations.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "protocol/engines/engine_traits.h"
#include "protocol/engines/engine_version.h"

namespace dynamod::engines {

enum class SlotTrait : std::uint8_t {
  kHasTargetFlag,        // --lora-target-modules
  kTargetsNameParts,     // the target q_proj selects the whole layer qkv_proj
  kRefusesOtherTargets,  // a load fails if the adapter's config lists a module without slots
  kExpertsFollowMlp,     // gate_up_proj and down_proj select the experts, which have no own name
  // Any model gets slots for embed_tokens and lm_head, even if its class does not declare them.
  kVocabularyOfAnyModel,
  // embed_tokens and lm_head get slots only if a flag or a target asks for them.
  kVocabularyOnRequest,
  kDoublesVocabulary,      // if both of those are selected, each has its buffers twice
  kShardsHead,             // a tensor-parallel rank has only its own rows of lm_head
  kSkipsSmallLayers,       // it has no slots for routers, or for the gates of linear attention
  kSplitsFusedModules,     // each projection in a fused module gets its own lora_A
  kReservesEveryLayer,     // a module has buffers also in the layers that lack it
  kReservesEveryStage,     // a pipeline stage has buffers for the layers of all stages
  kRepeatsAliases,         // a layer has buffers for each path by which the model refers to it
  kShardsExpertsOverData,  // data-parallel ranks divide the experts between them
  kKeepsFileType,          // a host slot has the adapter's own type, not the engine's
  kKeepsLocalExperts,      // with expert parallelism, a host slot has only its rank's experts
  kPadsStacks,             // a host slot has zeros for k_proj or up_proj if the adapter lacks them
};

struct SlotFlags {
  std::string_view host;
  std::string_view batch;
  std::uint32_t batch_default;  // It includes the base model's slot, if that takes one.
};

// The rank limit of an engine that is given none.
inline constexpr std::uint32_t kDefaultRankLimit = 16;
// The slots for adapters that an engine behind a gateway gets, unless the user sets them.
inline constexpr std::uint32_t kDefaultBatchSlots = 8;
inline constexpr std::uint32_t kDefaultHostSlots = 32;
// The target that selects a layer's routed experts.
inline constexpr std::string_view kExpertsTarget = "experts";

class SlotRules {
 public:
  // Dynamo and the mock have vLLM's rules. Without a version, the assumed one counts.
  explicit SlotRules(EngineKind engine, std::optional<EngineVersion> version = {});

  [[nodiscard]] bool has(SlotTrait trait) const;
  [[nodiscard]] const SlotFlags& flags() const;

  // Whether this version has no slots for a layer of a decoder type, although others have.
  [[nodiscard]] bool lacks_layer(std::string_view type, std::string_view layer) const;

  // Whether an engine with these --lora-target-modules reserves slots for the module at `path`,
  // which may be only its name. No targets select every module. `layer` is the name of the
  // engine's layer that contains the module.
  [[nodiscard]] bool selects(std::span<const std::string> targets, std::string_view path,
                             std::string_view layer) const;

 private:
  EngineKind engine_;
  EngineVersion version_;
};

// The name of the layer into which engines usually fuse a module: "qkv_proj" for "k_proj". It is
// `module` itself for one that stays alone.
[[nodiscard]] std::string_view fused_layer_of(std::string_view module);

}  // namespace dynamod::engines
