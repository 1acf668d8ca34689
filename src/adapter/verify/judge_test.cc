// Which adapters an engine can serve.
#include "adapter/verify/judge.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dynamod::adapter {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Pair;
using ::testing::UnorderedElementsAre;

const char kLayer[] = "base_model.model.model.layers.";

std::vector<Tensor> pair(const std::string& path, std::uint64_t in, std::uint64_t out,
                         std::uint64_t rank) {
  return {{path + ".lora_A.weight", "BF16", {rank, in}, rank * in * 2},
          {path + ".lora_B.weight", "BF16", {out, rank}, rank * out * 2}};
}

BaseModel tiny() {
  return {.type = "qwen3",
          .layers = 2,
          .hidden = 64,
          .intermediate = 128,
          .heads = 4,
          .key_value_heads = 2,
          .head_size = 32,
          .vocabulary = 384};
}

AdapterConfig config(std::vector<std::string> targets = {"q_proj", "down_proj"}) {
  AdapterConfig made;
  made.rank = 8;
  made.alpha = 16;
  made.target_modules = std::move(targets);
  return made;
}

std::string problem(const AdapterReport& report) {
  return report.problems.empty() ? "" : report.problems.front().message;
}

std::string layer(unsigned number, const std::string& module) {
  return kLayer + std::to_string(number) + "." + module;
}

TEST(JudgeAdapter, TakesAnAdapterOfItsBase) {
  auto tensors = pair(layer(0, "self_attn.q_proj"), 64, 128, 8);
  const auto more = pair(layer(1, "self_attn.q_proj"), 64, 128, 8);
  tensors.insert(tensors.end(), more.begin(), more.end());
  const Expected expected{.engine = {.rank_max = 16}, .base = tiny()};
  const AdapterReport report = judge_adapter(config(), tensors, expected);
  EXPECT_THAT(report.problems, IsEmpty());
  EXPECT_THAT(report.notes, IsEmpty());
  EXPECT_EQ(report.rank, 8U);
  EXPECT_THAT(report.modules, UnorderedElementsAre(Pair("q_proj", 2)));
  EXPECT_EQ(report.weight_bytes, 2U * 2 * 8 * (64 + 128));
  // All seven projections of both layers, and the vocabulary.
  EXPECT_EQ(report.slot_bytes, 2U * 16 * (2 * (7 * 64 + 5 * 128 + 2 * 64) + 2 * (64 + 384)));
  EXPECT_EQ(judge_adapter(config(), tensors, {.engine = expected.engine}).slot_bytes,
            2U * 2 * 16 * (64 + 128));
}

TEST(JudgeAdapter, AwaitsAHigherRankLimitOnlyWithinTheCeiling) {
  struct Row {
    unsigned tensors;
    unsigned stated;
    bool has_pattern;
    unsigned ceiling;
    unsigned awaited;
    bool is_refused;
  };
  const Row rows[] = {{16, 16, false, 64, 0, false}, {17, 17, false, 64, 17, false},
                      {64, 64, false, 64, 64, false}, {64, 8, true, 64, 64, false},
                      {8, 64, true, 64, 64, false},   {8, 64, false, 64, 64, false},
                      {65, 65, false, 64, 0, true},   {64, 64, false, 0, 0, true}};
  for (const Row& row : rows) {
    AdapterConfig stated = config();
    stated.rank = row.stated;
    stated.has_rank_pattern = row.has_pattern;
    const AdapterReport report =
        judge_adapter(stated, pair(layer(0, "self_attn.q_proj"), 64, 128, row.tensors),
                      {.engine = {.rank_max = 16, .rank_ceiling = row.ceiling}, .base = tiny()});
    EXPECT_EQ(report.awaited_rank, row.awaited) << row.tensors << " " << row.stated;
    EXPECT_EQ(!report.problems.empty(), row.is_refused) << problem(report);
  }
}

TEST(JudgeAdapter, AwaitsTheVocabularyOnlyForItsModules) {
  const Expected expected{.engine = {.rank_max = 16,
                                     .version = engines::parse_engine_version("0.36"),
                                     .rank_ceiling = 64,
                                     .adds_vocabulary = true},
                          .base = tiny()};
  const auto query = pair(layer(0, "self_attn.q_proj"), 64, 128, 8);
  EXPECT_FALSE(judge_adapter(config(), query, expected).awaits_vocabulary);
  AdapterConfig stated = config({"lm_head"});
  stated.rank = 32;
  const AdapterReport report =
      judge_adapter(stated, pair("base_model.model.lm_head", 64, 384, 32), expected);
  EXPECT_EQ(problem(report), "");
  EXPECT_THAT(report.warnings, IsEmpty());
  EXPECT_TRUE(report.awaits_vocabulary);
  EXPECT_EQ(report.awaited_rank, 32U);
}

