// Tasks on another thread.
#include "base/system/loop_thread.h"

#include <gtest/gtest.h>

#include "testing/real_loop.h"

namespace dynamod::base {
namespace {

Async<> note_thread(Clock* clock, std::thread::id* id) {
  co_await clock->sleep_for(std::chrono::milliseconds(1));
  *id = std::this_thread::get_id();
  co_return fail(Error::Kind::kGone, "the result");
}

Async<> run_and_note(LoopThread* thread, std::thread::id* inside, std::thread::id* after) {
  Result<> result = co_await thread->run(note_thread(&thread->clock(), inside));
  *after = std::this_thread::get_id();
  co_return result;
}

TEST(LoopThread, RunsATaskThereAndReturnsHere) {
  testing::RealLoop loop;
  LoopThread thread;
  std::thread::id inside;
  std::thread::id after;
  EXPECT_EQ(loop.await(run_and_note(&thread, &inside, &after)).error().message, "the result");
  EXPECT_NE(inside, std::this_thread::get_id());
  EXPECT_EQ(after, std::this_thread::get_id());
}

}  // namespace
}  // namespace dynamod::base
