// The request path when memory, time or the gateway itself runs out.
#include <string>
#include <utility>
#include <vector>

#include "gateway/gateway_fixture.h"

namespace dynamod::gateway {
namespace {

using namespace std::chrono_literals;
using End = ScriptedBody::End;
using placement::Stage;

constexpr const char* kToken = "data: {\"choices\":[]}\n\n";

class OverloadTest : public GatewayTest, public http::Responder {
 protected:
  OverloadTest() { options_.access_log = true; }

  void use_keys() {
    ASSERT_TRUE(gateway_->shared().keys.replace(
        "version: 1\ntenants: [{name: a, keys: [a]}, {name: b, keys: [b]}]"));
  }

  static http::Request from(const char* key, std::size_t prompt_bytes = 400) {
    http::Request request =
        post(R"({"model":"base","messages":[")" + std::string(prompt_bytes, 'x') + "\"]}");
    request.headers = {{"x-api-key", key},
                       {"content-length", std::to_string(*request.body->size())}};
    return request;
  }

  // This object stands for its server.
  http::Request stream(const std::string& model = "base") {
    http::Request request = post(R"({"stream":true,"messages":[],"model":")" + model + "\"}");
    request.responder = this;
    return request;
  }

  void inform(const http::Headers& /*headers*/) override {}

  [[nodiscard]] bool can_begin() const override { return true; }

  void begin(const http::Response& head) override { early_head_ = head.headers; }

  void insert(std::string_view /*bytes*/) override { ++comments_; }

  using GatewayTest::begin;

  std::optional<http::Headers> early_head_;
  int comments_ = 0;
};

TEST_F(OverloadTest, OnlyARequestThatReachedAnEngineCostsItsPrompt) {
  ScriptedAgent& agent = add_worker();
  start();
  const auto input_after = [&](std::vector<Stage> stages) {
    agent.usual = {.delay = kNever, .stages = std::move(stages)};
    ClientCall& call = begin(from("a"));
    loop.run_for(1s);
    call.leave->interrupt();
    finish(call);
    return !lines.back().contains("input_tokens=0 ");
  };
  EXPECT_FALSE(input_after({Stage::kHeld}));
  EXPECT_FALSE(input_after({Stage::kHeld, Stage::kQueued}));
  EXPECT_TRUE(input_after({Stage::kQueued, Stage::kAtEngine}));
  EXPECT_TRUE(input_after({}));
}

TEST_F(OverloadTest, AnAgentsRefusalReachesTheClientAfterTwoWorkersAndIsCounted) {
  Reply overloaded = refusal(429, "busy");
  overloaded.headers.add("x-dynamod-cause", "overloaded");
  overloaded.headers.add("retry-after", "2");
  for (int count = 0; count < 4; ++count) add_worker().usual = overloaded;
  start();
  const ClientCall& refused = send(chat("base"));
  EXPECT_EQ(refused.status, 429);
  EXPECT_EQ(refused.took, 0s);
  EXPECT_EQ(refused.headers.get("retry-after"), "2");
  EXPECT_FALSE(refused.headers.find("x-dynamod-cause"));
  std::size_t asked = 0;
  for (const ScriptedAgent& agent : agents_) asked += agent.seen.size();
  EXPECT_EQ(asked, 2);
  EXPECT_THAT(scrape(), HasSubstr("shed_requests_total{cause=\"patience\"} 1"));
}

TEST_F(OverloadTest, ARequestThatOneWorkerShedsGoesToOneWithRoom) {
  Reply overloaded = refusal(429, "busy");
  overloaded.headers.add("x-dynamod-cause", "overloaded");
  add_worker().usual = overloaded;
  add_worker();
  start();
  for (int count = 0; count < 4; ++count) EXPECT_EQ(send(chat("base")).status, 200);
  EXPECT_THAT(agents_[0].seen, Not(::testing::IsEmpty()));
  EXPECT_THAT(scrape(), HasSubstr("shed_requests_total{cause=\"patience\"} 0"));
}

