// The limit, the first error, and cancellation.
#include "base/task_scope.h"

#include <algorithm>

#include <gtest/gtest.h>

#include "base/count_guard.h"
#include "base/with_timeout.h"
#include "testing/sim_loop.h"

namespace dynamod::base {
namespace {

using namespace std::chrono_literals;

class ForEachIndexTest : public ::testing::Test {
 protected:
  Async<> step(std::size_t index) {
    const CountGuard<std::size_t> counted(running_);
    most_ = std::max(most_, running_);
    co_await loop_.sleep_for(index == failing_ ? 500ms : 1s);
    if (index == failing_) co_return fail(Error::Kind::kInvalid, "no");
    ++done_;
    co_return Result<>();
  }

  Async<> run(std::size_t count) {
    return for_each_index(count, 3, [this](std::size_t index) { return step(index); });
  }

  testing::SimLoop loop_{1};
  std::size_t failing_ = SIZE_MAX;
  std::size_t running_ = 0;
  std::size_t most_ = 0;
  std::size_t done_ = 0;
};

TEST_F(ForEachIndexTest, RunsAllWithinTheLimit) {
  EXPECT_TRUE(loop_.await(run(0)));
  EXPECT_TRUE(loop_.await(run(10)));
  EXPECT_EQ(done_, 10U);
  EXPECT_EQ(most_, 3U);
}

TEST_F(ForEachIndexTest, AnErrorEndsTheOthersBeforeItReturns) {
  failing_ = 4;
  EXPECT_EQ(loop_.await(run(10)).error().message, "no");
  EXPECT_EQ(done_, 3U);
  EXPECT_EQ(running_, 0U);
}

TEST_F(ForEachIndexTest, CancellingEndsAll) {
  EXPECT_EQ(loop_.await(with_timeout(loop_, 1500ms, "it", run(10))).error().kind,
            Error::Kind::kTimeout);
  EXPECT_EQ(done_, 3U);
  EXPECT_EQ(running_, 0U);
}

}  // namespace
}  // namespace dynamod::base
