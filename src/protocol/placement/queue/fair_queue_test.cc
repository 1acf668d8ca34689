// Who goes next: by service, by batch slots, and after waiting for too long.
#include "protocol/placement/queue/fair_queue.h"

#include <deque>

#include <gmock/gmock.h>

namespace dynamod::placement {
namespace {

using namespace std::chrono_literals;

class FairQueueTest : public ::testing::Test {
 protected:
  void add(const std::string& tenant, int count = 1, const std::string& adapter = "",
           std::uint32_t weight = 1) {
    for (; count > 0; --count) (void)queue_.add({tenant, weight, adapter, 100}, now_);
  }

  // The tenants of the requests that start.
  std::string start(std::size_t window = SIZE_MAX) {
    std::string tenants;
    while (const auto next = queue_.start_next(window, now_)) {
      tenants += (*next)->tenant->first;
      running_.push_back(*next);
    }
    return tenants;
  }

  void finish_oldest() {
    queue_.remove(running_.front(), {}, now_);
    running_.pop_front();
  }

  // Of the next `count` requests, which run one at a time.
  std::string serve(int count, Duration each = {}) {
    std::string tenants;
    for (; count > 0; --count) {
      tenants += start(1);
      now_ += each;
      finish_oldest();
    }
    return tenants;
  }

  bool review_after(Duration time) { return queue_.review(now_ += time) > 0; }

