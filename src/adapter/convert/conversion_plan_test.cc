#include "adapter/convert/conversion_plan.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dynamod::adapter {
namespace {

std::string config_with(std::string_view more) {
  return fmt::format(R"({{"r":2,"lora_alpha":5,"target_modules":["q_proj"]{}}})", more);
}

// The file has lora_B first.
std::vector<Tensor> factors_of(const std::string& module, const std::string& dtype = "F32") {
  return {{module + ".lora_A.weight", dtype, {2, 3}, 24, 32},
          {module + ".lora_B.weight", dtype, {4, 2}, 32, 0}};
}

TEST(PlanConversion, MovesTheScaleFromTheConfigIntoLoraB) {
  const ConversionPlan plan =
      plan_conversion(config_with(R"(,"rank_pattern":{})"), factors_of("q"), NarrowType::kFloat16)
          .value_or(ConversionPlan());
  EXPECT_EQ(plan.config, R"({"r":2,"lora_alpha":2,"target_modules":["q_proj"],"rank_pattern":{}})");
  ASSERT_THAT(plan.runs, ::testing::ElementsAre(ScaledRun{8, 2.5F}, ScaledRun{6, 1}));
  EXPECT_EQ(plan.weights_start.size() % 8, 0);
  EXPECT_EQ(plan.size_bytes(), plan.config.size() + plan.weights_start.size() + 28);
  EXPECT_THAT(parse_safetensors_header(plan.weights_start.substr(kSafetensorsPrefix), 28).value(),
              ::testing::UnorderedElementsAre(Tensor{"q.lora_A.weight", "F16", {2, 3}, 12, 16},
                                              Tensor{"q.lora_B.weight", "F16", {4, 2}, 16, 0}));
}

TEST(PlanConversion, LeavesUnusualConfigsAlone) {
  for (const char* more :
       {R"(,"alpha_pattern":{"q":5})", R"(,"rank_pattern":{"q":2})", R"(,"use_rslora":true)",
        R"(,"modules_to_save":["score"])", R"(,"use_dora":true)", R"(,"bias":"all")",
        R"(,"task_type":"SEQ_CLS")", R"(,"target_parameters":["w"])", R"(,"peft_type":"IA3")",
        R"(,"r":2.5)", R"(,"lora_alpha":1e300)", R"(,"use_new_variant":true)", ","}) {
    EXPECT_FALSE(plan_conversion(config_with(more), factors_of("q"), NarrowType::kBfloat16))
        << more;
  }
}

TEST(PlanConversion, LeavesUnusualTensorsAlone) {
  const Tensor a = factors_of("q")[0];
  const Tensor b = factors_of("q")[1];
  const std::vector<std::vector<Tensor>> cases{
      {},
      factors_of("q", "BF16"),
      factors_of("q", "F16"),
      factors_of("mlp.experts.0.up_proj"),
      factors_of("mlp.experts"),
      factors_of("lm_head"),
      factors_of("score"),
      {a},
      {a, factors_of("k")[1]},
      {a, factors_of("q", "BF16")[1]},
      {a, {"q.lora_embedding_B", "F32", {4, 2}}},
      {a, {"q.lora_B.weight", "F32", {1, 4, 2}}},
      {a, b, {"q.lora_B.bias", "F32", {4}}},
  };
  for (std::size_t i = 0; i < cases.size(); ++i)
    EXPECT_FALSE(plan_conversion(config_with(""), cases[i], NarrowType::kBfloat16)) << i;
}

}  // namespace
}  // namespace dynamod::adapter
