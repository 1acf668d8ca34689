// The mock engine's load time, token rate and slots.
#include "agent/engine/mock_engine.h"

#include <gtest/gtest.h>

#include "base/task_group.h"
#include "testing/sim_loop.h"

namespace dynamod::engine {
namespace {

using namespace std::chrono_literals;

class MockEngineTest : public ::testing::Test {
 protected:
  Async<> request(std::string adapter, std::size_t tokens) {
    MockEngine::Generation generation(mock, adapter);
    co_await generation.join_batch();
    co_await generation.generate(tokens);
    ended[adapter] = loop.now().time_since_epoch();
    co_return Result<>();
  }

  void start(const std::string& adapter, std::size_t tokens) {
    tasks.spawn("request", request(adapter, tokens));
    loop.settle();
  }

  testing::SimLoop loop;
  MockEngine mock{loop, {.slots = {.host = 2, .batch = 1}, .load_time = 3s, .token_rate = 10}};
  std::map<std::string, Duration> ended;
  TaskGroup tasks{loop.executor()};
};

TEST_F(MockEngineTest, ARequestThatMeetsAFullBatchWaits) {
  start("a", 10);
  start("b", 10);
  start("a", 20);
  start("", 10);
  loop.await(tasks.wait_idle());
  EXPECT_EQ(ended, (std::map<std::string, Duration>{{"", 1s}, {"a", 2s}, {"b", 3s}}));
  EXPECT_EQ(mock.counts().full_batches, 1U);
}

TEST_F(MockEngineTest, CancelledRequestsFreeTheirSlots) {
  start("a", 10);
  start("b", 10);
  loop.await(tasks.stop());
  EXPECT_TRUE(mock.in_flight().empty());
  EXPECT_TRUE(loop.await(request("c", 10)));
}

TEST_F(MockEngineTest, CountsWhatAnAgentMustNotDo) {
  for (const char* name : {"a", "b", "c"}) ASSERT_TRUE(loop.await(mock.load(name, "/1")));
  EXPECT_EQ(loop.now().time_since_epoch(), 9s);
  EXPECT_EQ(mock.counts().loads_beyond_host_slots, 1U);

  const MockEngine::Generation running(mock, "a");
  ASSERT_TRUE(loop.await(mock.unload("b")));
  EXPECT_EQ(mock.counts().changes_in_flight, 0U);
  ASSERT_TRUE(loop.await(mock.load("a", "/2")));
  ASSERT_TRUE(loop.await(mock.unload("a")));
  EXPECT_EQ(mock.counts().changes_in_flight, 2U);
}

}  // namespace
}  // namespace dynamod::engine
