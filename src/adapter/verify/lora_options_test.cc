// Which values of LoraConfig's keys change what an adapter computes.
#include "adapter/verify/lora_options.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace dynamod::adapter {
namespace {

TEST(LoraOptions, ListsOnlyValuesThatChangeTheResult) {
  const std::pair<const char*, const char*> rows[] = {
      {R"("rank_pattern":{},"use_dora":false,"arrow_config":null,"bias":"none")", ""},
      {R"("lora_dropout":0.1,"fan_in_fan_out":true,"qalora_group_size":16)", ""},
      {R"("rank_pattern":{"q_proj":4})", "rank_pattern"},
      {R"("rank_pattern":{"q_proj":8},"alpha_pattern":{"q_proj":32})", "alpha_pattern"},
      {R"("rank_pattern":{"q_proj":16},"alpha_pattern":{"q_proj":32})", ""},
      {R"("use_rslora":true,"rank_pattern":{"q":16},"alpha_pattern":{"q":32})",
       "use_rslora rank_pattern alpha_pattern"},
      {R"("init_lora_weights":"gaussian")", ""},
      {R"("init_lora_weights":false)", ""},
      {R"("init_lora_weights":"pissa_niter_4")", "init_lora_weights"},
      {R"("init_lora_weights":"OLoRA")", "init_lora_weights"},
      {R"("init_lora_weights":"loftq","loftq_config":{"loftq_bits":4})", "init_lora_weights"},
      {R"("alora_invocation_tokens":[5])", "alora_invocation_tokens"},
      {R"("use_novel":true,"novel_config":{"a":1},"comment":"x")", "use_novel novel_config"},
  };
  for (const auto& [members, keys] : rows) {
    const auto config = parse_adapter_config(
        fmt::format(R"({{"r":8,"lora_alpha":16,"target_modules":[],{}}})", members));
    ASSERT_TRUE(config) << members;
    EXPECT_EQ(fmt::format("{}", fmt::join(config->options, " ")), keys) << members;
  }
}

TEST(LoraOptions, ExplainsEveryIgnoredKey) {
  for (const LoraOption& option : lora_options()) {
    const bool is_ignored =
        option.vllm == Treatment::kIgnored || option.sglang == Treatment::kIgnored;
    EXPECT_TRUE(!is_ignored || !option.consequence.empty()) << option.key;
  }
}

}  // namespace
}  // namespace dynamod::adapter
