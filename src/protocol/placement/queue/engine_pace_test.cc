// When a departure is due to the batch, and what the cap makes of that.
#include "protocol/placement/queue/engine_pace.h"

#include <gtest/gtest.h>

#include "protocol/placement/queue/batch_cap.h"

namespace dynamod::placement {
namespace {

using namespace std::chrono_literals;
using enum BatchVerdict;

class EnginePaceTest : public ::testing::Test {
 protected:
  // The engine has counters, so a silence is not presumed to be a pause.
  EnginePaceTest() { pace_.note_progress(true, SteadyTime()); }

  placement::Run run(Duration time, std::size_t batch) {
    now_ += 10ms;
    return {now_ - time, now_, batch, batch};
  }

  // Of 100 tokens each.
  void answer(int count, Duration time, std::size_t batch) {
    for (; count > 0; --count) {
      const placement::Run ended = run(time, batch);
      pace_.note_answer(ended, {.output = 100});
      cap_.note_answer(ended, pace_, batch);
    }
  }

  BatchVerdict leave(Duration time, std::size_t batch) {
    const placement::Run ended = run(time, batch);
    const BatchVerdict verdict = pace_.note_departure(ended, {});
    cap_.note_departure(ended, verdict, batch);
    return verdict;
  }

  BatchVerdict time_out(Duration time, std::size_t batch) {
    for (int count = 0; count < 30; ++count) leave(time, batch);
    return leave(time, batch);
  }

  [[nodiscard]] std::size_t cap() const {
    std::size_t size = 0;
    while (size < kNoCap && !cap_.is_reached_by(size)) ++size;
    return size;
  }

  static constexpr std::size_t kNoCap = 10'000;
  SteadyTime now_ = SteadyTime() + 1h;
  EnginePace pace_;
  BatchCap cap_;
};

TEST_F(EnginePaceTest, AnEngineThatIsSlowAtAnyBatchIsNotSlowed) {
  answer(20, 6s, 8);
  answer(100, 6s, 200);
  EXPECT_EQ(leave(8s, 200), kUnrelated);
  EXPECT_EQ(cap(), kNoCap);
}

TEST_F(EnginePaceTest, InASlowedEngineOnlyAClientThatOutwaitsTheUsualAnswerCounts) {
  answer(20, 1s, 8);
  answer(100, 6s, 200);
  EXPECT_EQ(leave(2s, 200), kUnrelated);
  EXPECT_EQ(leave(7s, 32), kUnrelated);
  EXPECT_EQ(leave(8s, 200), kTooSlow);
  EXPECT_EQ(cap(), 203);
}

TEST_F(EnginePaceTest, WithoutASmallBatchToCompareWithNoAnswerMayHaveTakenLonger) {
  answer(1, 2s, 200);
  answer(1, 5s, 200);
  for (int count = 0; count < 63; ++count)
    EXPECT_EQ(leave(6s + (count % 3 * 1s), 200), kUnrelated) << "the first answers are short";
  answer(100, 4s, 200);
  answer(1, 9s, 200);
  EXPECT_EQ(leave(6s, 200), kUnrelated);
  EXPECT_EQ(leave(10s, 200), kTooSlow);
}

TEST_F(EnginePaceTest, IfMostTimeOutTheyCountOnlyIfASmallBatchWouldAnswerThem) {
  answer(20, 3s, 8);
  answer(100, 40s, 900);
  EXPECT_EQ(time_out(2s, 900), kUnrelated);
  EXPECT_EQ(time_out(20s, 900), kTooSlow);
}

TEST_F(EnginePaceTest, WithoutAnswersASmallBatchIsTriedOnce) {
  EXPECT_EQ(time_out(5s, 500), kNoAnswers);
  EXPECT_EQ(cap(), 1);
  EXPECT_EQ(leave(5s, 32), kSmallIsNoUse);
  EXPECT_EQ(time_out(5s, 500), kSmallIsNoUse);
  EXPECT_EQ(cap(), kNoCap);
  now_ += 80s;
  EXPECT_EQ(leave(5s, 500), kNoAnswers);
}

TEST_F(EnginePaceTest, EditorsBesideLongAnswersAreNoReasonForATrial) {
  for (int count = 0; count < 2000; ++count)
    ASSERT_EQ(leave(500ms + (count % 7 * 700ms), 200), kUnrelated) << count;
}

TEST_F(EnginePaceTest, NorAreClientsThatWaitLessThanAnUnslowedAnswerTakes) {
  answer(20, 8s, 8);
  now_ += 10s;
  EXPECT_EQ(time_out(5s, 200), kSmallIsNoUse);
}

TEST_F(EnginePaceTest, AStallSaysNothingAboutTheBatch) {
  answer(20, 1s, 8);
  pace_.note_progress(true, now_);
  pace_.note_progress(false, now_ += 10s);
  EXPECT_EQ(time_out(5s, 200), kUnrelated);
  answer(100, 11s, 200);
  EXPECT_FALSE(pace_.is_slowed());
}

TEST_F(EnginePaceTest, AShortGapInTheCountersHidesNoOverload) {
  pace_.note_progress(true, now_);
  pace_.note_progress(false, now_ += 2s);
  EXPECT_EQ(time_out(20s, 900), kNoAnswers);
}

TEST_F(EnginePaceTest, StreamsThatShowAGoodPaceNeedNoTrial) {
  for (int count = 0; count < 1000; ++count)
    ASSERT_EQ(pace_.note_departure(run(2s, 200), {.output = 100}), kUnrelated);
}

TEST_F(EnginePaceTest, OnlyAnEngineOfUnknownSizeIsHeldBelowASmallBatch) {
  for (const EngineSize size : {EngineSize::kKnown, EngineSize::kUnknown}) {
    pace_ = {};
    pace_.set_engine_size(size);
    answer(20, 1s, 2);
    answer(20, 3s, 20);
    leave(4s, 20);
    EXPECT_EQ(pace_.uncapped_batch(), size == EngineSize::kKnown ? 32 : 4);
  }
}

TEST_F(EnginePaceTest, TheCapGrowsQuicklyWhileAnswersAreEarlyAndSlowlyNearTheTimeout) {
  time_out(20s, 900);
  now_ += 20s;
  answer(100, 2s, 32);
  const std::size_t early = cap();
  EXPECT_GT(early, 100);
  answer(100, 16s, 300);
  const std::size_t late = cap();
  answer(320, 16s, 300);
  EXPECT_EQ(cap(), late + 10);
}

TEST_F(EnginePaceTest, TheCapEndsWhenAnswersOutlastTheClientsThatLeft) {
  time_out(5s, 200);
  answer(1, 8s, 32);
  EXPECT_EQ(cap(), kNoCap);
}

}  // namespace
}  // namespace dynamod::placement
