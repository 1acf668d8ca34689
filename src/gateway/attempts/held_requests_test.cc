// Which change ends which wait.
#include "gateway/attempts/held_requests.h"

#include <chrono>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/task_group.h"
#include "testing/sim_loop.h"

namespace dynamod::gateway {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;

Async<> hold(HeldRequests* held, Context context, std::string model, Duration limit,
             std::vector<std::string>* ended) {
  co_await held->wait(context, model, limit);
  ended->push_back(model);
  co_return Result<>();
}

TEST(HeldRequests, AWaitEndsWithItsModelsChangeOrAtItsLimit) {
  testing::SimLoop loop;
  Log log(loop, LogLevel::kError, [](std::string_view /*line*/) {});
  Metrics metrics;
  const Context context{loop.executor(), loop, loop.rng(), log, metrics};
  HeldRequests held;
  std::vector<std::string> ended;
  TaskGroup waits(loop.executor());
  waits.spawn("a", hold(&held, context, "a", 1h, &ended));
  waits.spawn("b", hold(&held, context, "b", 1h, &ended));
  waits.spawn("c", hold(&held, context, "c", 1s, &ended));
  loop.run_for(1ms);
  held.wake("b");
  loop.run_for(1ms);
  EXPECT_THAT(ended, ElementsAre("b"));
  loop.run_for(1s);
  EXPECT_THAT(ended, ElementsAre("b", "c"));
  held.wake_all();
  loop.run_for(1ms);
  EXPECT_THAT(ended, ElementsAre("b", "c", "a"));
  loop.await(waits.stop());
}

}  // namespace
}  // namespace dynamod::gateway
