// Refusals on the wire: this release's, and those of released and of newer agents.
#include "protocol/placement/refusal.h"

#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace dynamod::placement {
namespace {

std::string refusal_body(const std::string& message, const std::string& code = "") {
  return R"({"error":{"code":")" + code + R"(","message":")" + message + "\"}}";
}

TEST(Refusal, IsReadAsItWasWrittenWhateverItsMessageSays) {
  using enum Refusal::Kind;
  using enum Refusal::Cause;
  const std::string text = "Model 'host slots (FollowerFailed)'";
  const std::vector<Refusal> refusals{
      {kLoading, text},
      {kBusy, text},
      {kRevoked, text},
      {kUnknown, text},
      {kFailed, text, kOther, lora::EndpointReason::kRankTooHigh},
      {kFailed, text, kRequestsFail},
      {kElsewhere, text},
      {kElsewhere, text, kSlotsKept},
      {kElsewhere, text, kSlotsBusy},
      {kElsewhere, text, kDiskFull},
      {kElsewhere, text, kFollower},
      {.message = text, .cause = kEngineDown, .fault = Refusal::Fault::kDied},
      {.message = text, .fault = Refusal::Fault::kStalled}};
  for (const Refusal& refusal : refusals) {
    http::Headers headers;
    write_refusal(refusal, headers);
    const std::string body = refusal_body(text, std::string(refusal.code()));
    EXPECT_EQ(read_refusal(refusal.status(), headers, body), refusal) << &refusal - refusals.data();
  }
}

TEST(Refusal, WordsOfANewerAgentAreNoError) {
  const http::Headers newer{{"x-dynamod-refusal", "new"}, {"x-dynamod-cause", "new"}};
  EXPECT_EQ(read_refusal(503, newer, "["), Refusal{Refusal::Kind::kUnknown});
  EXPECT_FALSE(read_refusal(503, {}, refusal_body("host slots")));
}

}  // namespace
}  // namespace dynamod::placement