  FairQueue queue_{2};
  std::deque<FairQueue::Handle> running_;
  SteadyTime now_ = {};
};

TEST_F(FairQueueTest, ANewTenantGoesFirstButHasBankedNothing) {
  add("a", 20);
  EXPECT_EQ(serve(10), "aaaaaaaaaa");
  add("b", 4);
  EXPECT_EQ(serve(6), "bababa");
}

TEST_F(FairQueueTest, SharesFollowWeightsAndOutput) {
  add("a", 20, "", 3);
  add("b", 20);
  EXPECT_EQ(std::ranges::count(serve(16), 'a'), 12);
  while (start(1) != "b") finish_oldest();
  queue_.charge(running_.front(), 10'000);
  finish_oldest();
  EXPECT_EQ(serve(4), "aaaa");
}

TEST_F(FairQueueTest, OutputWithoutCompetitionLeavesNoDebt) {
  add("a");
  EXPECT_EQ(start(), "a");
  queue_.charge(running_.front(), 1e6);
  add("a", 3);
  add("b", 3);
  finish_oldest();
  EXPECT_EQ(serve(4), "baba");
}

TEST_F(FairQueueTest, WithinOneTenantADrainWaitsLongerTheMoreSlotsThereAre) {
  for (const char* adapter : {"x", "y", "z"}) add("a", 1, adapter);
  EXPECT_EQ(start(), "aa");
  EXPECT_FALSE(review_after((2 * kBatchSlotPatience) - 1ms));
  EXPECT_TRUE(review_after(1ms));
}

TEST_F(FairQueueTest, ALoadIsChargedOnce) {
  for (int count = 0; count < 3; ++count) (void)queue_.add({"a", 1, "x", 100, true}, now_);
  add("b", 30);
  EXPECT_EQ(serve(26), "a" + std::string(21, 'b') + "abab");
}

TEST_F(FairQueueTest, AnEndlessSeriesOfNewTenantsStarvesNoOldOne) {
  add("a", 2);
  EXPECT_EQ(start(1), "a");
  queue_.charge(running_.front(), 1e9);
  finish_oldest();
  int turn = 0;
  for (std::string served; served != "a" && turn < 100; ++turn) {
    add("n" + std::to_string(turn));
    served = serve(1, 1s);
  }
  EXPECT_THAT(turn, ::testing::AllOf(::testing::Gt(10), ::testing::Le(14)));
}

TEST_F(FairQueueTest, AnAdapterWithoutASlotWaitsAndOthersPass) {
  add("a", 1, "x");
  add("b", 1, "y");
  add("c", 1, "z");
  add("d", 1, "x");
  add("e");
  EXPECT_EQ(start(), "abde");
  finish_oldest();
  EXPECT_EQ(start(), "");
  finish_oldest();
  EXPECT_EQ(start(), "c");
}

TEST_F(FairQueueTest, DrainsTheSlotOfTheBestServedTenantAndHandsItOn) {
  add("a", 1, "x");
  EXPECT_EQ(start(), "a");
  add("b", 1, "y");
  add("c", 1, "z");
  queue_.charge(running_.front(), 1000);
  EXPECT_EQ(start(), "b");
  EXPECT_FALSE(review_after(kBatchSlotPatience - 1ms));
  EXPECT_TRUE(review_after(1ms));
  EXPECT_FALSE(review_after(1ms));
  add("d", 1, "x");
  add("b", 1, "y");
  EXPECT_EQ(start(), "b");
  finish_oldest();
  EXPECT_EQ(start(0), "c");
  EXPECT_EQ(start(), "");
}

TEST_F(FairQueueTest, ABetterServedTenantGetsASlotDrainedOnlyWhenItIsOverdue) {
  add("a");
  add("b", 1, "x");
  add("c", 1, "y");
  EXPECT_EQ(start(), "abc");
  add("a", 1, "z");
  queue_.charge(running_.front(), 1000);
  EXPECT_FALSE(review_after(kStarvationLimit - 1ms));
  EXPECT_TRUE(review_after(1ms));
}

TEST_F(FairQueueTest, ADrainEndsWhenItIsNotNeeded) {
  add("a", 2, "x");
  add("b", 1, "y");
  EXPECT_EQ(start(), "aba");
  const FairQueue::Handle starved = queue_.add({"c", 1, "z"}, now_);
  EXPECT_TRUE(review_after(kBatchSlotPatience));
  add("a", 1, "x");
  EXPECT_EQ(start(), "");
  queue_.remove(starved, {}, now_);
  EXPECT_FALSE(review_after(1ms));
  EXPECT_EQ(start(), "a");
}

// There is one batch slot, for which the adapter "z" waits. A token takes 100 ms.
class SlotDrainTest : public FairQueueTest {
 protected:
  SlotDrainTest() { queue_.set_batch_slots(1); }

  void ask(const std::string& adapter, std::uint32_t tokens_max) {
    (void)queue_.add({.tenant = adapter, .adapter = adapter, .output_tokens_max = tokens_max},
                     now_);
  }

  void answer_newest(Duration after) {
    (void)review_after(after);
    queue_.remove(running_.back(), {Ending::Kind::kAnswered}, now_);
    running_.pop_back();
  }

  // Starts a long answer beside one chat of half a second, and lets the drain begin.
  void drain_behind(std::uint32_t long_max, std::uint32_t chat_max) {
    ask("x", long_max);
    ask("x", chat_max);
    ASSERT_EQ(start(), "xx");
    answer_newest(500ms);
    ask("z", 0);
    ASSERT_TRUE(review_after(kStarvationLimit));
  }
};

TEST_F(SlotDrainTest, ChatsPassALongAnswerWhateverLimitsTheirClientsState) {
  for (const auto& [long_max, chat_max] :
       {std::pair(1000U, 5U), {0U, 5U}, {4096U, 4096U}, {0U, 0U}}) {
    SCOPED_TRACE(long_max);
    queue_ = FairQueue(1);
    running_.clear();
    drain_behind(long_max, chat_max);
    for (int count = 0; count < 100; ++count) {
      ask("x", chat_max);
      ASSERT_EQ(start(), "x") << count;
      answer_newest(500ms);
    }
    finish_oldest();
    ask("x", chat_max);
    EXPECT_EQ(start(), "z");
  }
}

TEST_F(SlotDrainTest, ARequestThatWouldKeepTheSlotForLongerIsHeldBack) {
  drain_behind(1000, 5);
  ask("x", 1000);
  EXPECT_EQ(start(), "");
  ask("x", 5);
  EXPECT_EQ(start(), "x");
}

TEST_F(SlotDrainTest, NothingPassesOnceOnlyShortAnswersAreLeft) {
  drain_behind(1000, 5);
  ask("x", 5);
  EXPECT_EQ(start(), "x");
  finish_oldest();
  ask("x", 5);
  EXPECT_EQ(start(), "");
  finish_oldest();
  EXPECT_EQ(start(), "z");
}

TEST_F(SlotDrainTest, OnlyALowerLimitPassesALongAnswerThatHasItselfPassed) {
  drain_behind(0, 5);
  ask("x", 0);
  ASSERT_EQ(start(), "x");
  finish_oldest();
  (void)review_after(60s);
  ask("x", 0);
  EXPECT_EQ(start(), "");
  ask("x", 5);
  EXPECT_EQ(start(), "x");
}

TEST_F(SlotDrainTest, ADrainMovesToASlotThatWillBeFreeMuchSooner) {
  queue_.set_batch_slots(2);
  ask("x", 10'000);
  ask("y", 20'000);
  ask("z", 0);
  ASSERT_EQ(start(), "xy");
  ASSERT_TRUE(review_after(kStarvationLimit));
  EXPECT_FALSE(review_after(kStarvationLimit));
  ask("y", 100);
  ASSERT_EQ(start(), "y");
  queue_.remove(running_[1], {}, now_);
  EXPECT_TRUE(review_after(1ms));
  ask("x", 10'000);
  ask("y", 100);
  EXPECT_EQ(start(), "x");
}

TEST_F(FairQueueTest, TheNewestRequestOfTheLargestTenantIsRefused) {
  add("a", 3);
  add("b", 2);
  EXPECT_EQ(queue_.newest_of_largest()->id, 3);
  add("b");
  EXPECT_EQ(queue_.newest_of_largest()->id, 6);
}

}  // namespace
}  // namespace dynamod::placement
