#include "protocol/lora/adapter_summary.h"

#include <string>

#include <gmock/gmock.h>

namespace dynamod::lora {
namespace {

TEST(AdapterSummary, SurvivesTheWire) {
  const AdapterSummary summary{16, {{"OwnChatTemplate", "it differs"}, {"Newer", "another cause"}}};
  json::object object;
  put_summary(summary, object);
  EXPECT_EQ(read_summary(object), summary);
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
