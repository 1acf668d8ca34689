// The flags that decide the cost of slots, on their way from an engine's command to its agent.
#include "protocol/engines/slot_settings.h"

#include <string>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/document/yaml.h"
#include "protocol/engines/command_line.h"
#include "protocol/engines/engine_traits.h"

namespace dynamod::engines {
namespace {

using ::testing::ElementsAre;

TEST(SlotSettingsText, HasOnlyReadableFlagsThatChangeTheCost) {
  const struct {
    const char* command;
    const char* text;
  } rows[] = {
      {"vllm, serve, m, --dtype=bfloat16, --api-key=secret, --max-loras=4", ""},
      {"vllm, serve, m, -tp, '8', -pp=2, -ep",
       "--tensor-parallel-size=8 --pipeline-parallel-size=2 --enable-expert-parallel"},
      {"vllm, serve, m, --lora_target_modules, q_proj, o_proj, --dtype, float32",
       "--dtype=float32 --lora-target-modules q_proj o_proj"},
      {"vllm, serve, m, --chat-template, '{{ a }} b'", "--chat-template=custom"},
      {"vllm, serve, m, --config, engine.yaml", "--chat-template=custom"},
      {"vllm, serve, m, --tokenizer, acme/tokenizer", "--chat-template=custom"},
      {"sglang, serve, m, --tokenizer-path=acme/tokenizer", "--chat-template=custom"},
      {"vllm, serve, m, --tokenizer-mode, auto", ""},
      {"vllm, serve, m, --chat-template-content-format, string", ""},
      {"vllm, serve, m, -tp=$(UNKNOWN), --lora-target-modules, q_proj, 'a b'", ""},
      {"vllm, serve, m, --lora-target-modules, q_proj, $(UNKNOWN)", "--chat-template=custom"},
      {"vllm, serve, m, --lora-target-modules, $$(SECRET)", ""},
      {"sglang, serve, m, --tp-size=4, --ep-size=4, --lora-target-modules, all",
       "--tensor-parallel-size=4 --expert-parallel-size=4"},
  };

  for (const auto& row : rows) {
    const auto container = decode_yaml(fmt::format("{{command: [{}]}}", row.command)).value();
    const CommandLine line = read_command_line(container.as_object(), EngineKind::kVllm);
    EXPECT_EQ(slot_settings_text(line.options, line.engine), row.text) << row.command;
  }
}

TEST(ParseSlotSettings, ReadsTheFlagsOfTheEngineThatTheTextNames) {
  const SlotSettings vllm =
      parse_slot_settings("-tp 4 -dp 2 -ep --lora-target-modules a b --gpu-memory-utilization 0.5",
                          EngineKind::kDynamo)
          .value();
  EXPECT_EQ(vllm.engine, EngineKind::kVllm);
  EXPECT_EQ(vllm.expert_ranks, 8U);
  EXPECT_EQ(vllm.gpu_share, 0.5);
  EXPECT_THAT(vllm.targets, ElementsAre("a", "b"));
  const SlotSettings sglang =
      parse_slot_settings("sglang --ep-size 2", EngineKind::kDynamo).value();
  EXPECT_EQ(sglang.engine, EngineKind::kSglang);
  EXPECT_EQ(sglang.expert_ranks, 2U);
}

TEST(ParseSlotSettings, KnowsTheTemplateOnlyIfNoFlagCanReplaceIt) {
  for (const char* text : {"--chat-template=custom", "--config a.yaml", "--tokenizer acme/t"})
    EXPECT_TRUE(parse_slot_settings(text, EngineKind::kVllm).value().has_template_flag) << text;
  EXPECT_FALSE(parse_slot_settings("-tp 2", EngineKind::kVllm).value().has_template_flag);
}

TEST(ParseSlotSettings, RefusesACountThatIsNoNumber) {
  EXPECT_EQ(parse_slot_settings("-tp many", EngineKind::kVllm).error().message,
            "--tensor-parallel-size needs a number");
}

}  // namespace
}  // namespace dynamod::engines
