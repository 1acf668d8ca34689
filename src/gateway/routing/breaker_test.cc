// The breaker's transitions, and the arithmetic of the retry budget.
#include "gateway/routing/breaker.h"

#include <vector>

#include <gtest/gtest.h>

#include "gateway/routing/retry_budget.h"

namespace dynamod::gateway {
namespace {

using namespace std::chrono_literals;

constexpr SteadyTime kStart = SteadyTime() + 1h;

Breaker breaker_after(const std::vector<Breaker::Event>& events) {
  Breaker breaker;
  for (const Breaker::Event event : events) breaker.apply(event, kStart);
  return breaker;
}

TEST(Breaker, Transitions) {
  using enum Breaker::Event;
  using State = Breaker::State;

  struct Row {
    const char* rule;
    std::vector<Breaker::Event> events;
    State state;
    Duration until_trial = {};
  };

  const std::vector<Row> rows = {
      {"a closed one has no trials", {kTrialBegins, kTrialFails, kTrialIsVoid}, State::kClosed},
      {"opening twice is opening once", {kOpen, kOpen}, State::kOpen, 2s},
      {"an earlier request's success does not close it", {kOpen, kSuccess}, State::kOpen, 2s},
      {"one trial at a time", {kOpen, kTrialBegins}, State::kTrial, 10s},
      {"a passed trial closes it", {kOpen, kTrialBegins, kTrialPasses}, State::kClosed},
      {"a failed trial doubles the time",
       {kOpen, kTrialBegins, kTrialFails, kTrialFails},
       State::kOpen,
       4s},
      {"a void trial is repeated", {kOpen, kTrialBegins, kTrialIsVoid}, State::kOpen, 1s},
      {"flapping doubles the time, up to the limit",
       {kOpen, kTrialPasses, kOpen, kTrialPasses, kOpen, kTrialPasses, kOpen, kTrialPasses, kOpen},
       State::kOpen,
       30s}};
  for (const Row& row : rows) {
    const Breaker breaker = breaker_after(row.events);
    EXPECT_EQ(breaker.state(), row.state) << row.rule;
    EXPECT_FALSE(breaker.is_trial_due(kStart + row.until_trial - 1ms)) << row.rule;
    EXPECT_NE(breaker.is_trial_due(kStart + row.until_trial), breaker.is_closed()) << row.rule;
  }
}

TEST(Breaker, CountsOnlyTheFaultsSinceTheLastSuccess) {
  using enum Breaker::Event;
  EXPECT_EQ(breaker_after({kFailure, kFailure, kFault, kAcquittal}).faults(), 1);
  EXPECT_EQ(breaker_after({kFailure, kFault, kSuccess}).faults(), 0);
  EXPECT_EQ(breaker_after({kFailure, kSuccess, kFault}).faults(), 0);
  EXPECT_FALSE(breaker_after({kFailure}).is_stale(kStart + kFailureMemory));
  EXPECT_TRUE(breaker_after({kFailure, kFault}).is_stale(kStart + kFailureMemory));
}

TEST(RetryBudget, IsABurstPlusAShareOfRequestsPlusARate) {
  RetryBudget budget;
  const auto retries_after = [&budget](int requests, SteadyTime now) {
    for (int count = 0; count < requests; ++count) budget.note_request(1, now);
    int retries = 0;
    for (; budget.has_retry(1, now); ++retries) budget.spend(1, now);
    return retries;
  };
  EXPECT_EQ(retries_after(10'000, kStart), 100);
  EXPECT_EQ(retries_after(100, kStart), 20);
  EXPECT_EQ(retries_after(0, kStart + 3s), 30);
  EXPECT_EQ(retries_after(0, kStart + 1h), 100);
}

TEST(RetryBudget, ATenantKeepsTheShareOfItsOwnRequests) {
  RetryBudget budget;
  while (budget.has_retry(1, kStart)) budget.spend(1, kStart);
  int retries = 0;
  for (int request = 0; request < 100; ++request) {
    budget.note_request(2, kStart);
    while (budget.has_retry(1, kStart)) budget.spend(1, kStart);
    if (request % 5 != 0 || !budget.has_retry(2, kStart)) continue;
    budget.spend(2, kStart);
    ++retries;
  }
  EXPECT_EQ(retries, 20);
}

}  // namespace
}  // namespace dynamod::gateway
