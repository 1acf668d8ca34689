// Bills, keep-alives and answers of requests that wait at an agent, also when a proxy drops the
// agent's interim responses.
#include <deque>
#include <string>
#include <utility>

#include "gateway/gateway_fixture.h"

namespace dynamod::gateway {
namespace {

class StagesTest : public GatewayTest, public http::Responder {
 protected:
  using Ending = ScriptedBody::End;

  StagesTest() : agent_(add_worker()) {
    options_.access_log = true;
    options_.hold_limit = seconds(100);
    options_.answer_limit = seconds(300);
    declare("cold");
    start();
  }

  static Reply staged(std::deque<std::string> pieces, Ending end, Duration gap = {}) {
    const http::Response head = placement::staged_answer();
    return {.status = head.status,
            .headers = head.headers,
            .pieces = std::move(pieces),
            .gap = gap,
            .end = end};
  }

  // This object stands for the stream's server.
  ClientCall& begin_stream() {
    http::Request request = post(R"({"stream":true,"messages":["a prompt"],"model":"cold"})");
    request.responder = this;
    comments_ = 0;
    return GatewayTest::begin(std::move(request));
  }

  void leave(ClientCall& call) {
    call.leave->interrupt();
    finish(call);
  }

  void inform(const http::Headers& /*headers*/) override {}

  [[nodiscard]] bool can_begin() const override { return true; }

  void begin(const http::Response& /*head*/) override {}

  void insert(std::string_view /*bytes*/) override { ++comments_; }

  ScriptedAgent& agent_;
  int comments_ = 0;
};

TEST_F(StagesTest, TheLastStageInTheBodyDecidesTheKeepAliveAndTheBill) {
  struct Case {
    const char* reported;
    int comments;
    bool is_billed;
  };

  for (const Case& expected :
       {Case{"held\n", 0, false}, Case{"held\nqueued\n", 1, false},
        Case{"held\nqueued\nengine\n", 1, true}, Case{"queued\nengine\nheld\n", 0, false}}) {
    SCOPED_TRACE(expected.reported);
    agent_.usual = staged({expected.reported}, Ending::kHang);
    ClientCall& call = begin_stream();
    loop.run_for(seconds(50));
    leave(call);
    EXPECT_EQ(comments_, expected.comments);
    EXPECT_EQ(!lines.back().contains("input_tokens=0 "), expected.is_billed);
  }
}

TEST_F(StagesTest, TheClientGetsOnlyTheRealAnswer) {
  agent_.usual = staged({"held\nengine\nstatus 4", "00\nx-dynamod-load: disk\n\n{\"a\"", ":1}"},
                        Ending::kClean);
  const ClientCall& call = send(chat("cold"));
  EXPECT_EQ(call.status, 400);
  EXPECT_EQ(call.headers.get("x-dynamod-load"), "disk");
  EXPECT_FALSE(call.headers.find("x-dynamod-staged"));
  EXPECT_EQ(call.body, R"({"a":1})");
}

TEST_F(StagesTest, ARefusalOrABreakAfterAWaitIsRetried) {
  for (const Reply& first :
       {staged({"queued\nstatus 503\nx-dynamod-refusal: elsewhere\n\n{}"}, Ending::kClean),
        staged({"held\n"}, Ending::kBreak), staged({"held\n"}, Ending::kClean),
        staged({"status none\n\n"}, Ending::kHang)}) {
    SCOPED_TRACE(first.pieces.front());
    agent_.seen.clear();
    agent_.replies = {first};
    EXPECT_EQ(send(chat("base")).status, 200);
    EXPECT_EQ(agent_.seen.size(), 2);
  }
}

TEST_F(StagesTest, AStreamWhoseHeadWasSentEndsOnlyIfItsVersionIsReplaced) {
  const auto status_after = [this](const json::object& accepted) {
    const char* refusal = "status 503\nx-dynamod-refusal: elsewhere\n\n{}";
    agent_.seen.clear();
    agent_.replies = {staged({"queued\n", refusal}, Ending::kClean, seconds(60))};
    ClientCall& call = begin_stream();
    while (comments_ == 0) loop.run_for(seconds(1));
    const json::object status{{"accepted", accepted}};
    api.patch("dynamomodels", "ns", "cold", json::object{{"status", status}});
    finish(call);
    return agent_.seen.size() == 2 ? "retried" : "ended";
  };
  EXPECT_STREQ(status_after({{"digest", "sha256:" + std::string(64, '1')}}), "retried");
  EXPECT_STREQ(status_after({{"digest", "sha256:" + std::string(64, '2')}}), "ended");
}

TEST_F(StagesTest, ReportsDoNotExtendTheAnswerLimit) {
  agent_.usual = staged({"queued\n", "engine\n"}, Ending::kHang, seconds(120));
  const ClientCall& call = send(chat("base"));
  EXPECT_EQ(call.status, 504);
  EXPECT_EQ(call.took, seconds(300));
}

TEST_F(StagesTest, AfterALoneInterimResponseAStreamGetsCommentsOnceItsAdapterIsLoaded) {
  agent_.usual = {.delay = kNever, .stages = {placement::Stage::kHeld}};
  begin_stream();
  loop.run_for(seconds(50));
  EXPECT_EQ(comments_, 0);
  agent_.state.copies = {copy_of("cold")};
  loop.run_for(seconds(2));
  EXPECT_EQ(comments_, 1);
}

TEST_F(StagesTest, AfterALoneInterimResponseAStreamGetsCommentsOnceItsHoldHasEnded) {
  agent_.usual = {.delay = kNever, .stages = {placement::Stage::kHeld}};
  begin_stream();
  loop.run_for(seconds(100));
  EXPECT_EQ(comments_, 0);
  loop.run_for(seconds(3));
  EXPECT_EQ(comments_, 1);
}

TEST_F(StagesTest, AHoldThatTheBodyConfirmsGetsNoCommentThoughTheAdapterIsLoaded) {
  agent_.state.copies = {copy_of("cold")};
  agent_.usual = staged({"held\n"}, Ending::kHang);
  agent_.usual.stages = {placement::Stage::kHeld};
  begin_stream();
  loop.run_for(seconds(90));
  EXPECT_EQ(comments_, 0);
}

}  // namespace
}  // namespace dynamod::gateway
