// Each request's tokens are counted once, however it ends.
#include "gateway/gateway_fixture.h"

namespace dynamod::gateway {
namespace {

class UsageTest : public GatewayTest {
 protected:
  static constexpr const char* kToken = "data: {\"choices\":[{\"text\":\"a\"}]}\n\n";
  static constexpr const char* kCounts =
      R"({"choices":[],"usage":{"prompt_tokens":9,"completion_tokens":5,)"
      R"("prompt_tokens_details":{"cached_tokens":4}}})";
  static constexpr const char* kAborted = R"({"choices":[{"text":"","finish_reason":"abort"}],)"
                                          R"("usage":{"prompt_tokens":9,"completion_tokens":1}})";

  static std::string event_of(const std::string& data) { return "data: " + data + "\n\n"; }

  UsageTest() {
    options_.access_log = true;
    add_worker();
    declare("a");
  }

  // Its prompt is estimated at 3 tokens.
  static http::Request stream(const std::string& more = "") {
    return post(R"({"model":"a","stream":true,"prompt":"twelve bytes")" + more + "}");
  }

  // Input, cached, output, and the requests that were estimated.
  std::string counted() {
    const std::string text = scrape();
    std::string counts;
    for (const std::string series :
         {R"({kind="input",)", R"({kind="cached",)", R"({kind="output",)", "estimated_total{"}) {
      const std::size_t value = text.find(' ', text.find(series + "tenant=\"a\"}"));
      counts += text.substr(value, text.find('\n', value) - value);
    }
    return counts;
  }
};

TEST_F(UsageTest, AsksForAStreamsUsageAndHidesItFromTheClient) {
  const std::string event = std::string("data: ") + kCounts + "\n\n";
  agents_[0].usual = events({kToken, event.substr(0, 30), event.substr(30), "data: [DONE]\n\n"},
                            ScriptedBody::End::kClean);
  start();
  EXPECT_EQ(send(stream()).body, std::string(kToken) + "data: [DONE]\n\n");
  EXPECT_THAT(agents_[0].seen[0].body, HasSubstr(R"("stream_options":{"include_usage":true}})"));
  EXPECT_THAT(logged(),
              HasSubstr("input_tokens=9 cached_tokens=4 output_tokens=5 estimated=false"));
  EXPECT_THAT(logged(), HasSubstr("audio_seconds=0"));
  EXPECT_THAT(send(stream(R"(,"stream_options":{"include_usage":true})")).body, HasSubstr(event));
  EXPECT_EQ(counted(), " 18 8 10 0");
  EXPECT_THAT(scrape(), HasSubstr("dynamod_gateway_tokens_total{kind=\"cached\"} 8\n"));
}

TEST_F(UsageTest, CanLeaveStreamsAsTheyAre) {
  options_.keeps_stream_options = true;
  agents_[0].usual = events({kToken, kToken}, ScriptedBody::End::kClean);
  start();
  EXPECT_EQ(send(stream()).status, 200);
  EXPECT_THAT(agents_[0].seen[0].body, Not(HasSubstr("stream_options")));
  EXPECT_EQ(counted(), " 3 0 2 1");
}

TEST_F(UsageTest, CountsARetriedRequestOnceAndAFailedOneNotAtAll) {
  agents_[0].replies = {refusal(503, "elsewhere"),
                        {.pieces = {kCounts}},
                        {.status = 400, .pieces = {kCounts}},
                        events({"data: {\"error\":{\"code\":400}}\n\n"}, ScriptedBody::End::kClean),
                        {.pieces = {kCounts}}};
  start();
  EXPECT_EQ(send(chat("a")).status, 200);
  EXPECT_EQ(send(chat("a")).status, 400);
  EXPECT_EQ(send(stream()).status, 200);
  EXPECT_EQ(send(post(R"({"model":"a"})", "/tokenize")).status, 200);
  EXPECT_EQ(counted(), " 9 4 5 0");
}

TEST_F(UsageTest, AnAbortedAnswerIsRepeatedLikeADeathAndCostsNothing) {
  const Reply aborted{.pieces = {kAborted}};
  agents_[0].replies = {aborted,
                        {.pieces = {kCounts}},
                        events({event_of(kAborted)}, ScriptedBody::End::kClean),
                        events({kToken, event_of(kCounts)}, ScriptedBody::End::kClean)};
  agents_[0].usual = aborted;
  start();
  EXPECT_EQ(send(chat("a")).body, kCounts);
  EXPECT_EQ(send(stream()).body, kToken);
  const auto failed = send(chat("a"));
  EXPECT_EQ(failed.status, 502);
  EXPECT_THAT(failed.body, HasSubstr("worker_failed"));
  EXPECT_EQ(counted(), " 18 8 10 0");
  EXPECT_EQ(lines_with("result=ok"), 2);
  EXPECT_THAT(scrape(), HasSubstr("dynamod_gateway_failed_attempts_total{result=\"died\"} 4\n"));
}

TEST_F(UsageTest, AStreamThatIsAbortedLaterEndsWithAnErrorAndCostsNothing) {
  const std::string end = event_of(kAborted) + event_of(kCounts) + "data: [DONE]\n\n";
  agents_[0].replies = {
      events({kToken, kToken + end}, ScriptedBody::End::kClean),
      events({kToken, kToken + end.substr(0, 40), end.substr(40)}, ScriptedBody::End::kHang)};
  start();
  for (int count = 1; count <= 2; ++count) {
    const std::string body = send(stream()).body;
    EXPECT_THAT(body, ::testing::StartsWith(std::string(kToken) + kToken + "event: error\n"));
    EXPECT_THAT(body, ::testing::EndsWith("\"code\":\"worker_failed\"}}\n\n"));
    EXPECT_EQ(lines_with("result=interrupted"), count);
  }
  EXPECT_EQ(counted(), " 0 0 0 0");
}

TEST_F(UsageTest, AnAbortedAnswerBeyondTheBufferIsPassedOnAsAFailure) {
  const std::string padding(kBufferedAnswerBytesMax, ' ');
  agents_[0].replies = {{.pieces = {padding, kAborted}}, {.pieces = {padding, kCounts}}};
  start();
  EXPECT_EQ(send(chat("a")).body, padding + kAborted);
  EXPECT_EQ(lines_with("result=interrupted"), 1);
  EXPECT_EQ(send(chat("a")).status, 200);
  EXPECT_EQ(counted(), " 9 4 5 0");
}

TEST_F(UsageTest, EstimatesARequestThatIsAbandonedAtAWorker) {
  agents_[0].replies = {events({kToken, kToken}, ScriptedBody::End::kHang), {.delay = kNever}};
  agents_[0].usual = refusal(503, "elsewhere");
  start();
  for (const char* expected : {" 3 0 2 1", " 6 0 2 2", " 6 0 2 2"}) {
    ClientCall& call = begin(stream());
    loop.run_for(seconds(1));
    call.leave->interrupt();
    finish(call);
    EXPECT_EQ(counted(), expected);
  }
  EXPECT_EQ(lines_with("estimated=true"), 2);
}

TEST_F(UsageTest, AnUnsupportedRequestReachesOneEngineAndCountsAsInvalid) {
  agents_[0].usual.status = add_worker().usual.status = 501;
  start();
  EXPECT_EQ(send(chat("a")).status, 501);
  EXPECT_EQ(agents_[0].seen.size() + agents_[1].seen.size(), 1);
  EXPECT_THAT(logged(), HasSubstr("status=501 result=invalid"));
}

TEST_F(UsageTest, TimeInAnAgentsQueueIsNotPartOfTheHold) {
  Reply late = refusal(503, "elsewhere");
  late.delay = seconds(100);
  late.headers.add("x-dynamod-queued-ms", "100000");
  agents_[0].state.capabilities.emplace_back("progress");
  agents_[0].replies = {late, refusal(503, "elsewhere")};
  start();
  EXPECT_EQ(send(chat("a")).status, 200);
}

}  // namespace
}  // namespace dynamod::gateway