TEST(JudgeAdapter, RefusesAVocabularyThatTheEngineIsKnownToSkip) {
  auto tensors = pair("base_model.model.lm_head", 64, 384, 8);
  const auto query = pair(layer(0, "self_attn.q_proj"), 64, 128, 8);
  tensors.insert(tensors.end(), query.begin(), query.end());
  const auto refusal = [&](const char* version, const engines::SlotSettings& slots) {
    const Expected expected{.engine = {.rank_max = 16,
                                       .setup = EngineLimits::Setup::kUnknown,
                                       .version = engines::parse_engine_version(version),
                                       .slots = slots,
                                       .knows_vocabulary = true},
                            .base = tiny()};
    return problem(judge_adapter(config({"q_proj", "lm_head"}), tensors, expected));
  };
  EXPECT_THAT(refusal("0.36", {}), HasSubstr("--enable-lora-embedding-modules"));
  EXPECT_EQ(refusal("0.36", {.has_vocabulary_flag = true}), "");
  EXPECT_EQ(refusal("0.36", {.targets = {"q_proj", "lm_head"}}), "");
  EXPECT_EQ(refusal("0.31", {}), "");
}

// With target_modules=["embed_tokens", "lm_head"], as PEFT saves it.
TEST(JudgeAdapter, TakesPairsForTheVocabulary) {
  auto tensors = pair("base_model.model.lm_head", 64, 384, 8);
  const std::string embedding = "base_model.model.model.embed_tokens.";
  tensors.push_back({embedding + "lora_embedding_A", "F32", {8, 384}, 8 * 384 * 4});
  tensors.push_back({embedding + "lora_embedding_B", "F32", {64, 8}, 64 * 8 * 4});
  for (const std::string& path : {embedding, std::string("base_model.model.lm_head.")}) {
    tensors.push_back({path + "base_layer.weight", "F32", {384, 64}, 384 * 64 * 4});
  }
  const Expected expected{.engine = {.rank_max = 16}, .base = tiny()};
  const AdapterReport report =
      judge_adapter(config({"embed_tokens", "lm_head"}), tensors, expected);
  EXPECT_EQ(problem(report), "");
  EXPECT_THAT(report.modules, UnorderedElementsAre(Pair("embed_tokens", 1), Pair("lm_head", 1)));
}

struct Row {
  AdapterConfig config;
  std::vector<Tensor> tensors;
  std::string problem;
  lora::EndpointReason reason = lora::EndpointReason::kInvalidAdapter;
};

