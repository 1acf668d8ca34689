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

TEST(Refusal, AReleasedAgentsCauseIsInItsText) {
  using enum Refusal::Cause;
  const std::string full = "Model 'a' cannot be loaded on this worker (CapacityExceeded): ";
  const std::string absent = "Model 'a' is not available on this worker: ";
  const std::vector<std::pair<std::string, Refusal::Cause>> rows{
      {full + "the cache's disk has no room for it", kDiskFull},
      {full + "the slots of this worker have stayed busy", kSlotsBusy},
      {full + "another load has claimed its name", kSlotsBusy},
      {full + "the copies that this worker keeps take all its slots, or", kSlotsKept},
      {absent + "kept copies take all its host slots", kSlotsKept},
      {absent + "its engine is not ready for adapters", kEngineDown},
      {absent + "it is terminating", kOther},
      {"Model 'a' cannot be loaded on this worker (FollowerFailed): follower f1", kFollower},
      {"The worker's engine cannot answer: connect: connection refused", kEngineDown},
      {"The worker's engine cannot answer: it no longer holds the adapter", kOther}};
  const http::Headers elsewhere{{"x-dynamod-refusal", "elsewhere"}};
  for (const auto& [message, cause] : rows)
    EXPECT_EQ(read_refusal(503, elsewhere, refusal_body(message))->cause, cause) << message;

  const http::Headers failed{{"x-dynamod-refusal", "failed"}};
  EXPECT_EQ(read_refusal(502, failed, refusal_body("", "RequestsFailing"))->cause, kRequestsFail);
  EXPECT_EQ(
      read_refusal(502, failed, refusal_body("host slots", "NoEffect")),
      (Refusal{Refusal::Kind::kFailed, "host slots", kOther, lora::EndpointReason::kNoEffect}));
}

TEST(Refusal, WordsOfANewerAgentAreNoError) {
  const http::Headers newer{{"x-dynamod-refusal", "new"}, {"x-dynamod-cause", "new"}};
  EXPECT_EQ(read_refusal(503, newer, "["), Refusal{Refusal::Kind::kUnknown});
  EXPECT_FALSE(read_refusal(503, {}, refusal_body("host slots")));
}

}  // namespace
}  // namespace dynamod::placement
