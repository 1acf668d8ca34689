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
  const auto failed = [](const char* reason) {
    return http::Headers{{"x-dynamod-refusal", "failed"}, {"x-dynamod-reason", reason}};
  };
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
      {404, {}, "", {kInconclusive}},
      {200,
       stream,
       "data: {}\n\ndata: {\"type\":\"response.failed\",\"error\":null}\n\n",
       {kBroken}},
      {404, refused("revoked"), "", {kRevoked}},
      {502, failed("SourceUnavailable"), "", {kLoadFailed}},
      {502, failed("DigestMismatch"), "", {kDeclined}},
      {502, failed("InvalidAdapter"), "", {kDeclined}}};
  for (const Row& row : rows) {
    EXPECT_EQ(read_agent_answer({row.status, row.headers, row.body, true}), row.expected)
        << "row " << &row - rows.data();
  }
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
