// What an agent's answers to POST /v1/ensure mean.
#include "protocol/worker/ensure.h"

#include <tuple>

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
  const std::tuple<int, std::string, std::string, Ensured, lora::EndpointReason> cases[] = {
      {200, "", R"({"status":"success"})", Ensured::kLoaded, kLoadFailed},
      {503, "loading", error("model_loading", ""), Ensured::kLoading, kLoadFailed},
      {502, "failed", error("RankTooHigh", request.uri), Ensured::kFailed, kRankTooHigh},
      {502, "failed", "[", Ensured::kFailed, kLoadFailed},
      {429, "busy", error("queue_full", ""), Ensured::kRefused, kCapacityExceeded},
      {503, "elsewhere", error("", "kept copies take all its host slots"), Ensured::kRefused,
       kCapacityExceeded},
      {503, "elsewhere", error("", "it is terminating"), Ensured::kRefused, kUnreachable},
      {503, "elsewhere", error("", "(FollowerFailed): f"), Ensured::kRefused, kFollowerFailed},
      {403, "", R"({"status":"error","reason":"AgentDenied"})", Ensured::kRefused, kAgentDenied},
      {200, "", "<html>", Ensured::kRefused, kUnreachable}};
  for (const auto& [status, refusal, body, kind, reason] : cases) {
    Answer answer = read_answer(status, "application/json", body);
    answer.refusal = refusal;
    const EnsureOutcome outcome = read_ensure_answer(request, answer);
    EXPECT_EQ(outcome.kind, kind) << body;
    EXPECT_EQ(outcome.reason, reason) << body;
    EXPECT_THAT(outcome.message, ::testing::Not(::testing::HasSubstr("hunter2")));
  }
}

}  // namespace
}  // namespace dynamod::worker