TEST_F(OverloadTest, AWorkerThatHasShedARequestIsAskedAgainAfterAnotherFails) {
  Reply overloaded = refusal(429, "busy");
  overloaded.headers.add("x-dynamod-cause", "overloaded");
  overloaded.delay = std::chrono::milliseconds(100);
  Reply lost = refusal(503, "elsewhere");
  lost.delay = std::chrono::seconds(3);
  for (int count = 0; count < 2; ++count) add_worker().replies = {overloaded};
  start();
  ClientCall& call = begin(chat("base"));
  loop.run_for(std::chrono::milliseconds(50));
  const std::size_t first = agents_[0].seen.empty() ? 1 : 0;
  agents_[1 - first].replies = {lost};
  EXPECT_EQ(finish(call).status, 200);
  ASSERT_EQ(agents_[first].seen.size(), 2);
  EXPECT_TRUE(agents_[first].seen[1].headers.find(placement::kQueuedHeader));
}

TEST_F(OverloadTest, WithoutKeysTheModelThatFillsTheMemoryIsRefusedFirst) {
  options_.process.memory_bytes = std::uint64_t{16} << 20;
  add_worker().usual = {.delay = kNever};
  add_worker(json::object(), "other");
  start();
  for (int count = 0; count < 100; ++count) begin(from("", 60'000));
  propagate();
  EXPECT_LE(gateway_->shared().memory.used(), std::size_t{4} << 20);
  EXPECT_EQ(send(from("", 60'000)).error("code"), "queue_full");
  EXPECT_EQ(send(chat("other")).status, 200);
}

TEST_F(OverloadTest, UnderPressureABodyThatAnEngineHasIsDroppedAndLosesOnlyItsRetry) {
  options_.body_memory_bytes = std::size_t{4} << 20;
  const Reply failure{.status = 500, .delay = 10s, .stages = {Stage::kAtEngine}};
  add_worker().usual = failure;
  add_worker().usual = failure;
  start();
  for (int count = 0; count < 40; ++count) {
    begin(from("", 128'000));
    loop.run_for(10ms);
  }
  ClientCall& last = begin(from("", 128'000));
  propagate();
  EXPECT_EQ(agents_[0].seen.size() + agents_[1].seen.size(), 41);
  agents_[0].usual = agents_[1].usual = {};
  EXPECT_EQ(finish(last).status, 500);
  EXPECT_THAT(scrape(), HasSubstr("requests_total{result=\"ok\"} 4\n"));
}

TEST_F(OverloadTest, OneTenantsBrokenStreamsExcludeAWorkerOnlyForThatTenant) {
  for (int count = 0; count < 4; ++count) add_worker().usual = events({kToken}, End::kBreak);
  start();
  use_keys();
  for (int count = 0; count < 20; ++count) send(from("a"));
  EXPECT_THAT(scrape(), Not(::testing::ContainsRegex("sick_worker\\{[^}]*\\} 1")));
  for (ScriptedAgent& agent : agents_) {
    agent.usual = {.delay = 1s};
    agent.seen.clear();
  }
  for (int count = 0; count < 8; ++count) begin(from("b"));
  propagate();
  for (const ScriptedAgent& agent : agents_) EXPECT_EQ(agent.seen.size(), 2);
}

TEST_F(OverloadTest, ASecondTenantConfirmsThatAWorkerBreaksStreams) {
  add_worker().usual = events({kToken}, End::kBreak);
  add_worker().usual = events({kToken}, End::kClean);
  start();
  use_keys();
  for (int count = 0; count < 4; ++count) {
    for (const char* key : {"a", "a", "b", "b"}) send(from(key));
  }
  EXPECT_THAT(scrape(), ::testing::ContainsRegex("sick_worker\\{[^}]*model_errors[^}]*\\} 1"));
}

TEST_F(OverloadTest, AtTheDrainLimitEveryClientReadsAnErrorAndNoneIsBlamed) {
  add_worker().replies = {events({kToken}, End::kHang), {.delay = kNever}};
  start();
  ClientCall& running = begin(stream());
  propagate();
  ClientCall& waiting = begin(chat("base"));
  propagate();
  cut();
  EXPECT_THAT(finish(running).body, HasSubstr("\"gateway_stopped\""));
  EXPECT_EQ(finish(waiting).status, 503);
  EXPECT_EQ(lines_with("result=interrupted"), 1);
  EXPECT_EQ(lines_with("result=cancelled"), 0);
}

TEST_F(OverloadTest, ASilentStreamGetsItsHeadAndCommentsAndCanStillGoToAnotherWorker) {
  declare("a");
  const std::string digest = "sha256:" + std::string(64, '1');
  for (int count = 0; count < 2; ++count) {
    ScriptedAgent& agent = add_worker();
    agent.state.copies = {copy_of("a")};
    agent.state.copies[0].content = digest;
    agent.usual = {.status = 500, .delay = 100s, .stages = {Stage::kQueued}};
  }
  start();
  ClientCall& call = begin(stream("a"));
  loop.run_for(44s);
  EXPECT_FALSE(early_head_);
  agents_[0].usual = agents_[1].usual = events({kToken}, End::kClean);
  EXPECT_EQ(finish(call).body, kToken);
  ASSERT_TRUE(early_head_);
  EXPECT_EQ(early_head_->get("x-dynamod-version"), "stable");
  EXPECT_EQ(early_head_->get("x-dynamod-digest"), digest);
  EXPECT_EQ(comments_, 2);
}

TEST_F(OverloadTest, AHeldStreamKeepsItsStatusByDefault) {
  options_.hold_limit = 2min;
  add_worker().state.is_ready = false;
  start();
  EXPECT_EQ(send(stream()).status, 503);
  EXPECT_FALSE(early_head_);
}

TEST_F(OverloadTest, WithTheFlagTheEndOfAHoldIsAnErrorEvent) {
  options_.stream_keep_alive = 7s;
  add_worker().state.is_ready = false;
  start();
  EXPECT_THAT(send(stream()).body, ::testing::StartsWith("event: error\ndata: {\"error\":"));
  EXPECT_EQ(comments_, 4);
  EXPECT_EQ(lines_with("status=200 result=unavailable"), 1);
}

TEST_F(OverloadTest, AnEnginesCommentIsPassedOnButIsNoFirstToken) {
  options_.stream_keep_alive = 0s;
  Reply reply = events({": ping\n\n", ": ping\n\n", kToken}, End::kClean);
  reply.gap = 1s;
  add_worker().usual = reply;
  start();
  EXPECT_EQ(send(stream()).body, kToken);
  EXPECT_EQ(comments_, 2);
  EXPECT_EQ(lines_with("first_byte_ms=3000.0"), 1);
}

TEST_F(OverloadTest, AStreamThatPausesGetsComments) {
  add_worker().usual = events({kToken}, End::kHang);
  start();
  begin(stream());
  loop.run_for(100s);
  EXPECT_FALSE(early_head_);
  EXPECT_EQ(comments_, 2);
}

TEST(StallGuard, AnAgentsSilenceCountsOnlyWhileTheGatewayHasListened) {
  const SteadyTime start = SteadyTime() + 1h;
  StallGuard guard;
  guard.beat(start);
  EXPECT_TRUE(guard.has_listened(start + 1s));
  EXPECT_FALSE(guard.has_listened(start + 5s));
  for (int second = 5; second < 11; ++second) {
    guard.beat(start + seconds(second));
    EXPECT_FALSE(guard.has_listened(start + seconds(second)));
  }
  EXPECT_TRUE(guard.has_listened(start + 11s));
}

}  // namespace
}  // namespace dynamod::gateway
