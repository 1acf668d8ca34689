// Exclusion, and what cancellation leaves behind.
#include "base/async_mutex.h"

#include <string>

#include "base/task_group.h"
#include "testing/sim_loop.h"

namespace dynamod::base {
namespace {

class AsyncMutexTest : public ::testing::Test {
 protected:
  Async<> hold() {
    const AsyncMutex::Lock lock = co_await mutex.lock();
    trace += '(';
    co_await loop.sleep_for(std::chrono::seconds(1));
    trace += ')';
    co_return Result<>();
  }

  void start(TaskGroup& group, int count) {
    for (int i = 0; i < count; ++i) group.spawn("hold", hold());
    loop.settle();
  }

  testing::SimLoop loop;
  AsyncMutex mutex;
  std::string trace;
  TaskGroup tasks{loop.executor()};
};

TEST_F(AsyncMutexTest, HasOneHolderAtATime) {
  start(tasks, 3);
  EXPECT_FALSE(mutex.try_lock());
  EXPECT_TRUE(mutex.is_locked());
  loop.await(tasks.wait_idle());
  EXPECT_EQ(trace, "()()()");
  EXPECT_TRUE(mutex.try_lock());
}

TEST_F(AsyncMutexTest, ACancelledHolderOrWaiterBlocksNoOne) {
  TaskGroup cancelled(loop.executor());
  start(cancelled, 2);
  start(tasks, 2);
  loop.await(cancelled.stop());
  loop.await(tasks.wait_idle());
  EXPECT_EQ(trace, "(()()");
}

TEST_F(AsyncMutexTest, WaitsForTheCurrentHolderOnly) {
  loop.await(mutex.wait_for_holder());
  start(tasks, 3);
  loop.await(mutex.wait_for_holder());
  loop.settle();
  EXPECT_EQ(trace, "()(");
  loop.await(tasks.wait_idle());
}

}  // namespace
}  // namespace dynamod::base
