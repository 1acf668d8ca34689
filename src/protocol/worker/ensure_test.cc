// What an agent's answers to POST /v1/ensure mean.
#include "protocol/worker/ensure.h"

#include <tuple>
#include <utility>

#include <gmock/gmock.h>

namespace dynamod::worker {
namespace {

TEST(EnsureAnswer, SeparatesTheAdaptersFailuresFromTheWorkers) {
  using enum lora::EndpointReason;
  using Ensured = EnsureOutcome::Kind;
  const auto error = [](const std::string& code, const std::string& message) {
    return R"({"error":{"code":")" + code + R"(","message":")" + message + "\"}}";
  };
  const EnsureRequest request{.uri = "https://h/x?token=hunter2"};
  const auto refused = [](const char* word, const char* cause = "", const char* reason = "") {
    return http::Headers{
        {"x-dynamod-refusal", word}, {"x-dynamod-cause", cause}, {"x-dynamod-reason", reason}};
  };
  const std::tuple<int, http::Headers, std::string, Ensured, lora::EndpointReason> cases[] = {
      {200, http::Headers(), R"({"status":"success"})", Ensured::kLoaded, kLoadFailed},
      {503, refused("loading"), error("model_loading", ""), Ensured::kLoading, kLoadFailed},
      {502, refused("failed", "", "RankTooHigh"), error("RankTooHigh", request.uri),
       Ensured::kFailed, kRankTooHigh},
      {502, refused("failed"), "[", Ensured::kFailed, kLoadFailed},
      {429, refused("busy"), error("queue_full", ""), Ensured::kRefused, kCapacityExceeded},
      {503, refused("elsewhere", "slots-kept"), error("", "no slot"), Ensured::kRefused,
       kCapacityExceeded},
      {503, refused("elsewhere"), error("", "it is terminating"), Ensured::kRefused, kUnreachable},
      {503, refused("elsewhere", "follower"), error("", "f"), Ensured::kRefused, kFollowerFailed},
      {403, http::Headers(), R"({"status":"error","reason":"AgentDenied"})", Ensured::kRefused,
       kAgentDenied},
      {200, http::Headers(), "<html>", Ensured::kRefused, kUnreachable}};
  for (const auto& [status, headers, body, kind, reason] : cases) {
    Answer answer = read_answer(status, "application/json", body);
    answer.refusal = placement::read_refusal(status, headers, body);
    const EnsureOutcome outcome = read_ensure_answer(request, answer);
    EXPECT_EQ(outcome.kind, kind) << body;
    EXPECT_EQ(outcome.reason, reason) << body;
    EXPECT_THAT(outcome.message, ::testing::Not(::testing::HasSubstr("hunter2")));
  }
}

TEST(EnsureAnswer, BusySlotsAreNoShortage) {
  using enum placement::Refusal::Cause;
  using Lack = EnsureOutcome::Lack;
  for (const auto& [cause, lack] : {std::pair(kSlotsBusy, Lack::kNothing),
                                    {kSlotsKept, Lack::kHostSlot},
                                    {kDiskFull, Lack::kDiskSpace}}) {
    const EnsureOutcome outcome =
        read_ensure_answer({}, {503, "", "", std::nullopt, placement::Refusal{.cause = cause}});
    EXPECT_EQ(outcome.kind, EnsureOutcome::Kind::kRefused);
    EXPECT_EQ(outcome.reason, lora::EndpointReason::kCapacityExceeded);
    EXPECT_EQ(outcome.lacks, lack);
  }
}

}  // namespace
}  // namespace dynamod::worker
