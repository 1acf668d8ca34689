// The release and the vocabulary flag that `serve` chooses for models, adapters and flags.
#include "local/serve/vllm_choice.h"

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/verify/adapter_config.h"
#include "adapter/verify/slot_fixture.h"
#include "local/runtimes/catalog.h"
#include "local/serve/engine_flags.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/engines/engine_version.h"

namespace dynamod::serve {
namespace {

std::optional<adapter::BaseModel> base_of_class(std::string_view type, std::string_view name) {
  return adapter::parse_base_config(
             fmt::format(R"({{"model_type":"{}","architectures":["{}"],"hidden_size":64,)"
                         R"("num_hidden_layers":2,"num_attention_heads":4}})",
                         type, name))
      .value();
}

TEST(ChooseVllm, TheNewestReleaseIsTheNewestThatTheRulesKnow) {
  EXPECT_EQ(engines::parse_engine_version(local::kServeVllmVersion),
            engines::traits_of(engines::EngineKind::kVllm).versions.newest);
}

TEST(ChooseVllm, CpusKeepTheOlderRelease) {
  const VllmChoice choice = choose_vllm(local::Device::kCpu, std::nullopt, {});
  EXPECT_EQ(choice.runtime, "vllm");
  EXPECT_EQ(choice.version, "0.31.0");
  EXPECT_EQ(choice.line, "");
}

TEST(ChooseVllm, GpusGetTheNewestReleaseUnlessItServesLess) {
  struct Row {
    std::optional<adapter::BaseModel> base;
    std::vector<std::string> words;
    std::string_view loss;
  };

  const auto llama = base_of_class("llama", "LlamaForCausalLM");
  const auto experts = adapter::parse_base_config(adapter::kQwenExpertsConfig).value();
  const std::vector<Row> rows{
      {std::nullopt, {}, ""},
      {llama, {}, ""},
      {llama, {"--data-parallel-size=2"}, ""},
      {experts, {"--tensor-parallel-size=2"}, ""},
      {base_of_class("gemma3_text", "Gemma3ForCausalLM"), {}, ""},
      {base_of_class("unheard_of", "UnheardOfForCausalLM"), {}, ""},
      {base_of_class("phi3", "Phi3ForCausalLM"), {}, "no LoRA to this model's qkv_proj"},
      {base_of_class("qwen2_moe", "Qwen2MoeForCausalLM"), {}, "shared_expert_gate"},
      {base_of_class("jamba", "JambaForCausalLM"), {}, "has no class JambaForCausalLM"},
      {experts, {"--data-parallel-size=2"}, "these flags"},
      {experts, {"--enable-eplb"}, "these flags"},
  };
  for (const Row& row : rows) {
    SCOPED_TRACE(row.base ? row.base->type : "unknown");
    const VllmChoice choice =
        choose_vllm(local::Device::kCuda, row.base, read_engine_flags(row.words).value());
    EXPECT_EQ(choice.runtime, row.loss.empty() ? "vllm-serve" : "vllm");
    EXPECT_EQ(choice.version, row.loss.empty() ? "0.36.0" : "0.31.0");
    EXPECT_EQ(choice.line.empty(), row.loss.empty());
    EXPECT_THAT(choice.line, ::testing::HasSubstr(row.loss));
  }
}

TEST(VocabularyFlag, IsOursOnlyIfTheReleaseHasItAndTheUserLeftIt) {
  const auto may_add = [](std::string_view version, const std::vector<std::string>& words) {
    return may_add_vocabulary_flag(version, read_engine_flags(words).value());
  };
  EXPECT_TRUE(may_add("0.36.0", {"--seed=1"}));
  EXPECT_FALSE(may_add("0.31.0", {}));
  EXPECT_FALSE(may_add("0.36.0", {"--lora-target-modules", "q_proj", "lm_head"}));
  EXPECT_FALSE(may_add("0.36.0", {"--enable-lora-embedding-modules"}));
  EXPECT_FALSE(may_add("0.36.0", {"--no-enable-lora-embedding-modules"}));
  EXPECT_FALSE(may_add("0.36.0", {"--config", "unread.yaml"}));
}

TEST(VocabularyFlag, IsOfNoUseWhereTheOlderReleaseRefusesTheModules) {
  EXPECT_TRUE(may_use_vocabulary(base_of_class("llama", "LlamaForCausalLM")));
  EXPECT_TRUE(may_use_vocabulary(std::nullopt));
  EXPECT_FALSE(may_use_vocabulary(base_of_class("qwen2", "Qwen2ForCausalLM")));
}

}  // namespace
}  // namespace dynamod::serve
