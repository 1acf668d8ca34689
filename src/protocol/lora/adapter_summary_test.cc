#include "protocol/lora/adapter_summary.h"

#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

#include <gmock/gmock.h>

namespace dynamod::lora {
namespace {

TEST(AdapterSummary, SurvivesTheWire) {
  const AdapterSummary summary{16, {{"OwnChatTemplate", "it differs"}, {"Newer", "another cause"}}};
  json::object object;
  put_summary(summary, object);
  EXPECT_EQ(read_summary(object), summary);
}

TEST(AdapterSummary, RecognisesTheWarningsAmongTheNotesOfReleasedAgents) {
  for (const auto& [note, reason] : std::initializer_list<std::pair<const char*, std::string_view>>{
           {"vLLM ignores init_lora_weights: the adapter meets other base weights",
            kIgnoredSetting},
           {"SGLang ignores use_rslora: the scale is lora_alpha / r", kIgnoredSetting},
           {"it was trained on a/b (base_model_name_or_path), and the base", kOtherBaseModel},
           {"vLLM skips 4 of its 8 modules: none is named like x", kIgnoredWeights},
           {"vLLM ignores new_config: if it changes the computation, the adapter", ""},
           {"vLLM skips fc1 in the encoder or projector (2 of its 9 modules)", ""},
           {"3 modules, such as x, were not fully compared with the base model", ""},
           {"adapter_config.json says r=8, the largest module has 4", ""}}) {
    const AdapterSummary summary = read_summary({{"notes", json::array{"harmless", note}}});
    EXPECT_EQ(summary.warnings.empty() ? "" : summary.warnings.front().reason, reason) << note;
  }
}

TEST(AdapterSummary, IgnoresTheNotesOfAnAgentThatReportsWarningsItself) {
  const json::object object{{"rank", 8}, {"notes", json::array{"vLLM ignores nothing of note"}}};
  EXPECT_EQ(read_summary(object), AdapterSummary{.rank = 8});
}

TEST(AdapterSummary, LimitsAndCleansWhatAnAgentSends) {
  json::array warnings{1, json::object{{"reason", "OtherBaseModel"}}};
  for (int i = 0; i < 100; ++i) {
    const std::string message = std::to_string(i) + "\x1b[2J\n" + std::string(9000, 'x');
    warnings.emplace_back(json::object{{"reason", "IgnoredSetting"}, {"message", message}});
  }
  const AdapterSummary summary = read_summary({{"rank", -1}, {"answerWarnings", warnings}});
  EXPECT_EQ(summary.rank, 0);
  ASSERT_EQ(summary.warnings.size(), kAnswerWarningsMax);
  EXPECT_THAT(summary.warnings.front().message, ::testing::HasSubstr("OtherBaseModel"));
  EXPECT_LE(summary.warnings.back().message.size(), 512);
  EXPECT_EQ(summary.warnings.back().message.find_first_of("\x1b\n"), std::string::npos);
}

}  // namespace
}  // namespace dynamod::lora
