// The gateway's queue for a worker whose agent does not shed load.
#include "gateway/gateway_fixture.h"

namespace dynamod::gateway {
namespace {

using namespace std::chrono_literals;

// The agent's gauges say that its engine runs four requests, and that the others wait.
class WorkerQueueTest : public GatewayTest {
 protected:
  static constexpr Duration kTimeout = 2s;

  WorkerQueueTest() : agent_(add_worker()) {
    agent_.usual.delay = kNever;
    agent_.engine_metrics = [this] {
      const long running = std::min(agent_.open_requests(), sequences_);
      return fmt::format(
          "vllm:num_requests_running {}\nvllm:num_requests_waiting {}\n"
          "vllm:generation_tokens_total {}\n",
          running, agent_.open_requests() - running, agent_.scrapes);
    };
  }

  // Twenty requests a second, from clients that give up. Returns the last one.
  ClientCall& flood(Duration time, const std::string& model = "base") {
    ClientCall* last = nullptr;
    for (const SteadyTime end = loop.now() + time; loop.now() < end; loop.run_for(50ms)) {
      last = &begin(chat(model));
      loop.at(loop.now() + kTimeout, [leave = last->leave] { leave->interrupt(); });
      floods_.push_back(last);
    }
    return *last;
  }

  ScriptedAgent& agent_;
  long sequences_ = 4;
  std::vector<const ClientCall*> floods_;
};

TEST_F(WorkerQueueTest, UnderOverloadTheWorkerGetsOnlyWhatItRunsAndAFloodIsRefused) {
  start();
  flood(3 * kTimeout);
  EXPECT_EQ(agent_.open_requests(), 6);
  EXPECT_THAT(scrape(), HasSubstr(R"(dynamod_gateway_queued_requests{base_model="base"} 33)"));
  agent_.usual.delay = 1500ms;
  flood(5 * kTimeout);
  const auto refused = std::ranges::find(floods_, 429, &ClientCall::status);
  ASSERT_NE(refused, floods_.end());
  EXPECT_EQ((*refused)->error("code"), "overloaded");
  EXPECT_THAT((*refused)->error("message"), HasSubstr("about 2.0 s"));
  EXPECT_EQ((*refused)->headers.get("retry-after"), "1");
  EXPECT_EQ((*refused)->took, 0s);
  EXPECT_GT(std::ranges::count(floods_, 200, &ClientCall::status), 20);
  EXPECT_THAT(scrape(), Not(HasSubstr("shed_requests_total{cause=\"patience\"} 0")));
  EXPECT_THAT(scrape(), Not(HasSubstr("reordered_requests_total 0")));
}

TEST_F(WorkerQueueTest, AnAgentThatShedsLoadGetsEveryRequestAndIsNotRead) {
  agent_.state.capabilities.emplace_back("shedding");
  start();
  flood(3 * kTimeout);
  EXPECT_EQ(agent_.seen.size(), floods_.size());
  EXPECT_EQ(agent_.scrapes, 0);
}

TEST_F(WorkerQueueTest, ClientsThatWaitAreNotHeldAlsoAfterAStoppedScript) {
  start();
  for (int count = 0; count < 50; ++count)
    loop.at(loop.now() + kTimeout, [leave = begin(chat("base")).leave] { leave->interrupt(); });
  for (int count = 0; count < 100; ++count) {
    begin(chat("base"));
    loop.run_for(100ms);
  }
  EXPECT_EQ(agent_.open_requests(), 100);
  EXPECT_EQ(agent_.scrapes, 0);
}

TEST_F(WorkerQueueTest, AnEngineWithRoomGetsEveryRequestHoweverManyAreCancelled) {
  sequences_ = 256;
  start();
  for (int count = 0; count < 200; ++count) {
    loop.at(loop.now() + 500ms + (count % 7 * 400ms),
            [leave = begin(chat("base")).leave] { leave->interrupt(); });
    loop.run_for(50ms);
  }
  EXPECT_EQ(agent_.seen.size(), 200);
  EXPECT_THAT(agent_.scrapes, ::testing::AllOf(::testing::Gt(0), ::testing::Le(10)));
}

TEST_F(WorkerQueueTest, TheQueueEndsWithTheOverload) {
  start();
  flood(3 * kTimeout);
  for (int count = 0; count < 30; ++count) begin(chat("base"));
  loop.run_for((3 * kTimeout) + 500ms);
  EXPECT_EQ(agent_.open_requests(), 30);
  const int scrapes = agent_.scrapes;
  loop.run_for(10s);
  EXPECT_EQ(agent_.scrapes, scrapes);
}

TEST_F(WorkerQueueTest, ARequestForAModelThatIsDeletedMeanwhileIsNotSent) {
  declare("a");
  agent_.state.copies = {copy_of("a")};
  start();
  flood(3 * kTimeout);
  for (int count = 0; count < 10; ++count) begin(chat("base"));
  flood(1s);
  ClientCall& queued = begin(chat("a"));
  for (int count = 0; count < 10; ++count) begin(chat("a"));
  loop.settle();
  ASSERT_FALSE(queued.is_done);
  api.remove("dynamomodels", "ns", "a");
  EXPECT_EQ(finish(queued).status, 404);
}

TEST_F(WorkerQueueTest, TheQueueOfALostWorkerGoesToAnother) {
  start();
  flood(3 * kTimeout);
  std::vector<ClientCall*> patient;
  patient.reserve(30);
  for (int count = 0; count < 30; ++count) patient.push_back(&begin(chat("base")));
  loop.settle();
  add_worker();
  agent_.is_silent = true;
  for (ClientCall* call : patient) EXPECT_EQ(finish(*call).status, 200);
}

}  // namespace
}  // namespace dynamod::gateway
