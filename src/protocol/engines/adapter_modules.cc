// The rules of vLLM, then those of SGLang.
#include "protocol/engines/adapter_modules.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/engines/engine_traits.h"
#include "protocol/engines/engine_version.h"
#include "protocol/engines/rule_scope.h"

namespace dynamod::engines {

namespace {

constexpr EngineVersion kOldestCheckedVllm{0, 14};

constexpr std::string_view kLeaveOut = "leave it out of target_modules";
constexpr std::string_view kDecoderOnly = "train the language model only";
constexpr std::string_view kFromTinker =
    "these are Tinker's names; convert the adapter with build_lora_adapter() of tinker-cookbook";
constexpr std::string_view kFromUnsloth =
    "these are Unsloth's names for quantized experts; train the experts with target_parameters, or "
    "merge the adapter into the base model";
constexpr std::string_view kThroughTransformers =
    "it runs this model through transformers, where it reaches only some modules; leave them out "
    "of target_modules, or use another engine";
constexpr std::string_view kVocabularyNames = "embed_tokens lm_head";
constexpr std::string_view kSplitLinearAttention = "in_proj_q in_proj_k in_proj_v in_proj_z";

constexpr Versions until_vllm(unsigned minor) {
  return {.before = EngineVersion{0, minor}};
}

constexpr ModuleRule vllm_rule(std::string_view types, std::string_view names, Handling handling,
                               Versions versions = {}, std::string_view advice = kLeaveOut) {
  return {EngineKind::kVllm, types, names, handling, versions, advice};
}

// vLLM refuses a name that none of its own linear layers has, and skips an encoder's other modules.
constexpr ModuleRule vllm_encoder_rule(std::string_view types, std::string_view names,
                                       Versions versions = {}) {
  ModuleRule rule = vllm_rule(types, names, Handling::kRefused, versions, kDecoderOnly);
  rule.part = ModelPart::kEncoders;
  return rule;
}

// The oracle runs no loader between 0.14 and 0.31, so it does not show where such a rule changes.
constexpr ModuleRule older_vllm_rule(std::string_view types, std::string_view names,
                                     Handling handling) {
  ModuleRule rule = vllm_rule(types, names, handling, until_vllm(31), "use a later version");
  rule.evidence = Evidence::kUnchecked;
  return rule;
}

constexpr ModuleRule sglang_rule(std::string_view types, std::string_view names, Handling handling,
                                 std::string_view advice = kLeaveOut) {
  return {EngineKind::kSglang, types, names, handling, {}, advice};
}

constexpr ModuleRule unless_with(ModuleRule rule, std::string_view others) {
  rule.unless_with = others;
  return rule;
}

constexpr auto kModuleRules = [] {
  using enum Handling;
  ModuleRule latent_attention = vllm_rule("", "kv_b_proj", kPromptOnly, until_vllm(35));
  latent_attention.evidence = Evidence::kSyntaxTree;
  ModuleRule mistral_vocabulary = vllm_rule("mistral", kVocabularyNames, kRefused, {{0, 15}});
  mistral_vocabulary.evidence = Evidence::kUnchecked;  // See older_vllm_rule().
  // They land in the slots of the decoder's layers, whose own weights then overwrite them.
  ModuleRule speech_encoder = sglang_rule("granite_speech", "down_proj", kSkipped, kDecoderOnly);
  speech_encoder.part = ModelPart::kEncoders;
  return std::to_array<ModuleRule>({
      vllm_rule("", "unembed_tokens", kRefused, {},
                "that is Tinker's name for lm_head; convert the adapter with "
                "build_lora_adapter() of tinker-cookbook"),
      vllm_rule("", "in_proj_q in_proj_k in_proj_v", kRefused, {}, kFromTinker),
      vllm_rule("", "gate_up_projs down_projs", kRefused, {}, kFromUnsloth),
      latent_attention,
      unless_with(vllm_rule("qwen3_5_text qwen3_5_moe_text", "in_proj_z", kRefused, until_vllm(34),
                            "add in_proj_qkv to target_modules"),
                  "in_proj_qkv"),
      vllm_rule("lfm2_vl", "conv", kSkipped),
      vllm_rule("bert xlm-roberta", "pooler", kSkipped),
      vllm_rule("phi3", "qkv_proj", kSkipped, {{0, 35}}, kThroughTransformers),
      vllm_rule("qwen2_moe", "shared_expert_gate", kRefused, {{0, 35}}),

      vllm_rule("deepseek_v2 deepseek_v3 gemma2 gemma3_text gemma4_text glm4_moe glm4v glm4v_moe "
                "gpt_oss idefics3 ministral3 qwen3_next smolvlm",
                kVocabularyNames, kRefused),
      mistral_vocabulary,
      vllm_rule("cohere cohere2", "lm_head", kRefused),
      vllm_rule("arcee phi seed_oss", "embed_tokens", kRefused, until_vllm(32)),
      vllm_rule("gemma olmoe", "embed_tokens", kRefused, until_vllm(34)),
      vllm_rule("qwen2 qwen2_moe qwen2_5_omni qwen2_5_vl qwen2_vl", kVocabularyNames, kRefused,
                until_vllm(35)),
      vllm_rule("arcee gemma ministral olmo2 olmo3 olmoe phi seed_oss smollm3 stablelm", "lm_head",
                kRefused, until_vllm(35)),

      vllm_encoder_rule("glm4v glm4v_moe", "gate_proj up_proj"),
      vllm_encoder_rule("granite_speech",
                        "dense input_linear key linear query to_kv to_out to_q value"),
      vllm_encoder_rule("internvl", "linear_1 linear_2 projection_layer"),
      vllm_encoder_rule("llava_next_video", "linear_1 linear_2"),
      vllm_encoder_rule("mistral3", "merging_layer", until_vllm(36)),
      vllm_encoder_rule("paligemma", "linear"),
      vllm_encoder_rule("qwen2_5_omni", "fc1 fc2 k out_proj q v"),

      older_vllm_rule("olmo2", "embed_tokens", kRefused),
      older_vllm_rule("qwen3 qwen3_moe qwen3_vl qwen3_vl_moe", kVocabularyNames, kRefused),
      older_vllm_rule("glm4_moe glm4v_moe", "gate", kRefused),
      older_vllm_rule("gpt_oss", "router", kRefused),
      older_vllm_rule("glm4_moe glm4v_moe llama4 qwen2_moe qwen3_next",
                      "shared_expert shared_experts", kSkipped),
      older_vllm_rule("mistral3", "^model.layers", kSkipped),

      unless_with(sglang_rule("", kSplitLinearAttention, kNoSlot,
                              "it takes linear attention only as in_proj_qkvz, or as all four of "
                              "in_proj_q, in_proj_k, in_proj_v and in_proj_z"),
                  kSplitLinearAttention),
      unless_with(sglang_rule("", "kv_a_proj_with_mqa", kNoSlot, "it needs q_a_proj beside it"),
                  "q_a_proj"),
      unless_with(sglang_rule("", "q_a_proj", kEndsServer, "it needs kv_a_proj_with_mqa beside it"),
                  "kv_a_proj_with_mqa"),
      sglang_rule("", "gate_up_projs down_projs", kSkipped, kFromUnsloth),
      sglang_rule("apertus arcee nemotron", "up_proj", kNoSlot),
      sglang_rule("ernie4_5 granite_speech internvl ministral nemotron seed_oss smollm3",
                  "q_proj k_proj v_proj gate_proj up_proj", kSkipped, kThroughTransformers),
      sglang_rule("cohere cohere2 gemma gemma2 gemma3", "lm_head", kEndsServer),
      sglang_rule("gemma3", "embed_tokens", kSkipped),
      speech_encoder,
  });
}();

constexpr auto kModuleRenames = std::to_array<ModuleRename>({
    {EngineKind::kVllm, "gpt_oss", ".attn.", ".self_attn."},
    {EngineKind::kSglang, "", "unembed_tokens", "lm_head"},
});

// The first version of vLLM that has no class of its own for these types.
constexpr auto kVllmThroughTransformers =
    std::to_array<std::pair<std::string_view, EngineVersion>>({
        {"ministral smollm3", {}},
        {"olmo2", {0, 26}},
        {"olmo3", {0, 29}},
        {"arcee phi seed_oss", {0, 32}},
        {"gemma olmoe stablelm", {0, 34}},
        {"ernie4_5 llama phi3 qwen2 qwen2_moe", {0, 35}},
    });

constexpr std::string_view kSglangTargets =
    "down_proj embed_tokens fc1_latent_proj fc2_latent_proj fused_qkv_a_proj_with_mqa gate_up_proj "
    "in_proj in_proj_qkvz indexer.weights_proj indexer.wk indexer.wq_b kv_b_proj lm_head o_proj "
    "out_proj q_b_proj qkv_proj qkvr up_proj wo_ud";
constexpr std::string_view kAttentionGate = "self_attn.gate_proj";  // SGLang has it since 1.0.

using TargetAliases = std::pair<std::string_view, std::string_view>;
constexpr auto kEntryAliases = std::to_array<TargetAliases>({
    {"qkv_proj", "q_proj k_proj v_proj"},
    {"gate_up_proj", "gate_proj up_proj"},
    {"embed_tokens", "vocab_emb embeddings word_embeddings"},
    {"lm_head", "output unembed_tokens"},
    {"fused_qkv_a_proj_with_mqa", "q_a_proj kv_a_proj_with_mqa"},
    {"indexer.wq_b", "wq_b"},
    {"indexer.wk", "wk"},
    {"indexer.weights_proj", "weights_proj"},
});
constexpr auto kTensorAliases = std::to_array<TargetAliases>({
    {"gate_up_proj", "w1 w3"},
    {"down_proj", "w2"},
    {"in_proj", "x_proj"},
    {"in_proj_qkvz", kSplitLinearAttention},
    {"qkvr", "wq_du wk_dv wv_dv wr_du"},
});

constexpr auto kFormSupport = std::to_array<FormSupport>({
    {EngineKind::kVllm, AdapterForm::kClassificationHead, {{0, 31}}},
    {EngineKind::kVllm, AdapterForm::kBias, {{0, 31}}},
    {EngineKind::kVllm,
     AdapterForm::kOtherExpertLayout,
     {{0, 22}},
     "--enable-mixed-moe-lora-format"},
    {EngineKind::kVllm, AdapterForm::kSharedExperts, {{0, 26}}, "--enable-moe-shared-loras"},
    {EngineKind::kSglang, AdapterForm::kSharedExperts, {}, "--experts-shared-outer-loras"},
});

// Whether `text` contains `word` between separators or ends.
bool has_whole(std::string_view text, std::string_view word, char separator) {
  if (word.empty()) return false;
  for (auto at = text.find(word); at != std::string_view::npos; at = text.find(word, at + 1)) {
    const std::size_t end = at + word.size();
    if ((at == 0 || text[at - 1] == separator) && (end == text.size() || text[end] == separator))
      return true;
  }
  return false;
}

bool includes_type(std::string_view list, const ModelTypes& types) {
  return list.empty() || has_whole(list, types.outer, ' ') || has_whole(list, types.decoder, ' ');
}

std::string_view unaliased(std::span<const TargetAliases> table, std::string_view name) {
  for (const auto& [target, aliases] : table) {
    if (has_whole(aliases, name, ' ')) return target;
  }
  return name;
}

std::string_view take_name(std::string_view& list) {
  const std::string_view name = list.substr(0, list.find(' '));
  list.remove_prefix(std::min(name.size() + 1, list.size()));
  return name;
}

}  // namespace

bool ModuleRule::covers(std::string_view path) const {
  for (std::string_view rest = names; !rest.empty();) {
    const std::string_view name = take_name(rest);
    if (name.starts_with('^') ? path.starts_with(name.substr(1)) : has_whole(path, name, '.'))
      return true;
  }
  return false;
}

bool ModuleRule::is_certain(EngineVersion version) const {
  return evidence != Evidence::kUnchecked || version <= kOldestCheckedVllm ||
         version >= traits_of(engine).versions.assumed;
}

std::span<const ModuleRule> all_module_rules() {
  return kModuleRules;
}

std::vector<const ModuleRule*> module_rules(EngineKind engine, EngineVersion version,
                                            const ModelTypes& types) {
  std::vector<const ModuleRule*> rules;
  for (const ModuleRule& rule : kModuleRules) {
    if (rule.engine == engine && rule.versions.contains(version) &&
        includes_type(rule.types, types))
      rules.push_back(&rule);
  }
  return rules;
}

std::vector<ModuleRename> module_renames(EngineKind engine, const ModelTypes& types) {
  std::vector<ModuleRename> renames;
  for (const ModuleRename& rename : kModuleRenames) {
    if (rename.engine == engine && includes_type(rename.types, types)) renames.push_back(rename);
  }
  return renames;
}

bool adds_model_prefix(EngineKind engine, EngineVersion version, std::string_view type) {
  return engine == EngineKind::kVllm &&
         std::ranges::any_of(kVllmThroughTransformers, [&](const auto& row) {
           return version >= row.second && has_whole(row.first, type, ' ');
         });
}

std::vector<std::string_view> fixed_targets(EngineKind engine, EngineVersion version) {
  if (engine != EngineKind::kSglang) return {};
  std::vector<std::string_view> targets = names_in(kSglangTargets);
  if (version >= EngineVersion{1, 0}) targets.push_back(kAttentionGate);
  return targets;
}

std::string_view target_of_entry(std::string_view entry) {
  return unaliased(kEntryAliases, entry.substr(entry.rfind('.') + 1));
}

std::string_view target_of_module(std::string_view path) {
  return unaliased(kTensorAliases, target_of_entry(path));
}

const FormSupport* form_support(EngineKind engine, AdapterForm form) {
  for (const FormSupport& support : kFormSupport) {
    if (support.engine == engine && support.form == form) return &support;
  }
  return nullptr;
}

std::vector<std::string_view> names_in(std::string_view list) {
  std::vector<std::string_view> names;
  while (!list.empty()) names.push_back(take_name(list));
  return names;
}

}  // namespace dynamod::engines
