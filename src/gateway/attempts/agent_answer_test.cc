// The result that each answer of an agent stands for, and what a series of results allows.
#include "gateway/attempts/agent_answer.h"

#include <vector>

#include <gtest/gtest.h>

#include "gateway/attempts/retry_policy.h"

namespace dynamod::gateway {
namespace {

TEST(AgentAnswer, EachHasOneResult) {
  using enum AttemptResult;

  struct Row {
    int status;
    http::Headers headers;
    std::string body;
    Reading expected;
  };

  const http::Headers engine{{"x-dynamod-load", "hit"}};
  const http::Headers stream{{"x-dynamod-load", "hit"}, {"content-type", "text/event-stream"}};
  const auto refused = [](const char* word) { return http::Headers{{"x-dynamod-refusal", word}}; };
  const std::vector<Row> rows = {
      {200, engine, R"({"error":{"code":500}})", {kAnswered}},
      {200, {}, "no agent", {kBroken, false}},
      {400, engine, "a quoted prompt: EngineCore encountered an issue", {kInconclusive}},
      {429, engine, "", {kBusy}},
      {503, engine, "", {kBusy}},
      {500, engine, "", {kBroken}},
      {504, engine, "", {kBroken}},
      {408, {}, "", {kRefused, false}},
      {504, {}, "", {kInconclusive}},
      {500, engine, "EngineCore encountered an issue.", {kDied}},
      {500, {{"x-dynamod-fault", "died"}}, "", {kDied}},
      {200, stream, R"(data: {"text":"error","error":null})", {kAnswered}},
      {200, stream, "data: {\"error\": {\"code\": 500}}\n\ndata: [DONE]\n\n", {kBroken}},
      {200, stream, "data: {\"error\": {\"code\": 503}}\r\n\r\n", {kBusy}},
      {200, stream, R"(data: {"error": {"code": 400}})", {kInconclusive}},
      {200, stream, "event: error\ndata: {\"error\":{\"type\":\"api_error\"}}\n\n", {kBroken}},
      {503, refused("elsewhere"), "", {kRefused, false}},
      {503,
       {{"x-dynamod-refusal", "elsewhere"}, {"x-dynamod-fault", "stalled"}},
       "",
       {kDied, false}},
      {404, refused("elsewhere"), "", {kDeclined}},
      {503, refused("loading"), "", {kStillLoading}},
      {503, refused("a newer word"), "", {kDeclined}},
      {429, refused("busy"), "", {kDeclined}},
      {404, {}, "", {kDeclined}},
      {200,
       stream,
       "data: {}\n\ndata: {\"type\":\"response.failed\",\"error\":null}\n\n",
       {kBroken}},
      {404, refused("revoked"), "", {kRevoked}},
      {502, refused("failed"), R"({"error":{"code":"SourceUnavailable"}})", {kLoadFailed}},
      {502, refused("failed"), R"({"error":{"code":"DigestMismatch"}})", {kDeclined}},
      {502,
       {{"x-dynamod-refusal", "failed"}, {"x-dynamod-reason", "InvalidAdapter"}},
       "",
       {kDeclined}}};
  for (const Row& row : rows) {
    EXPECT_EQ(read_agent_answer({row.status, row.headers, row.body, true}), row.expected)
        << "row " << &row - rows.data();
  }
}

TEST(AgentAnswer, AnOlderAgentsMessageShowsWhetherItsEngineHadTheRequest) {
  const http::Headers headers{{"x-dynamod-refusal", "elsewhere"}};
  const std::string engine = "The worker's engine cannot answer: ";
  const std::string adapter = "Model 'a' is not available on this worker: ";
  const auto result_of = [&headers](const std::string& body) {
    return read_agent_answer(
               {.status = 503, .headers = headers, .body = body, .reports_faults = false})
        .result;
  };
  EXPECT_EQ(result_of(engine + "the connection closed before an answer came"),
            AttemptResult::kDied);
  EXPECT_EQ(result_of(engine + "dial tcp 127.0.0.1:8000: connect: Connection refused"),
            AttemptResult::kDied);
  EXPECT_EQ(result_of(engine + "it no longer holds the adapter"), AttemptResult::kRefused);
  EXPECT_EQ(result_of(adapter + "its engine is not ready for adapters"), AttemptResult::kDied);
  EXPECT_EQ(result_of(adapter + "it is shutting down"), AttemptResult::kRefused);
}

TEST(RetryPolicy, EachKindOfFailureHasItsOwnBudget) {
  using enum AttemptResult;
  using Limit = RetryPolicy::Limit;

  struct Row {
    std::vector<AttemptResult> results;
    Limit limit;
    Charge charge;
    Holders holders = Holders::kAny;
  };

  const std::vector<Row> rows = {
      {{}, Limit::kNone, Charge::kNewRequest},
      {{kUnsent, kRefused, kBusy, kUnsent, kRefused, kBusy, kBusy}, Limit::kNone, Charge::kFree},
      {{kBroken, kDied}, Limit::kNone, Charge::kRetry},
      {{kBroken, kBusy}, Limit::kNone, Charge::kFree},
      {{kBroken, kDied, kBroken}, Limit::kBreaks, Charge::kRetry},
      {{kDied, kRefused, kDied}, Limit::kDeaths, Charge::kRetry},
      {{kDenied, kDenied, kDenied}, Limit::kDenials, Charge::kFree},
      {{kLoadFailed, kLoadFailed}, Limit::kNone, Charge::kFree},
      {{kLoadFailed, kLoadFailed, kLoadFailed}, Limit::kNone, Charge::kFree, Holders::kLoadedOnly},
      {{kStillLoading}, Limit::kNone, Charge::kFree, Holders::kLoadedOnly},
      {{kDeclined}, Limit::kNone, Charge::kFree, Holders::kLoadedOnly}};
  for (const Row& row : rows) {
    SCOPED_TRACE(&row - rows.data());
    RetryPolicy policy;
    for (const AttemptResult result : row.results) policy.note(result);
    EXPECT_EQ(policy.query().charge, row.charge);
    EXPECT_EQ(policy.query().holders, row.holders);
    policy.note_new_version();
    EXPECT_EQ(policy.reached_limit(), row.limit);
    EXPECT_EQ(policy.query().holders, Holders::kAny);
  }
}

}  // namespace
}  // namespace dynamod::gateway
