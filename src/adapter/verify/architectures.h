// The modules of a base model, by the names under which an adapter reaches them in vLLM 0.31.
// Pure: derived from config.json and a table of model types.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "adapter/verify/adapter_config.h"

namespace dynamod::adapter {

// Holds the sizes of a module's input and output. An unknown size is 0.
struct Widths {
  std::uint64_t in = 0;
  std::uint64_t out = 0;
};

// Which of embed_tokens and lm_head take a LoRA in vLLM 0.31.
enum class VocabularySupport : std::uint8_t { kUnknown, kNone, kEmbedding, kBoth };
// How the engine expects LoRA weights for a mixture of experts.
enum class ExpertLayout : std::uint8_t { kNone, kPerExpert, kFused };

struct Architecture {
  BaseModel base;  // It includes the defaults of its type.
  // What may precede "layers.N" and "embed_tokens", such as "model.". Empty if not known.
  std::vector<std::string_view> prefixes = {};
  std::vector<std::string_view> head_paths = {};  // Lists the possible paths of lm_head.
  // The key is the path within a layer, such as "self_attn.q_proj". Routed experts are not listed.
  std::map<std::string, Widths, std::less<>> modules = {};
  bool is_complete = false;  // a layer has no other module that takes a LoRA
  bool is_multimodal = false;
  bool is_pooling = false;  // it embeds or classifies
  VocabularySupport vocabulary = VocabularySupport::kUnknown;
  ExpertLayout expert_layout = ExpertLayout::kNone;
  std::string_view expert_path = {};  // It is relative to a layer, as in "mlp.experts".
  std::uint64_t experts = 0;
  std::uint64_t expert_width = 0;  // the intermediate size of one expert
};

[[nodiscard]] Architecture architecture_of(const BaseModel& base);

[[nodiscard]] std::vector<std::string_view> known_model_types();

// Lets a multimodal model of a known type also take the names of its text model.
void add_text_only_names(Architecture& model);

}  // namespace dynamod::adapter
