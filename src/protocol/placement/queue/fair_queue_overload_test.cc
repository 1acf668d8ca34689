// The order within a tenant whose clients give up, and who is refused.
#include <deque>

#include <gtest/gtest.h>

#include "protocol/placement/queue/fair_queue.h"

namespace dynamod::placement {
namespace {

using namespace std::chrono_literals;
using enum Ending::Kind;

// The window is one request, and an answer takes a second.
class OverloadedQueueTest : public ::testing::Test {
 protected:
  static constexpr Duration kTimeout = 4s;

  FairQueue::Handle add(const std::string& tenant = "a", const std::string& adapter = "") {
    return queue_.add({.tenant = tenant, .adapter = adapter}, now_);
  }

  // Ten requests arrive each second, and end as `late` after the timeout.
  void flood(Duration time, Ending::Kind late = kClientLeft) {
    for (const SteadyTime end = now_ + time; now_ < end;) {
      now_ += 100ms;
      if (!running_.empty() && now_ - running_.front()->started_at >= 1s && !is_paused_)
        finish(kAnswered);
      if (!running_.empty() && now_ - running_.front()->added_at >= kTimeout) finish(late);
      while (!waiting_.empty() && now_ - waiting_.front()->added_at >= kTimeout) {
        queue_.remove(waiting_.front(), {late}, now_);
        waiting_.pop_front();
      }
      waiting_.push_back(add());
      start(1);
    }
  }

  void start(std::size_t window) {
    while (const auto next = queue_.start_next(window, now_)) {
      running_.push_back(*next);
      std::erase(waiting_, *next);
    }
  }

  void finish(Ending::Kind kind) {
    queue_.remove(running_.front(), {kind}, now_);
    running_.pop_front();
  }

  // Of the request that starts when the running one has ended.
  Duration next_age() {
    finish(kOther);
    start(1);
    return now_ - running_.front()->added_at;
  }

  bool is_refused(const std::string& tenant = "a") {
    return queue_.overload_of({tenant}, now_).has_value();
  }

  FairQueue queue_{0};
  std::deque<FairQueue::Handle> waiting_;
  std::deque<FairQueue::Handle> running_;
  SteadyTime now_ = SteadyTime() + 1h;
  bool is_paused_ = false;
};

TEST_F(OverloadedQueueTest, TheNewestRequestGoesFirst) {
  flood(2 * kTimeout);
  EXPECT_EQ(next_age(), 0s);
  EXPECT_GT(queue_.take_reordered(), 0);
  EXPECT_EQ(queue_.take_reordered(), 0);
}

TEST_F(OverloadedQueueTest, MovesAndErrorsChangeNothing) {
  flood(10 * kTimeout, kOther);
  EXPECT_FALSE(is_refused());
  EXPECT_GT(next_age(), 3s);
  EXPECT_EQ(queue_.take_reordered(), 0);
}

TEST_F(OverloadedQueueTest, ARequestThatOutlastsTheOthersGoesNextAndEndsTheRefusals) {
  flood(5 * kTimeout);
  EXPECT_EQ(queue_.overload_of({"a"}, now_), kTimeout);
  (void)add();
  flood(kTimeout + 200ms);
  EXPECT_EQ(next_age(), 0s);
  flood(200ms);
  EXPECT_EQ(next_age(), kTimeout + 400ms);
  flood(5 * kTimeout);
  EXPECT_FALSE(is_refused());
}

TEST_F(OverloadedQueueTest, OtherTenantsKeepTheirOrderAndAreNotRefused) {
  flood(5 * kTimeout);
  const FairQueue::Handle first = add("b");
  for (int count = 0; count < 50; ++count) (void)add("b");
  EXPECT_TRUE(is_refused("a"));
  EXPECT_FALSE(is_refused("b"));
  EXPECT_FALSE(is_refused("c"));
  EXPECT_FALSE(queue_.overload_of({.tenant = "a", .has_waited = true}, now_));
  while (running_.front()->tenant->first != "b") (void)next_age();
  EXPECT_EQ(running_.front(), first);
}

TEST_F(OverloadedQueueTest, NothingIsRefusedOnceTheEngineHasRoom) {
  flood(5 * kTimeout);
  start(100);
  EXPECT_FALSE(is_refused());
}

TEST_F(OverloadedQueueTest, NothingIsRefusedDuringAPauseOrJustAfterIt) {
  is_paused_ = true;
  flood(10 * kTimeout);
  EXPECT_FALSE(is_refused());
  is_paused_ = false;
  flood(kTimeout * 3 / 4);
  EXPECT_FALSE(is_refused());
  // This engine has no counters, and the flood lets no answer through, so the pause lasts a minute.
  flood(8 * kTimeout);
  EXPECT_TRUE(is_refused());
}

TEST_F(OverloadedQueueTest, TheOrderReturnsWhenTheDeparturesAreForgotten) {
  flood(5 * kTimeout);
  flood(3 * kTimeout, kOther);
  EXPECT_FALSE(is_refused());
  EXPECT_GT(next_age(), 3s);
}

TEST_F(OverloadedQueueTest, AReleasedRequestLeavesTheWindowAndItsSlotButCountsForTheCap) {
  queue_.note_progress(true, now_);  // Without counters, the silence would count as a pause.
  queue_.set_batch_slots(1);
  for (int count = 0; count < 100; ++count) {
    (void)add("a", "x");
    now_ += 50ms;
    start(SIZE_MAX);
    queue_.release(running_.back(), now_);
  }
  EXPECT_EQ(queue_.running(), 0);
  // No answer comes, and the oldest half times out.
  for (int count = 0; count < 50; ++count) {
    finish(kClientLeft);
    now_ += 50ms;
  }
  (void)add("a", "x");
  (void)add("b", "y");
  start(SIZE_MAX);
  EXPECT_EQ(running_.back()->tenant->first, "b");
  EXPECT_EQ(queue_.waiting(), 1);
  EXPECT_EQ(queue_.shedding(now_).capped_tenants, 1);
}

TEST_F(OverloadedQueueTest, AnAdapterTakesASlotOnEachHolder) {
  queue_.set_batch_slots(4);
  for (const char* adapter : {"x", "y", "z"})
    (void)queue_.add({.tenant = "a", .adapter = adapter, .slots = 2}, now_);
  start(SIZE_MAX);
  EXPECT_EQ(queue_.waiting(), 1);
  finish(kAnswered);
  start(SIZE_MAX);
  EXPECT_EQ(queue_.waiting(), 0);
}

}  // namespace
}  // namespace dynamod::placement