std::vector<Row> wrong_adapters() {
  const auto good = pair(layer(0, "self_attn.q_proj"), 64, 128, 8);
  const auto with = [&good](const Tensor& tensor) {
    auto tensors = good;
    tensors.push_back(tensor);
    return tensors;
  };
  AdapterConfig dora = config();
  dora.use_dora = true;
  AdapterConfig saves = config();
  saves.modules_to_save = {"norm"};
  AdapterConfig bias = config();
  bias.bias = "all";
  AdapterConfig large = config();
  large.rank = 64;  // of every module rank_pattern says another
  return {
      {config(), pair(layer(0, "self_attn.q_proj"), 64, 128, 64),
       "LoRA rank 64 is greater than max_lora_rank 16", lora::EndpointReason::kRankTooHigh},
      {large, good, "LoRA rank 64 is greater than max_lora_rank 16",
       lora::EndpointReason::kRankTooHigh},
      {config(), pair(layer(0, "self_attn.q_proj"), 96, 128, 8), "trained for another base model"},
      {config({"c_attn"}), pair("base_model.model.transformer.h.0.attn.c_attn", 64, 192, 8),
       "a model of type qwen3 has no such module"},
      {config(), pair(layer(2, "self_attn.q_proj"), 64, 128, 8), "the base model has 2 layers"},
      {config(), pair(layer(0, "mlp.down_proj"), 64, 128, 8), "in the base model 128 and 64"},
      {config(), {}, "nothing would change"},
      {config(), {good[0]}, "has only one of lora_A and lora_B"},
      {config(), {good[0], {good[1].name, "BF16", {128, 4}, 1024}}, "do not fit each other"},
      {config(), {good[0], {good[1].name, "C64", {128, 8}, 1024}}, "weights of type C64"},
      {dora, good, "DoRA"},
      {config(), with({layer(0, "self_attn.q_proj.lora_magnitude_vector"), "F32", {128}, 512}),
       "DoRA"},
      {config(), with({"base_model.model.lm_head.weight", "F32", {384, 64}, 1}),
       "replaces the vocabulary"},
      {config(), with({"base_model.model.model.embed_tokens.weight", "F32", {384, 64}, 1}),
       "replaces the vocabulary"},
      {config(), with({"base_model.model.model.embed_tokens.lora_embedding_A", "F32", {8, 384}, 1}),
       "has only one of lora_A and lora_B"},
      {config(), with({layer(0, "norm.weight"), "F32", {64}, 256}), "is no LoRA weight"},
      {config(), pair(layer(0, "self_attn.q_proj"), 0, 128, 8), "do not fit each other"},
      {config(), pair(layer(0, "self_attn.q_proj"), 64, 128, 24), "--max-lora-rank 32,",
       lora::EndpointReason::kRankTooHigh},
      {config({"lm_head"}), pair("base_model.model.lm_head", 64, 999, 8),
       "999 tokens, the base model of 384"},
      {config({"lm_head"}), pair("base_model.model.lm_head", 96, 384, 8),
       "in the base model 64 and any"},
      {saves, good, "modules_to_save: norm"},
      {bias, good, "bias is \"all\""},
  };
}

TEST(JudgeAdapter, RefusesWithValueAndLimit) {
  const Expected expected{.engine = {.rank_max = 16}, .base = tiny()};
  for (const Row& row : wrong_adapters()) {
    SCOPED_TRACE(row.problem);
    const AdapterReport report = judge_adapter(row.config, row.tensors, expected);
    ASSERT_FALSE(report.problems.empty());
    EXPECT_THAT(problem(report), HasSubstr(row.problem));
    EXPECT_EQ(report.problems.front().reason, row.reason);
  }
}

TEST(JudgeAdapter, ComparesOnlyTheWidthOfModelsItDoesNotKnow) {
  BaseModel other = tiny();
  other.type = "new_kind";
  const auto tensors = pair(layer(0, "self_attn.q_proj"), 64, 256, 8);
  EXPECT_THAT(judge_adapter(config(), tensors, {.base = other}).problems, IsEmpty());
  EXPECT_THAT(judge_adapter(config(), tensors, {}).notes.front(), HasSubstr("not compared"));
  EXPECT_THAT(judge_adapter(config(), tensors, {.base = other}).notes.at(0),
              HasSubstr("not compared"));
  const auto shared = pair(layer(0, "shared_transformer.self_attn.q_proj"), 128, 128, 8);
  EXPECT_THAT(judge_adapter(config(), shared, {.base = other}).problems, IsEmpty());
  const auto wider = pair(layer(0, "self_attn.q_proj"), 96, 256, 8);
  EXPECT_THAT(problem(judge_adapter(config(), wider, {.base = other})),
              HasSubstr("trained for another base model"));
}

TEST(JudgeAdapter, ComparesOnlyTheDecoderOfAModelThatSees) {
  BaseModel part = tiny();
  part.is_part = true;
  const std::string layers = "base_model.model.model.visual.layers.30.";
  const auto eyes = pair(layers + "q_proj", 96, 96, 8);
  EXPECT_EQ(problem(judge_adapter(config(), eyes, {.base = part})), "");
  const auto words = pair("base_model.model.model.language_model.layers.0.q_proj", 96, 96, 8);
  EXPECT_THAT(problem(judge_adapter(config(), words, {.base = part})),
              HasSubstr("trained for another base model"));
}

TEST(JudgeAdapter, SaysTheSameOfManyLayersOnlySoOften) {
  std::vector<Tensor> tensors;
  for (unsigned i = 0; i < 200; ++i) {
    const auto more = pair(layer(i, "self_attn.q_proj"), 96, 128, 8);
    tensors.insert(tensors.end(), more.begin(), more.end());
  }
  EXPECT_EQ(judge_adapter(config(), tensors, {.base = tiny()}).problems.size(), 20U);
}

}  // namespace
}  // namespace dynamod::adapter
