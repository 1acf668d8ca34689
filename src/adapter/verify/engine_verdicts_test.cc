// Verdicts that follow an engine's loader: names, wrapped models, experts, heads and ignored keys.
// tests/e2e/engines/verdicts_test.py compares such verdicts with the engines themselves.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/verify/judge.h"

namespace dynamod::adapter {
namespace {

struct PairSpec {
  std::string path;
  std::uint64_t in = 64;
  std::uint64_t out = 64;
  std::uint64_t rank = 8;
};

struct VerdictRow {
  std::string base;  // members of config.json; "" for an unknown base model
  std::vector<PairSpec> pairs;
  std::string verdict;       // a regular expression for "refused: ...", "note: ..." or "served"
  std::string members = {};  // of adapter_config.json
  std::vector<Tensor> more = {};
};

constexpr std::string_view kTinySizes =
    R"("num_hidden_layers":2,"hidden_size":64,"intermediate_size":128,"num_attention_heads":4,)"
    R"("num_key_value_heads":4,"head_dim":16,"vocab_size":256,"num_experts":2)";

std::string text_model(std::string_view type, std::string_view name = "XForCausalLM") {
  return fmt::format(R"("model_type":"{}","architectures":["{}"],{})", type, name, kTinySizes);
}

std::string wrapped_model(std::string_view type, std::string_view decoder) {
  return fmt::format(R"("model_type":"{}","text_config":{{{}}})", type, text_model(decoder));
}

PairSpec query_at(std::string_view prefix) {
  return {fmt::format("{}layers.0.self_attn.q_proj", prefix)};
}

std::string verdict_of(const VerdictRow& row, const EngineLimits& engine) {
  const auto config = parse_adapter_config(
      fmt::format(R"({{"peft_type":"LORA","r":8,"lora_alpha":16,"target_modules":[]{}{}}})",
                  row.members.empty() ? "" : ",", row.members));
  if (!config) return "refused: " + config.error().message;
  std::vector<Tensor> tensors = row.more;
  for (const PairSpec& pair : row.pairs) {
    const std::string name = "base_model.model." + pair.path;
    tensors.push_back({name + ".lora_A.weight", "F32", {pair.rank, pair.in}});
    tensors.push_back({name + ".lora_B.weight", "F32", {pair.out, pair.rank}});
  }
  Expected expected{.engine = engine};
  if (!row.base.empty()) expected.base = parse_base_config("{" + row.base + "}").value();
  AdapterReport report = judge_adapter(*config, tensors, expected);
  if (!report.problems.empty()) return "refused: " + report.problems.front().message;
  if (row.base.empty()) report.notes.pop_back();  // says that the base model is not known
  return report.notes.empty() ? "served" : "note: " + report.notes.front();
}

void expect_verdicts(const std::vector<VerdictRow>& rows, EngineLimits engine = {.rank_max = 16}) {
  for (const VerdictRow& row : rows) {
    EXPECT_THAT(verdict_of(row, engine), ::testing::ContainsRegex("^" + row.verdict))
        << row.pairs.front().path << " on " << row.base;
  }
}

TEST(VllmVerdicts, MatchesWholePaths) {
  const std::string llama = text_model("llama");
  expect_verdicts({
      {llama, {query_at("base_model.model.model.")}, "served"},
      {"", {query_at("_orig_mod.model.")}, "refused: .*remove \"_orig_mod.\""},
      {"", {query_at("module.model.")}, "refused: .*apply nothing"},
      {llama, {query_at("model.model.")}, "refused: .*named like model.layers.0"},
      {llama, {query_at("model.language_model.")}, "refused: .*apply nothing"},
      {llama, {{"model.layers.0.attention.q_proj"}}, "refused: .*apply nothing"},
      {llama, {query_at("model."), query_at("other.")}, "note: vLLM skips 1 of its 2"},
      {llama, {query_at("")}, "refused: .*lacks the prefix"},
      {llama, {query_at("")}, "note: .*lacks the prefix", R"("task_type":"FEATURE_EXTRACTION")"},
      {text_model("llama", "LlamaModel"), {query_at("")}, "served"},
      {llama,
       {query_at("model.")},
       "refused: .*removes \".default\"",
       "",
       {{"model.layers.1.self_attn.q_proj.lora_A.default.weight", "F32", {8, 64}}}},
  });
}

TEST(VllmVerdicts, FindsTheDecoderOfAMultimodalModel) {
  const std::string gemma = wrapped_model("gemma3", "gemma3_text");
  const PairSpec tower = query_at("model.vision_tower.encoder.");
  expect_verdicts({
      {gemma, {query_at("model.language_model.")}, "served"},
      {gemma, {query_at("language_model.model.")}, "served"},
      {gemma, {query_at("model.")}, "refused: .*named like model.language_model.layers.0"},
      {gemma, {query_at("language_model.model."), tower}, "note: .*--enable-tower-connector-lora"},
      {gemma, {tower}, "refused: .*outside the language model"},
      {wrapped_model("qwen2_5_vl", "qwen2_5_vl_text"), {query_at("model.")}, "served"},
      {wrapped_model("novel", "llama"), {query_at("model.")}, "note: tensor names were not"},
      {R"("model_type":"gemma3","text_config":{"model_type":"gemma3_text","hidden_size":64})",
       {query_at("model.language_model.")},
       "refused: .*in the base model 64 and 2048"},
      {wrapped_model("llava", "llama"),
       {{"model.language_model.embed_tokens", 200, 64}},
       "refused: .*200 tokens, the base model of 256"},
      {wrapped_model("llava", "llama"), {{"lm_head", 32, 256}}, "refused: .*takes 32 values"},
  });
}

TEST(VllmVerdicts, DividesTheRowsOfFusedExperts) {
  const auto fused = [](std::uint64_t rows, std::uint64_t width = 128) {
    return std::vector<PairSpec>{{"model.layers.0.mlp.experts", width, 64, rows},
                                 {"model.layers.0.mlp.experts.base_layer", 64, 2 * width, rows}};
  };
  const std::string oss = text_model("gpt_oss");
  expect_verdicts({
      {"", fused(256), "served"},
      {oss, fused(16), "served"},
      {oss, fused(32), "refused: .*not r=8 for each of 2 experts"},
      {oss, fused(64), "refused: LoRA rank 32", R"("r":32)"},
      {oss, fused(16, 96), "refused: .*another base model"},
      {oss, {fused(16).front()}, "refused: .*vLLM needs both"},
      {text_model("qwen3_moe"), fused(16), "note: .*--enable-mixed-moe-lora-format"},
      {text_model("qwen3_moe"),
       {{"model.layers.0.mlp.experts.0.up_proj", 64, 128}},
       "refused: .*all three projections of all 2 experts"},
  });
}

TEST(VllmVerdicts, TakesAClassificationHead) {
  const std::string saves = R"("modules_to_save":["classifier","score"])";
  const std::string classifier = text_model("llama", "LlamaForSequenceClassification");
  const std::vector<PairSpec> pairs = {query_at("model.")};
  const Tensor head{"base_model.model.score.weight", "F32", {2, 64}};
  expect_verdicts({
      {classifier, pairs, "served", saves, {head}},
      {text_model("llama"), pairs, "note: .*--convert classify", saves, {head}},
      {classifier, pairs, "refused: .*remove it", R"("modules_to_save":["pre_classifier"])"},
      {classifier, pairs, "refused: .*modules_to_save does not list it", "", {head}},
      {classifier, pairs, "refused: .*takes 32 values", saves, {{head.name, "F32", {2, 32}}}},
  });
}

TEST(VllmVerdicts, NotesAnIgnoredKeyAndDoesNotRefuseForIt) {
  const std::string llama = text_model("llama");
  const PairSpec query = query_at("model.");
  expect_verdicts({
      {llama, {query}, "served", R"("use_rslora":true)"},
      {llama, {query}, "note: vLLM ignores alpha_pattern", R"("alpha_pattern":{"q_proj":1})"},
      {llama,
       {query, {"model.layers.2.self_attn.q_proj"}},
       "note: vLLM ignores layer_replication",
       R"("layer_replication":[[0,2],[1,2]])"},
      {llama, {{query.path, 4}}, "note: vLLM ignores use_qalora", R"("use_qalora":true)"},
      {llama, {query}, "note: vLLM ignores lora_bias", "", {{query.path + ".lora_B.bias", "F32"}}},
      {llama, {query}, "note: none of its modules", R"("target_modules":["v_proj"])"},
  });
}

TEST(VllmVerdicts, FollowsTheKeysThatVersion032Reads) {
  const std::vector<PairSpec> pairs = {query_at("model.")};
  expect_verdicts({{"", pairs, "note: .*0.32 and later honour it", R"("alpha_pattern":{"q":1})"},
                   {"", pairs, "note: .*0.32 and later refuse it", R"("use_qalora":true)"}});
  expect_verdicts(
      {
          {"", pairs, "served", R"("alpha_pattern":{"q":1},"init_lora_weights":"eva")"},
          {"", pairs, "refused: LoRA rank 32", R"("rank_pattern":{"other":32})"},
          {"", pairs, "refused: vLLM 0.32 refuses init_lora", R"("init_lora_weights":"pissa")"},
          {"", pairs, "refused: .*set init_lora_weights to true", R"("init_lora_weights":"nora")"},
          {"", pairs, "note: vLLM ignores init_lora", R"("init_lora_weights":"lora_ga")"},
      },
      {.rank_max = 16, .version = engines::EngineVersion{0, 32}});
}

TEST(VllmVerdicts, LeavesToTheEngineWhatDependsOnItsVersion) {
  VerdictRow row{text_model("mistral"), {{"lm_head", 64, 256}}, "refused: vLLM takes no LoRA"};
  expect_verdicts({row});
  row.verdict = "note: vLLM takes no LoRA";
  expect_verdicts({row}, {.setup = EngineLimits::Setup::kUnknown});
}

TEST(VllmVerdicts, ChangeWithTheVersion) {
  struct Row {
    VerdictRow before;
    unsigned minor;  // of the first version with the other verdict
    std::string after;
  };

  const std::string llama = text_model("llama");
  const std::string classifier = text_model("llama", "LlamaForSequenceClassification");
  const PairSpec query = query_at("model.");
  const PairSpec head{"lm_head", 64, 256};
  const Tensor score{"base_model.model.score.weight", "F32", {2, 64}};
  const Row rows[] = {
      {{wrapped_model("gemma3", "gemma3_text"), {query}, "refused: .*0.33 and later"},
       33,
       "served"},
      {{classifier, {query}, "refused: .*does not list", R"("task_type":"SEQ_CLS")", {score}},
       34,
       "served"},
      {{llama, {query, head}, "served"}, 35, "note: .*lm_head.*--enable-lora-embedding-modules"},
      {{llama, {head}, "served"}, 35, "refused: .*--enable-lora-embedding-modules"},
      {{llama, {query, {"model.embed_tokens", 200, 64}}, "refused: .*200 tokens"},
       36,
       "note: .*embed_tokens"},
      {{classifier,
        {query},
        "refused: .*remove it",
        R"("task_type":"SEQ_CLS","modules_to_save":["pre_classifier"])"},
       36,
       "served"}};
  for (const Row& row : rows) {
    expect_verdicts({row.before}, {.version = engines::EngineVersion{0, row.minor - 1}});
    VerdictRow later = row.before;
    later.verdict = row.after;
    expect_verdicts({later}, {.version = engines::EngineVersion{0, row.minor}});
  }
  expect_verdicts({{llama, {query, head}, "note: since 0.35"}});
}

TEST(VllmVerdicts, RefusesOnlyFaultsOfTheAdapterBeyondTheKnownVersions) {
  const std::string llama = text_model("llama");
  const PairSpec query = query_at("model.");
  expect_verdicts({{llama, {query}, "note: vLLM 9.0 is newer than these rules"},
                   {llama, {query}, "note: by the rules of vLLM 0.36.*DoRA", R"("use_dora":true)"},
                   {llama, {query_at("other.")}, "note: by the rules of vLLM 0.36.*apply nothing"},
                   {llama, {{query.path, 32}}, "refused: .*another base model"},
                   {llama, {{query.path, 64, 64, 32}}, "refused: LoRA rank 32"}},
                  {.rank_max = 16, .version = engines::EngineVersion{9, 0}});
}

TEST(SglangVerdicts, GoesByLayerAndModuleName) {
  const std::string llama = text_model("llama");
  const auto attention = [](std::string_view prefix, std::uint64_t rank = 8) {
    const std::string block = fmt::format("{}layers.0.self_attn.", prefix);
    return std::vector<PairSpec>{{block + "q_proj", 64, 64, rank}, {block + "v_proj"}};
  };
  const std::string gemma = wrapped_model("gemma3", "gemma3_text");
  expect_verdicts(
      {
          {llama, attention("_orig_mod.model."), "served"},
          {gemma, attention("model."), "served"},
          {gemma, attention("vision_tower."), "refused: .*for a layer of the language model"},
          {llama, attention("model."), "note: SGLang ignores use_rslora", R"("use_rslora":true)"},
          {llama, attention("model.", 4), "refused: .*needs r=8 in every module"},
          {llama, attention("model."), "refused: .*needs a list", R"("target_modules":".*")"},
          {llama, attention("model."), "refused: .*r is an integer", R"("r":8.0)"},
          {llama, {query_at("model.")}, "refused: .*without v_proj"},
          {llama, {attention("model.").back()}, "refused: .*without q_proj"},
          {llama, {{"model.layers.0.mlp.up_proj", 64, 128}}, "refused: .*without gate_proj"},
          {"", {{"model.layers.0.mlp.experts"}}, "refused: .*fused experts"},
          {"", {{"transformer.h.0.attn.c_attn"}}, "refused: .*apply nothing"},
      },
      {.loader = Loader::kSglang});
  const PairSpec value = attention("model.").back();
  expect_verdicts(
      {{llama, {value}, "refused: SGLang skips 1 of its 1"},
       {llama, {value, {"model.layers.0.self_attn.o_proj"}}, "note: SGLang skips 1 of its 2"}},
      {.loader = Loader::kSglang, .version = engines::EngineVersion{1, 0}});
}

std::vector<PairSpec> with_output(PairSpec pair) {
  return {std::move(pair), {"model.layers.0.self_attn.o_proj"}};
}

TEST(VllmVerdicts, GivesTheTrueCauseForATrainersOwnNames) {
  const std::string llama = text_model("llama");
  expect_verdicts({
      {llama, with_output({"model.unembed_tokens", 64, 256}), "refused: .*Tinker's name"},
      {"", with_output({"model.layers.0.linear_attn.in_proj_q"}), "refused: .*Tinker's names"},
      {text_model("gpt_oss"), {{"model.layers.0.attn.o_proj"}}, "served"},
      {text_model("gpt_oss"), {{"model.layers.0.mlp.experts.down_projs.1"}}, "refused: .*Unsloth"},
      {llama, {{"model.layers.0.self_attn.novel"}}, "refused: .*trainer has its own names"},
      {llama, {{"model.layers.0.self_attn.qkv_proj"}}, "refused: .*another base model"},
  });
}

TEST(VllmVerdicts, FollowsTheTableOfModulesByVersion) {
  const auto expect_at = [](unsigned minor, VerdictRow row, std::string verdict) {
    row.verdict = std::move(verdict);
    expect_verdicts({row}, {.version = engines::EngineVersion{0, minor}});
  };
  const VerdictRow latent{"", {{"model.layers.0.self_attn.kv_b_proj"}}, ""};
  expect_at(34, latent, "note: vLLM generates tokens without its weights for kv_b_proj");
  expect_at(35, latent, "served");
  const VerdictRow head{text_model("qwen3"), {{"lm_head", 64, 256}}, ""};
  expect_at(14, head, "refused: vLLM takes no LoRA for lm_head");
  expect_at(20, head, "note: this version was not checked");
  expect_at(31, head, "served");
  const VerdictRow neox{text_model("llama", "GPTNeoXForCausalLM"), {query_at("model.")}, ""};
  expect_at(31, neox, "refused: .*does not support LoRA.*use version 0.32 or later");
  expect_at(32, neox, "served");
}

TEST(SglangVerdicts, HasSlotsOnlyForItsOwnListOfModules) {
  const std::string hybrid = text_model("qwen3_5_text");
  const auto linear = with_output({"model.layers.0.linear_attn.in_proj_qkv"});
  const auto head = with_output({"model.unembed_tokens", 64, 256});
  const std::string shorthand = R"("target_modules":"all-linear")";
  expect_verdicts({{hybrid, linear, "refused: .*in_proj_qkv.*would end the server", shorthand}},
                  {.loader = Loader::kSglang});
  expect_verdicts(
      {{hybrid, linear, "note: SGLang skips in_proj_qkv", shorthand},
       {hybrid, linear, "refused: .*no slots for in_proj_qkv",
        R"("target_modules":["in_proj_qkv"])"},
       {text_model("qwen3"), head, "served", shorthand},
       {text_model("qwen3"), head, "note: SGLang skips lm_head", R"("target_modules":["o_proj"])"}},
      {.loader = Loader::kSglang, .version = engines::EngineVersion{1, 0}});
}

}  // namespace
}  // namespace dynamod::adapter
