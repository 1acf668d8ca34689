// What an operator reads of an agent's failures and progress.
#include "protocol/worker/version_failure.h"

#include <gmock/gmock.h>

#include "protocol/worker/lora_api.h"

namespace dynamod::worker {
namespace {

TEST(VersionFailures, AreReadUpToTheirLimit) {
  const VersionFailure failure{{"u", "s", "r", "d"}, true, "SourceDenied", "the key has expired"};
  json::array entries = encode_failures(std::vector(kListedFailuresMax + 1, failure));
  entries.insert(entries.begin(), {1, json::object{{"reason", "no UID"}}});
  const auto answer =
      parse_lora_answer(encode_json(json::object{{"progress", "stalled"}, {"failures", entries}}));
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->progress, placement::EngineProgress::kStalled);
  EXPECT_EQ(answer->failures, std::vector(kListedFailuresMax, failure));
}

TEST(VersionFailures, AnOlderAgentHasNone) {
  const auto answer = parse_lora_answer(R"({"status":"success","loras":{}})");
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->progress, placement::EngineProgress::kNormal);
  EXPECT_THAT(answer->failures, ::testing::IsEmpty());
}

}  // namespace
}  // namespace dynamod::worker
