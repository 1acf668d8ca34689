// What slots cost for published models, and what happens to modules that have none.
#include "adapter/verify/slot_use.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/verify/adapter_config.h"
#include "adapter/verify/judge.h"
#include "adapter/verify/safetensors.h"
#include "adapter/verify/slot_fixture.h"
#include "base/text/size.h"
#include "protocol/engines/slot_memory.h"
#include "protocol/engines/slot_settings.h"

namespace dynamod::adapter {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

EngineLimits engine_with_flags(std::string_view flags) {
  EngineLimits engine{.loader = flags.starts_with("sglang") ? Loader::kSglang : Loader::kVllm};
  engine.slots = engines::parse_slot_settings(flags, engine.kind()).value();
  engine.rank_max = engine.slots.rank;
  return engine;
}

std::optional<engines::SlotCost> cost_with_flags(std::string_view config, std::string_view flags) {
  return slot_cost_of(parse_base_config(config).value(), engine_with_flags(flags));
}

// The adapter has o_proj and down_proj of one layer of Llama 8B.
AdapterReport judged_for_slots(const EngineLimits& engine, bool lists_targets = true) {
  std::vector<Tensor> tensors;
  const auto add = [&tensors](std::string_view module, std::uint64_t in) {
    const std::string path = fmt::format("base_model.model.model.layers.0.{}", module);
    tensors.push_back({path + ".lora_A.weight", "F32", {8, in}, in * 8 * 4});
    tensors.push_back({path + ".lora_B.weight", "F32", {4096, 8}, std::uint64_t{4096} * 8 * 4});
  };
  add("self_attn.o_proj", 4096);
  add("mlp.down_proj", 14336);
  AdapterConfig config;
  config.rank = 8;
  config.alpha = 16;
  config.lists_targets = lists_targets;
  if (!lists_targets) config.target_pattern = "all-linear";
  return judge_adapter(config, tensors,
                       {.engine = engine, .base = parse_base_config(kLlama8bConfig).value()});
}

TEST(SlotCostOf, CountsEveryExpertUnlessTheTargetsLeaveThemOut) {
  const auto text = [](std::string_view flags) {
    return cost_with_flags(kQwenExpertsConfig, flags).value_or(engines::SlotCost()).text();
  };
  EXPECT_EQ(text("--max-loras 8"),
            "8 batch slots take 13.6 GB on each GPU, beside about 61.1 GB of weights");
  EXPECT_THAT(text("--max-loras 8 --max-lora-rank 64"), HasSubstr("take 54.4 GB"));
  EXPECT_THAT(text("--lora-target-modules q_proj o_proj"), HasSubstr("slot takes 26.7 MB"));
}

TEST(SlotCostOf, EstimatesAnUnknownTypeFromItsSizes) {
  std::string config(kQwenExpertsConfig);
  config.replace(config.find("qwen3_moe"), 5, "other");
  const engines::SlotCost cost =
      cost_with_flags(config, "--max-loras 8").value_or(engines::SlotCost());
  EXPECT_EQ(size_text(cost.batch_bytes()), "13.5 GB");
  EXPECT_EQ(cost_with_flags(R"({"model_type": "other"})", ""), std::nullopt);
}

TEST(SlotCostOf, ComparesSlotsWithTheQuantizedWeights) {
  const auto weights = [](std::string_view quantization) {
    const std::string config =
        fmt::format(R"({{"quantization_config": {}, {})", quantization, kLlama8bConfig.substr(1));
    return size_text(cost_with_flags(config, "").value_or(engines::SlotCost()).weight_bytes);
  };
  EXPECT_EQ(weights("null"), "16.1 GB");
  EXPECT_EQ(weights(R"({"quant_method": "fp8"})"), "9.1 GB");
  EXPECT_EQ(weights(R"({"quant_method": "awq", "bits": 4})"), "5.6 GB");
  EXPECT_EQ(weights(R"({"config_groups": {"g": {"weights": {"num_bits": 4}}}})"), "5.6 GB");
}

TEST(CheckSlots, EachRankKeepsItsOwnCopyOfAnAdapter) {
  constexpr std::uint64_t kValues = std::uint64_t{8} * (3 * 4096 + 14336);
  EXPECT_EQ(judged_for_slots(engine_with_flags("-tp 8 -pp 2")).host_slot_bytes, kValues * 2 * 16);
  EXPECT_EQ(judged_for_slots(engine_with_flags("sglang --tp-size 2")).host_slot_bytes,
            kValues * 4 * 2);
}

TEST(CheckSlots, NeverLetsAModuleBeSkippedSilently) {
  const auto outcome = [](const AdapterReport& report) {
    if (!report.problems.empty()) return "refused: " + report.problems.front().message;
    return report.notes.empty() ? "" : "note: " + report.notes.front();
  };
  EXPECT_EQ(outcome(judged_for_slots(engine_with_flags("--lora-target-modules o_proj down_proj"))),
            "");
  EngineLimits partial = engine_with_flags("--lora-target-modules o_proj");
  EXPECT_EQ(
      outcome(judged_for_slots(partial)),
      "note: the engine's --lora-target-modules leave out down_proj, so it skips those "
      "weights, and the adapter does not answer as it was trained: add down_proj to that flag");
  EXPECT_THAT(judged_for_slots(partial).targets, ElementsAre("down_proj", "o_proj"));
  EXPECT_THAT(outcome(judged_for_slots(engine_with_flags("--lora-target-modules q_proj"))),
              HasSubstr("refused: the engine's --lora-target-modules leave out down_proj, o_proj"));
  const EngineLimits sglang = engine_with_flags("sglang --lora-target-modules o_proj");
  EXPECT_THAT(outcome(judged_for_slots(sglang)), HasSubstr("so it refuses the adapter"));
  EXPECT_THAT(outcome(judged_for_slots(sglang, false)), HasSubstr("note: the engine's --lora"));
  partial.has_chosen_targets = true;
  EXPECT_THAT(outcome(judged_for_slots(partial)), HasSubstr("refused: the engine's --lora"));
}

}  // namespace
}  // namespace dynamod::adapter
