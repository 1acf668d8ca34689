// Pauses, and the overloads that resemble them.
#include "protocol/placement/queue/pause_watch.h"

#include <gtest/gtest.h>

namespace dynamod::placement {
namespace {

using namespace std::chrono_literals;

// Until kLastAnswer, the engine has answered 20 requests a second, each in a second.
class PauseWatchTest : public ::testing::Test {
 protected:
  static constexpr SteadyTime kLastAnswer = SteadyTime() + 1h;

  // Returns whether a pause explains a client that leaves this long after the last answer.
  bool leave(Duration after, std::size_t batch = 100, Duration queued = {}) {
    const SteadyTime now = kLastAnswer + after;
    watch_.note_departure({now - 5s + queued, now, batch, batch, queued}, before_);
    return watch_.explains(now - 5s, now);
  }

  PauseWatch::Answers before_{.latest_at = kLastAnswer, .mean_seconds = 1, .per_second = 20};
  PauseWatch watch_;
};

TEST_F(PauseWatchTest, ASuddenSilenceExplainsTheRequestsThatWaitedThroughIt) {
  EXPECT_TRUE(leave(4s));
  EXPECT_TRUE(leave(19s, 100, 5s));
  watch_.note_answer({kLastAnswer + 18s, kLastAnswer + 20s}, before_);
  before_.latest_at = kLastAnswer + 23s;
  EXPECT_TRUE(leave(23s));
  before_.latest_at = kLastAnswer + 26s;
  EXPECT_FALSE(leave(26s));
}

TEST_F(PauseWatchTest, MoreRequestsThanUsualAreNoPause) {
  EXPECT_FALSE(leave(4s, 200));
  EXPECT_TRUE(leave(4s));
  for (int count = 0; count < 300; ++count) leave(5s);
  EXPECT_TRUE(leave(5s)) << "these may be retries";
  for (int count = 0; count < 300; ++count) leave(5s);
  EXPECT_FALSE(leave(5s));
}

TEST_F(PauseWatchTest, AnswersThatHaveSlowedDownToTheTimeoutAreNoPause) {
  before_.mean_seconds = 4;
  EXPECT_FALSE(leave(4s));
  before_.mean_seconds = 2;
  watch_.note_answer({kLastAnswer - 4500ms, kLastAnswer}, before_);
  EXPECT_FALSE(leave(4s));
}

TEST_F(PauseWatchTest, AnEngineWhoseCountersMoveIsNotPaused) {
  watch_.note_progress(true, kLastAnswer + 3500ms);
  EXPECT_FALSE(leave(4s));
}

TEST_F(PauseWatchTest, APauseExplainsNothingAfterAMinute) {
  EXPECT_TRUE(leave(4s));
  EXPECT_TRUE(leave(60s));
  EXPECT_FALSE(leave(61s));
}

TEST_F(PauseWatchTest, AStreamWithOutputEndsThePresumedPauseOfAnIdleEngine) {
  before_ = {};
  EXPECT_TRUE(leave(5s));
  watch_.note_departure(
      {.began_at = kLastAnswer + 1s, .ended_at = kLastAnswer + 6s, .output_tokens = 1}, before_);
  EXPECT_FALSE(leave(6s));
}

TEST_F(PauseWatchTest, FirstAnswersThatGetSlowerShowAFloodAndLongerOnesDoNot) {
  for (const std::uint64_t tokens : {50U, 150U}) {
    watch_ = {};
    const SteadyTime start = kLastAnswer - 3s;
    watch_.note_answer({.began_at = start, .ended_at = start + 1s, .output_tokens = 50}, {});
    watch_.note_answer({.began_at = start, .ended_at = kLastAnswer, .output_tokens = tokens},
                       {.latest_at = start + 1s});
    before_ = {.latest_at = kLastAnswer, .mean_seconds = 2, .per_second = 1};
    EXPECT_EQ(leave(3s), tokens == 150);
  }
}

TEST_F(PauseWatchTest, OccasionalAnswersDoNotExtendAPresumedPause) {
  before_ = {.mean_seconds = 1};
  for (Duration after = 5s; after < 80s; after += 5s) {
    EXPECT_EQ(leave(after), after <= 60s) << after / 1s;
    if (after % 25s != 0s) continue;
    watch_.note_answer({kLastAnswer + after - 1s, kLastAnswer + after}, before_);
    before_.latest_at = kLastAnswer + after;
  }
}

TEST_F(PauseWatchTest, AnEarlierCancellationDoesNotUseUpThePresumption) {
  before_ = {};
  EXPECT_TRUE(leave(5s));
  EXPECT_TRUE(leave(5min));
}

TEST_F(PauseWatchTest, CountersDecideWhetherAnIdleEngineIsPaused) {
  before_ = {};
  EXPECT_TRUE(leave(1s));
  watch_.note_progress(true, kLastAnswer + 1s);
  EXPECT_FALSE(leave(4s));
  watch_.note_progress(false, kLastAnswer + 5s);
  EXPECT_FALSE(leave(5s, 100, 3s)) << "a queue has left it too little time";
  EXPECT_TRUE(leave(5s));
}

}  // namespace
}  // namespace dynamod::placement
