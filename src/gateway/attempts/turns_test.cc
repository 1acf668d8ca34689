// What clients see when their requests wait for their turn at an agent, or its pod is stopped.
#include <string>
#include <vector>

#include "gateway/gateway_fixture.h"

namespace dynamod::gateway {
namespace {

using namespace std::chrono_literals;

class AgentTurnsTest : public GatewayTest {
 protected:
  AgentTurnsTest() : first_(add_worker()), second_(add_worker()) {
    declare("a");
    for (ScriptedAgent* agent : {&first_, &second_}) {
      agent->state.capabilities.insert(agent->state.capabilities.end(), {"shedding", "recall"});
      agent->state.copies = {copy_of("a")};
    }
    second_.state.is_ready = false;
    options_.answer_limit = 10min;
    start();
  }

  static Reply refusal_for(int status, const std::string& word, const std::string& cause) {
    Reply reply = refusal(status, word);
    reply.headers.add("x-dynamod-cause", cause);
    return reply;
  }

  // The first worker queues the request for `time`, and then sends `reply`.
  ClientCall& queue_for(Duration time, Reply reply) {
    reply.delay = time;
    reply.stages = {placement::Stage::kQueued};
    first_.replies = {reply};
    first_.state.requests = 9;
    first_.state.work = {.queue = {1, 1s}};
    return begin(chat("a"));
  }

  void terminate(const std::string& pod) {
    api.patch("pods", "ns", pod, parsed(R"({"metadata":{"finalizers":["grace"]}})"));
    api.remove("pods", "ns", pod);
    propagate();
  }

  ScriptedAgent& first_;
  ScriptedAgent& second_;
};

TEST_F(AgentTurnsTest, ARequestMovesLongAfterItsHoldOnceItsAgentConfirmsTheRecall) {
  Reply recalled = refusal_for(503, "elsewhere", "recalled");
  recalled.headers.add("x-dynamod-queued-ms", "60000");
  ClientCall& call = queue_for(101500ms, recalled);
  loop.run_for(100s);
  EXPECT_EQ(first_.seen.size(), 1);
  second_.state.is_ready = true;
  loop.run_for(1400ms);
  ASSERT_EQ(first_.seen.size(), 2);
  EXPECT_EQ(first_.seen[1].target, placement::kMovesPath);
  EXPECT_EQ(first_.seen[1].headers.get("x-dynamod-recall"),
            first_.seen[0].headers.get("x-dynamod-recall"));
  EXPECT_TRUE(second_.seen.empty());
  EXPECT_EQ(finish(call).worker(), "w1");
  EXPECT_EQ(second_.seen.at(0).headers.get("x-dynamod-hold-ms"), "30000");
}

TEST_F(AgentTurnsTest, ARequestThatBeginsDespiteARecallRunsOnce) {
  ClientCall& call = queue_for(10s, {});
  loop.run_for(1s);
  second_.state.is_ready = true;
  EXPECT_EQ(finish(call).worker(), "w0");
  EXPECT_GT(first_.seen.size(), 1);
  EXPECT_TRUE(second_.seen.empty());
}

TEST_F(AgentTurnsTest, RequestsWaitInTheGatewayForAnAgentsMemoryAndOnlyAFewAsk) {
  first_.usual = refusal_for(429, "busy", "memory");
  first_.usual.delay = 2s;
  std::vector<ClientCall*> calls(200);
  for (ClientCall*& call : calls) call = &begin(chat("a"));
  loop.run_for(100s);
  EXPECT_LT(first_.seen.size(), 200 + (16 * 50));
  first_.usual = {.delay = 1min, .stages = {placement::Stage::kAtEngine}};
  for (ClientCall* call : calls) EXPECT_EQ(finish(*call).status, 200);
  EXPECT_LT(calls.back()->took, 3min);
}

TEST_F(AgentTurnsTest, TheWaitForMemoryEndsAtTheAnswerLimit) {
  first_.usual = refusal_for(429, "busy", "memory");
  const ClientCall& call = send(chat("a"));
  EXPECT_EQ(call.status, 504);
  EXPECT_EQ(call.took, 10min);
  EXPECT_THAT(call.error("message"), HasSubstr("--answer-limit"));
}

TEST_F(AgentTurnsTest, PodsThatAreStoppedUnderARequestDoNotMarkItAsFatal) {
  first_.usual = second_.usual = {.delay = 2min, .pieces = {}, .end = ScriptedBody::End::kBreak};
  ClientCall& call = begin(chat("a"));
  propagate();
  second_.state.is_ready = true;
  terminate("w0");
  loop.run_for(2min);
  ASSERT_EQ(second_.seen.size(), 1);
  first_.state.is_ready = false;
  terminate("w1");
  add_worker().state.copies = {copy_of("a")};
  EXPECT_EQ(finish(call).worker(), "w2");
  EXPECT_EQ(call.status, 200);
}

}  // namespace
}  // namespace dynamod::gateway
