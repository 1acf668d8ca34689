// An Architecture lists every name that an adapter may use. This picks the modules that the model
// really has, and counts the layers of each.
#include "adapter/verify/slot_model.h"

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "adapter/verify/adapter_config.h"
#include "adapter/verify/architectures.h"
#include "adapter/verify/tensor_names.h"
#include "protocol/engines/kv_cache.h"
#include "protocol/engines/slot_memory.h"
#include "protocol/engines/slot_rules.h"

namespace dynamod::adapter {

namespace {

using engines::SlotModule;

// A hybrid model usually has full attention in every fourth layer.
constexpr std::uint64_t kUsualAttentionInterval = 4;
// Where layers differ in other ways, published models have it in at least one of this many.
constexpr std::uint64_t kRareAttentionInterval = 12;

std::uint64_t config_size(const BaseModel& base, std::string_view key, std::uint64_t fallback = 0) {
  const auto found = base.sizes.find(key);
  return found == base.sizes.end() ? fallback : found->second;
}

bool is_any_of(std::string_view name, std::initializer_list<std::string_view> names) {
  return std::ranges::find(names, name) != names.end();
}

std::string_view similar_type(const BaseModel& base) {
  const auto has = [&base](std::string_view key) { return base.sizes.contains(key); };
  const bool has_experts =
      has("num_experts") || has("num_local_experts") || has("n_routed_experts");
  if (has("kv_lora_rank")) return "deepseek_v3";
  if (has("linear_num_value_heads")) return has_experts ? "qwen3_next" : "qwen3_5_text";
  return has_experts ? "glm4_moe" : "mistral";
}

bool knows_widths(const Architecture& model) {
  return std::ranges::any_of(model.modules, [](const auto& module) {
    return module.first.starts_with("self_attn.") && module.second.in != 0 &&
           module.second.out != 0;
  });
}

Architecture sized_architecture(BaseModel base) {
  // Llama 4 has one shared expert, and no key for its width.
  if (base.type == "llama4_text") base.sizes["shared_expert_intermediate_size"] = base.intermediate;
  Architecture model = architecture_of(base);
  if (knows_widths(model)) return model;
  base = model.base;
  base.type = similar_type(base);
  base.is_part = false;  // the defaults of the similar type do not apply
  if (base.key_value_heads == 0) base.key_value_heads = base.heads;
  if (base.head_size == 0 && base.heads != 0) base.head_size = base.hidden / base.heads;
  return architecture_of(base);
}

std::uint64_t expert_layers(const Architecture& model) {
  if (model.experts == 0) return 0;
  const BaseModel& base = model.base;
  std::uint64_t step = 1;
  for (const char* key : {"decoder_sparse_step", "moe_layer_freq", "interleave_moe_layer_step"})
    step = config_size(base, key, step);
  return (base.layers - std::min(base.layers, config_size(base, "first_k_dense_replace"))) / step;
}

// 0 for a name that is only an alternative to the model's own.
std::uint64_t layers_with(std::string_view path, const Architecture& model) {
  const BaseModel& base = model.base;
  const std::string_view name = leaf_of(path);
  const bool is_hybrid = model.modules.contains("linear_attn.out_proj");
  const std::uint64_t attention =
      base.layers /
      (is_hybrid ? config_size(base, "full_attention_interval", kUsualAttentionInterval) : 1);
  if (path.starts_with("self_attn."))
    return name == "q_proj" && base.sizes.contains("q_lora_rank") ? 0 : attention;
  if (path.starts_with("linear_attn.")) {
    const bool is_fused = is_any_of(name, {"in_proj_qkvz", "in_proj_ba"});
    const bool is_own =
        is_any_of(name, {"out_proj", "conv1d"}) || is_fused == (base.type == "qwen3_next");
    return is_own ? base.layers - attention : 0;
  }
  if (name == "router") return 0;
  if (name == "shared_expert_gate" && !base.sizes.contains("shared_expert_intermediate_size"))
    return 0;
  const bool is_beside_experts = name == "gate" || path.contains("shared_expert");
  return is_beside_experts ? expert_layers(model) : base.layers - expert_layers(model);
}

SlotModule::Kind slot_kind_of(std::string_view name) {
  if (is_any_of(name, {"o_proj", "out_proj", "dense", "down_proj", "fc2"}))
    return SlotModule::Kind::kRow;
  if (is_any_of(name, {"q_a_proj", "kv_a_proj_with_mqa", "gate", "shared_expert_gate"}))
    return SlotModule::Kind::kReplicated;
  return SlotModule::Kind::kColumn;
}

std::uint64_t parts_of(std::string_view name) {
  if (name == "in_proj_qkvz") return 4;
  if (is_any_of(name, {"qkv_proj", "in_proj_qkv"})) return 3;
  return is_any_of(name, {"gate_up_proj", "in_proj_ba"}) ? 2 : 1;
}

std::string_view engine_layer_of(std::string_view name, const Architecture& model) {
  const auto& sizes = model.base.sizes;
  const bool is_plain_latent = sizes.contains("kv_lora_rank") && !sizes.contains("q_lora_rank");
  const bool is_alone = (is_plain_latent && is_any_of(name, {"q_proj", "kv_a_proj_with_mqa"})) ||
                        (name == "up_proj" && !model.modules.contains("mlp.gate_proj"));
  return is_alone ? name : engines::fused_layer_of(name);
}

// vLLM's latent attention has a wrapper and a kernel, which refer to its projections again.
std::uint64_t paths_of(std::string_view path, const BaseModel& base) {
  if (!path.starts_with("self_attn.") || !base.sizes.contains("kv_lora_rank")) return 1;
  return leaf_of(path) == "kv_b_proj" ? 3 : 2;
}

SlotModule layer_module(std::string_view path, const Widths& widths, const Architecture& model) {
  const std::string_view name = leaf_of(path);
  const std::uint64_t layers = layers_with(path, model);
  return {.name = std::string(name),
          .layer = std::string(engine_layer_of(name, model)),
          .kind = slot_kind_of(name),
          .in = widths.in,
          .out = widths.out,
          .layers = layers,
          .pooled_layers = path.contains("_attn.") ? model.base.layers : layers,
          .shards_max = is_any_of(name, {"k_proj", "v_proj"}) ? model.base.key_value_heads : 0,
          .factors = name == "in_proj_qkv" ? parts_of(name) : 1,
          .parts = parts_of(name),
          .paths = paths_of(path, model.base),
          .is_small = is_any_of(name, {"gate", "shared_expert_gate", "conv1d", "in_proj_a",
                                       "in_proj_b", "in_proj_ba"})};
}

void add_expert_modules(const Architecture& model, engines::SlotModel& slots) {
  SlotModule module{.name = std::string(engines::kExpertsTarget),
                    .layer = std::string(engines::kExpertsTarget),
                    .kind = SlotModule::Kind::kRow,
                    .in = model.expert_width,
                    .out = model.base.hidden,
                    .layers = expert_layers(model),
                    .pooled_layers = model.base.layers,
                    .experts = model.experts};
  slots.modules.push_back(module);
  module.kind = SlotModule::Kind::kColumn;
  std::swap(module.in, module.out);
  if (model.expert_layout == ExpertLayout::kFused) {
    module.out *= 2;
    module.parts = 2;
  } else {
    slots.modules.push_back(module);
  }
  slots.modules.push_back(std::move(module));
}

// vLLM implements the convolution of linear attention as a linear layer, so it has slots too.
void add_convolution(const Architecture& model, engines::SlotModel& slots) {
  const auto input = model.modules.find("linear_attn.in_proj_qkv");
  if (input == model.modules.end()) return;
  const Widths widths{config_size(model.base, "linear_conv_kernel_dim", 4), input->second.out};
  slots.modules.push_back(layer_module("linear_attn.conv1d", widths, model));
}

void add_vocabulary_modules(const Architecture& model, engines::SlotModel& slots) {
  // The oldest vLLM runs Mistral as Llama; the rules have the versions.
  const bool has_both =
      model.vocabulary == VocabularySupport::kBoth || model.base.type == "mistral";
  slots.modules.push_back(
      {.name = "embed_tokens",
       .layer = "embed_tokens",
       .kind = SlotModule::Kind::kEmbedding,
       .in = model.base.vocabulary,
       .out = model.base.hidden,
       .is_declared = has_both || model.vocabulary == VocabularySupport::kEmbedding});
  if (model.is_pooling) return;
  slots.modules.push_back({.name = "lm_head",
                           .layer = "lm_head",
                           .kind = SlotModule::Kind::kHead,
                           .in = model.base.hidden,
                           .out = model.base.vocabulary,
                           .is_declared = has_both});
}

engines::CacheShape cache_shape_of(const Architecture& model) {
  const BaseModel& base = model.base;
  const auto has = [&base](std::string_view key) { return base.sizes.contains(key); };
  engines::CacheShape shape{.layers = layers_with("self_attn.o_proj", model),
                            .heads = base.key_value_heads,
                            .head_values = 2 * base.head_size,
                            .context_tokens = std::max(config_size(base, "max_position_embeddings"),
                                                       config_size(base, "rope_context"))};
  if (has("kv_lora_rank")) {
    shape.heads = 1;
    shape.head_values = config_size(base, "kv_lora_rank") + config_size(base, "qk_rope_head_dim");
  }
  // These types have a window even if their config leaves it out.
  const bool has_window = is_any_of(base.type, {"gemma2", "gemma3_text", "gpt_oss"}) ||
                          config_size(base, "sliding_window", UINT64_MAX) < shape.context_tokens;
  const bool is_mixed = has_window || has("attention_chunk_size") || has("conv_L_cache") ||
                        has("mamba_d_state") || has("ssm_state_size");
  shape.full_layers =
      is_mixed ? std::max<std::uint64_t>(shape.layers / kRareAttentionInterval, 1) : shape.layers;
  return shape;
}

}  // namespace

std::optional<engines::SlotModel> slot_model_of(const BaseModel& base) {
  const Architecture model = sized_architecture(base);
  if (model.base.layers == 0 || !knows_widths(model)) return std::nullopt;
  engines::SlotModel slots{.type = model.base.type,
                           .bytes_per_weight = base.weight_bits / 8.0,
                           .has_tied_head = base.sizes.contains("tie_word_embeddings"),
                           .cache = cache_shape_of(model)};
  for (const auto& [path, widths] : model.modules) {
    SlotModule module = layer_module(path, widths, model);
    if (module.in != 0 && module.out != 0 && module.layers != 0)
      slots.modules.push_back(std::move(module));
  }
  if (expert_layers(model) != 0) add_expert_modules(model, slots);
  add_convolution(model, slots);
  add_vocabulary_modules(model, slots);
  return slots;
}

}  // namespace dynamod::adapter
