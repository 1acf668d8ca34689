// Two tables by model_type: decoders, and the multimodal models that wrap one.
#include "adapter/verify/architectures.h"

#include <algorithm>
#include <array>
#include <initializer_list>

#include "protocol/engines/adapter_modules.h"

namespace dynamod::adapter {

namespace {

enum class Attention : std::uint8_t {
  kSplit,   // q_proj, k_proj, v_proj, o_proj
  kFused,   // qkv_proj, o_proj
  kDense,   // It is like kSplit, with dense in place of o_proj.
  kHybrid,  // q_proj also computes a gate, and other layers have linear attention
  kLatent,  // DeepSeek's
  kPerLayer,
};

enum class Mlp : std::uint8_t {
  kSplit,     // gate_proj, up_proj, down_proj
  kFused,     // gate_up_proj, down_proj
  kUngated,   // up_proj, down_proj
  kNumbered,  // fc1, fc2
  kPerLayer,
};

struct DecoderType {
  std::string_view type;
  Attention attention = Attention::kSplit;
  Mlp mlp = Mlp::kSplit;
  ExpertLayout experts = ExpertLayout::kNone;
  std::string_view expert_path = "mlp.experts";
};

constexpr auto kDecoderTypes = [] {
  constexpr auto kPerExpert = ExpertLayout::kPerExpert;
  return std::to_array<DecoderType>({
      {"apertus", Attention::kSplit, Mlp::kUngated},
      {"arcee", Attention::kSplit, Mlp::kUngated},
      {"cohere"},
      {"cohere2"},
      {"deepseek_v2", Attention::kLatent, Mlp::kSplit, kPerExpert},
      {"deepseek_v3", Attention::kLatent, Mlp::kSplit, kPerExpert},
      {"ernie4_5"},
      {"exaone4"},
      {"gemma"},
      {"gemma2"},
      {"gemma3_text"},
      {"gemma4_text", Attention::kPerLayer, Mlp::kPerLayer},
      {"glm4_moe", Attention::kSplit, Mlp::kSplit, kPerExpert},
      {"glm4v_moe_text", Attention::kSplit, Mlp::kSplit, kPerExpert},
      {"glm4v_text", Attention::kSplit, Mlp::kFused},
      {"gpt_oss", Attention::kSplit, Mlp::kSplit, ExpertLayout::kFused},
      {"granite"},
      {"llama"},
      {"llama4_text", Attention::kSplit, Mlp::kPerLayer, kPerExpert, "feed_forward.experts"},
      {"ministral"},
      {"ministral3"},
      {"mistral"},
      {"mixtral", Attention::kSplit, Mlp::kSplit, kPerExpert, "block_sparse_moe.experts"},
      {"nemotron", Attention::kSplit, Mlp::kUngated},
      {"olmo2"},
      {"olmo3"},
      {"olmoe", Attention::kSplit, Mlp::kSplit, kPerExpert},
      {"phi", Attention::kDense, Mlp::kNumbered},
      {"phi3", Attention::kFused, Mlp::kFused},
      {"qwen2"},
      {"qwen2_5_vl"},
      {"qwen2_5_vl_text"},
      {"qwen2_moe", Attention::kSplit, Mlp::kSplit, kPerExpert},
      {"qwen2_vl"},
      {"qwen2_vl_text"},
      {"qwen3"},
      {"qwen3_5_moe_text", Attention::kHybrid, Mlp::kSplit, kPerExpert},
      {"qwen3_5_text", Attention::kHybrid},
      {"qwen3_moe", Attention::kSplit, Mlp::kSplit, kPerExpert},
      {"qwen3_next", Attention::kHybrid, Mlp::kSplit, kPerExpert},
      {"qwen3_vl_moe_text", Attention::kSplit, Mlp::kSplit, kPerExpert},
      {"qwen3_vl_text"},
      {"seed_oss"},
      {"smollm3"},
      {"stablelm"},
  });
}();

// Served without their wrapper, these still take the names that they have inside it.
constexpr std::array<std::string_view, 3> kUnwrapped = {"gemma4_text", "qwen3_5_moe_text",
                                                        "qwen3_5_text"};

// The names under which a wrapper's decoder is reached.
enum class Naming : std::uint8_t {
  kNested,  // model.language_model (transformers 4.52 and later), language_model.model (before)
  kNestedOrText,  // It adds the names of the text model alone to kNested.
  kOlder,         // language_model.model
  kTextModel,
  kThinker,
  kLlm,
};

struct WrapperType {
  std::string_view type;
  Naming naming = Naming::kNested;
  ExpertLayout experts = ExpertLayout::kNone;
};

constexpr auto kWrapperTypes = std::to_array<WrapperType>({
    {"gemma3"},
    {"gemma4", Naming::kNestedOrText},
    {"glm4v"},
    {"glm4v_moe"},
    {"granite_speech", Naming::kOlder},
    {"idefics3", Naming::kTextModel},
    {"interns1"},
    {"internvl"},
    {"internvl_chat", Naming::kOlder},
    {"lfm2_vl"},
    {"llama4", Naming::kOlder},
    {"llava"},
    {"llava_next"},
    {"llava_next_video"},
    {"minicpmv", Naming::kLlm},
    {"mistral3", Naming::kNestedOrText},
    {"paligemma"},
    {"qwen2_5_omni", Naming::kThinker},
    {"qwen2_5_vl", Naming::kNestedOrText},
    {"qwen2_vl", Naming::kNestedOrText},
    {"qwen3_5"},
    {"qwen3_5_moe", Naming::kNested, ExpertLayout::kFused},
    {"qwen3_vl"},
    {"qwen3_vl_moe", Naming::kNested, ExpertLayout::kFused},
    {"smolvlm", Naming::kTextModel},
});

// A nested text_config leaves out the sizes that are the default of its type.
struct DefaultSizes {
  std::string_view type;
  std::uint64_t layers, hidden, intermediate, heads, key_value_heads, head_size, vocabulary;
};

constexpr auto kDefaultSizes = std::to_array<DefaultSizes>({
    {"gemma", 28, 3072, 24576, 16, 16, 256, 256000},
    {"gemma2", 26, 2304, 9216, 8, 4, 256, 256000},
    {"gemma3_text", 26, 2304, 9216, 8, 4, 256, 262208},
    {"llama", 32, 4096, 11008, 32, 0, 0, 32000},
    {"mistral", 32, 4096, 14336, 32, 8, 0, 32000},
    {"qwen2", 32, 4096, 22016, 32, 32, 0, 151936},
    {"qwen3", 32, 4096, 22016, 32, 32, 128, 151936},
});

template <class Table>
const Table::value_type* row_of_type(const Table& table, std::string_view type) {
  const auto* found = std::ranges::find(table, type, &Table::value_type::type);
  return found == table.end() ? nullptr : found;
}

BaseModel with_default_sizes(BaseModel base) {
  const auto fill = [](std::uint64_t& size, std::uint64_t usual) {
    if (size == 0) size = usual;
  };
  const DefaultSizes* usual = row_of_type(kDefaultSizes, base.type);
  if (usual != nullptr) fill(base.head_size, usual->head_size);
  if (base.type == "qwen3_moe" && base.heads != 0) fill(base.head_size, base.hidden / base.heads);
  if (!base.is_part) return base;
  if (usual != nullptr) {
    fill(base.layers, usual->layers);
    fill(base.hidden, usual->hidden);
    fill(base.intermediate, usual->intermediate);
    fill(base.heads, usual->heads);
    fill(base.key_value_heads, usual->key_value_heads);
    fill(base.key_value_heads, base.heads);
    fill(base.vocabulary, usual->vocabulary);
  }
  if (base.heads != 0 && (usual != nullptr || base.type.starts_with("qwen2"))) {
    fill(base.head_size, base.hidden / base.heads);
  }
  return base;
}

// The first of `keys` that the config has; 0 without any.
std::uint64_t first_size(const BaseModel& base, std::initializer_list<std::string_view> keys) {
  for (const std::string_view key : keys) {
    if (const auto found = base.sizes.find(key); found != base.sizes.end()) return found->second;
  }
  return 0;
}

// Unknown if any part is.
std::uint64_t total_width(std::initializer_list<std::uint64_t> parts) {
  std::uint64_t total = 0;
  for (const std::uint64_t part : parts) {
    if (part == 0) return 0;
    total += part;
  }
  return total;
}

void add_latent_attention(Architecture& model) {
  const BaseModel& base = model.base;
  const auto size = [&base](std::string_view key) { return first_size(base, {key}); };
  const std::uint64_t queries =
      base.heads * total_width({size("qk_nope_head_dim"), size("qk_rope_head_dim")});
  model.modules.insert({
      {"self_attn.q_proj", {base.hidden, queries}},
      {"self_attn.q_a_proj", {base.hidden, size("q_lora_rank")}},
      {"self_attn.q_b_proj", {size("q_lora_rank"), queries}},
      {"self_attn.kv_a_proj_with_mqa",
       {base.hidden, total_width({size("kv_lora_rank"), size("qk_rope_head_dim")})}},
      {"self_attn.kv_b_proj",
       {size("kv_lora_rank"),
        base.heads * total_width({size("qk_nope_head_dim"), size("v_head_dim")})}},
      {"self_attn.o_proj", {base.heads * size("v_head_dim"), base.hidden}},
  });
}

void add_linear_attention(Architecture& model) {
  const BaseModel& base = model.base;
  const auto size = [&base](std::string_view key) { return first_size(base, {key}); };
  const std::uint64_t heads = size("linear_num_value_heads");
  const std::uint64_t keys = size("linear_num_key_heads") * size("linear_key_head_dim");
  const std::uint64_t values = heads * size("linear_value_head_dim");
  model.modules.insert({
      {"linear_attn.in_proj_qkv", {base.hidden, total_width({keys, keys, values})}},
      {"linear_attn.in_proj_qkvz", {base.hidden, total_width({keys, keys, values, values})}},
      {"linear_attn.in_proj_z", {base.hidden, values}},
      {"linear_attn.in_proj_a", {base.hidden, heads}},
      {"linear_attn.in_proj_b", {base.hidden, heads}},
      {"linear_attn.in_proj_ba", {base.hidden, 2 * heads}},
      {"linear_attn.out_proj", {values, base.hidden}},
  });
}

void add_attention(Architecture& model, Attention kind) {
  if (kind == Attention::kLatent) return add_latent_attention(model);
  if (kind == Attention::kHybrid) add_linear_attention(model);
  const BaseModel& base = model.base;
  const std::uint64_t head = kind == Attention::kPerLayer ? 0 : base.head_size;
  const std::uint64_t queries = base.heads * head;
  const std::uint64_t keys = base.key_value_heads * head;
  auto& modules = model.modules;
  modules[kind == Attention::kDense ? "self_attn.dense" : "self_attn.o_proj"] = {queries,
                                                                                 base.hidden};
  if (kind == Attention::kFused) {
    modules["self_attn.qkv_proj"] = {base.hidden, total_width({queries, keys, keys})};
    return;
  }
  modules["self_attn.q_proj"] = {base.hidden, kind == Attention::kHybrid ? 2 * queries : queries};
  modules["self_attn.k_proj"] = {base.hidden, keys};
  modules["self_attn.v_proj"] = {base.hidden, keys};
}

void add_mlp(Architecture& model, const std::string& block, Mlp kind, std::uint64_t width) {
  const std::uint64_t hidden = model.base.hidden;
  auto& modules = model.modules;
  if (kind == Mlp::kPerLayer) width = 0;
  modules[block + (kind == Mlp::kNumbered ? ".fc2" : ".down_proj")] = {width, hidden};
  if (kind == Mlp::kFused) {
    modules[block + ".gate_up_proj"] = {hidden, 2 * width};
    return;
  }
  modules[block + (kind == Mlp::kNumbered ? ".fc1" : ".up_proj")] = {hidden, width};
  if (kind == Mlp::kSplit || kind == Mlp::kPerLayer)
    modules[block + ".gate_proj"] = {hidden, width};
}

void add_experts(Architecture& model, const DecoderType& decoder) {
  const BaseModel& base = model.base;
  model.expert_layout = decoder.experts;
  model.expert_path = decoder.expert_path;
  model.experts = first_size(base, {"num_experts", "num_local_experts", "n_routed_experts"});
  model.expert_width = first_size(base, {"moe_intermediate_size", "intermediate_size"});
  const std::string block(decoder.expert_path.substr(0, decoder.expert_path.find('.')));
  model.modules[block + ".gate"] = {base.hidden, model.experts};
  model.modules[block + ".router"] = {base.hidden, model.experts};
  model.modules[block + ".shared_expert_gate"] = {base.hidden, 1};
  add_mlp(model, block + ".shared_expert", Mlp::kSplit,
          first_size(base, {"shared_expert_intermediate_size"}));
  add_mlp(model, block + ".shared_experts", Mlp::kSplit,
          model.expert_width * first_size(base, {"n_shared_experts"}));
}

VocabularySupport vocabulary_support(const BaseModel& base) {
  constexpr auto kVllm = engines::EngineKind::kVllm;
  const auto rules = engines::module_rules(kVllm, engines::traits_of(kVllm).versions.assumed,
                                           {base.outer_type, base.type});
  const auto is_refused = [&rules](std::string_view name) {
    return std::ranges::any_of(rules, [name](const auto* rule) { return rule->covers(name); });
  };
  if (is_refused("embed_tokens")) return VocabularySupport::kNone;
  return is_refused("lm_head") ? VocabularySupport::kEmbedding : VocabularySupport::kBoth;
}

void add_decoder(Architecture& model, const DecoderType& decoder) {
  add_attention(model, decoder.attention);
  add_mlp(model, "mlp", decoder.mlp, model.base.intermediate);
  if (decoder.experts != ExpertLayout::kNone) add_experts(model, decoder);
  if (decoder.attention == Attention::kPerLayer)
    model.modules.insert({{"per_layer_input_gate", {}}, {"per_layer_projection", {}}});
  model.vocabulary = vocabulary_support(model.base);
  // Some models with latent attention add an indexer under the same model_type.
  model.is_complete = decoder.attention != Attention::kLatent && decoder.mlp != Mlp::kPerLayer;
}

void add_wrapper(Architecture& model, const WrapperType& wrapper) {
  if (wrapper.experts != ExpertLayout::kNone) model.expert_layout = wrapper.experts;
  model.prefixes = {"language_model.model."};
  model.head_paths = {"language_model.lm_head"};
  switch (wrapper.naming) {
    case Naming::kNestedOrText:
      model.prefixes.emplace_back("model.");
      [[fallthrough]];
    case Naming::kNested:
      model.prefixes.insert(model.prefixes.begin(), "model.language_model.");
      model.head_paths.emplace_back("lm_head");
      break;
    case Naming::kOlder:
      break;
    case Naming::kTextModel:
      model.prefixes = {"model.text_model."};
      break;
    case Naming::kThinker:
      model.prefixes.insert(model.prefixes.begin(), "thinker.model.");
      model.head_paths.emplace_back("thinker.lm_head");
      break;
    case Naming::kLlm:
      model.prefixes = {"llm.model."};
      model.head_paths = {"llm.lm_head"};
      break;
  }
}

void add_text_names(Architecture& model) {
  model.prefixes = {"model."};
  model.head_paths = {"lm_head"};
  if (model.is_pooling) model.prefixes.emplace_back("");
  if (std::ranges::find(kUnwrapped, model.base.type) != kUnwrapped.end())
    model.prefixes.emplace_back("model.language_model.");
}

}  // namespace

Architecture architecture_of(const BaseModel& base) {
  Architecture model{.base = with_default_sizes(base)};
  const std::string& name = base.class_name;
  const DecoderType* decoder = row_of_type(kDecoderTypes, base.type);
  const WrapperType* wrapper = row_of_type(kWrapperTypes, base.outer_type);
  // Some checkpoints keep the wrapper's config, and name the decoder as their class.
  const bool is_unwrapped = wrapper != nullptr && base.is_part && name.ends_with("ForCausalLM");
  model.is_multimodal = (base.is_part || wrapper != nullptr) && !is_unwrapped;
  model.is_pooling = name.ends_with("Classification") ||
                     (name.ends_with("Model") && !name.contains("LMHead") && !model.is_multimodal);
  if (decoder != nullptr) add_decoder(model, *decoder);
  if (!model.is_multimodal) {
    if (decoder != nullptr) add_text_names(model);
  } else if (wrapper != nullptr) {
    add_wrapper(model, *wrapper);
  }
  return model;
}

std::vector<std::string_view> known_model_types() {
  std::vector<std::string_view> types;
  for (const DecoderType& decoder : kDecoderTypes) types.push_back(decoder.type);
  for (const WrapperType& wrapper : kWrapperTypes) types.push_back(wrapper.type);
  return types;
}

void add_text_only_names(Architecture& model) {
  if (!model.is_multimodal || model.prefixes.empty()) return;
  model.prefixes.emplace_back("model.");
  model.head_paths.emplace_back("lm_head");
}

}  // namespace dynamod::adapter
