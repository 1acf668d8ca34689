// adapter_config.json and config.json as they are written, and what is refused of them.
#include "adapter/verify/adapter_config.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dynamod::adapter {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

TEST(AdapterConfig, ReadsWhatPeftWrites) {
  const auto config = parse_adapter_config(R"({
    "base_model_name_or_path": "Qwen/Qwen3-0.6B", "bias": "none", "lora_alpha": 16.5, "peft_type": "LORA", "r": 8,
    "modules_to_save": null, "target_modules": ["q_proj", "v_proj"], "use_dora": false, "use_rslora": true})");
  ASSERT_TRUE(config) << config.error().message;
  EXPECT_EQ(config->base_model, "Qwen/Qwen3-0.6B");
  EXPECT_EQ(config->rank, 8U);
  EXPECT_EQ(config->alpha, 16.5);
  EXPECT_THAT(config->target_modules, ElementsAre("q_proj", "v_proj"));
  EXPECT_TRUE(config->use_rslora);
}

TEST(AdapterConfig, TakesAPatternForModules) {
  const auto config =
      parse_adapter_config(R"({"r": 1, "lora_alpha": 1, "target_modules": "all-linear"})");
  ASSERT_TRUE(config);
  EXPECT_EQ(config->target_pattern, "all-linear");
  EXPECT_TRUE(config->target_modules.empty());
}

TEST(AdapterConfig, NamesTheFieldThatIsWrong) {
  const std::pair<const char*, const char*> rows[] = {
      {R"({"peft_type":"IA3","r":8})", "peft_type is \"IA3\""},
      {R"({"peft_type":"LORA"})", "r is missing"},
      {R"({"r":8,"target_modules":[]})", "lora_alpha is missing"},
      {R"({"r":8,"lora_alpha":8})", "target_modules is missing"},
      {R"({"r":8,"lora_alpha":"8","target_modules":[]})",
       "lora_alpha is \"8\": it must be a number"},
      {R"({"r":0,"lora_alpha":8,"target_modules":[]})", "r, the rank, is 0"},
      {R"({"r":"8","lora_alpha":8,"target_modules":[]})", "r, the rank, is \"8\""},
      {R"({"r":1000000,"lora_alpha":8,"target_modules":[]})", "r, the rank, is 1000000"},
      {"[1]", "no JSON object"},
      {"{", ""},
  };
  for (const auto& [text, problem] : rows) {
    const auto config = parse_adapter_config(text);
    ASSERT_FALSE(config) << text;
    EXPECT_THAT(config.error().message, HasSubstr(problem));
  }
}

TEST(BaseConfig, ReadsSizesAndFillsWhatFollowsFromThem) {
  const auto base = parse_base_config(
      R"({"model_type":"llama","hidden_size":64,"num_hidden_layers":2,"num_attention_heads":4})");
  ASSERT_TRUE(base);
  EXPECT_EQ(base->head_size, 16U);
  EXPECT_EQ(base->key_value_heads, 4U);
  const auto seeing = parse_base_config(
      R"({"model_type":"x","text_config":{"model_type":"qwen3","hidden_size":64,"num_hidden_layers":2}})");
  ASSERT_TRUE(seeing);
  EXPECT_EQ(seeing->type, "qwen3");
  EXPECT_TRUE(seeing->is_part);
  EXPECT_FALSE(base->is_part);
  EXPECT_FALSE(parse_base_config("{}"));
}

// Gemma's heads have 256 values whatever the model's width, and GPT-2 has other names for all.
TEST(BaseConfig, GuessesNoSizeThatATypeHasADefaultFor) {
  const char* const texts[] = {
      R"({"model_type":"gemma2","hidden_size":3584,"num_attention_heads":16})",
      R"({"text_config":{"model_type":"gemma3_text","hidden_size":3840,"num_attention_heads":16}})",
      R"({"text_config":{"model_type":"llama"}})", R"({"model_type":"gpt2","n_embd":768})"};
  for (const char* text : texts) {
    const auto base = parse_base_config(text);
    ASSERT_TRUE(base) << text;
    EXPECT_EQ(base->head_size, 0U) << text;
  }
}

}  // namespace
}  // namespace dynamod::adapter
