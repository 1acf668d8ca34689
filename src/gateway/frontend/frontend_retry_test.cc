#include "gateway/frontend/frontend_retry.h"

#include <chrono>

#include <gtest/gtest.h>

namespace dynamod::gateway {
namespace {

constexpr SteadyTime kAnsweredAt = SteadyTime() + std::chrono::hours(1);
constexpr SteadyTime kLagEnded = kAnsweredAt - kFrontendLagLimit;
constexpr Duration kAttemptTime = std::chrono::seconds(7);
constexpr FrontendAnswer kUnknownAdapter{.status = 404, .is_for_adapter = true};

struct StepCase {
  const char* name;
  FrontendAttempt attempt;
  FrontendMemory before;
  FrontendStep step;
  FrontendMemory after;
  Duration excused = {};
};

TEST(NextStep, FollowsTheVerdict) {
  using enum FrontendStep;
  using enum Steering;
  const StepCase cases[] = {
      {"a success", {}, {.steering = kAlways}, kAccept, {.steering = kAlways}},
      {"a success during a stop", {{.meets_stop = true}, kAttemptTime}, {}, kAccept, {}},
      {"a frontend that is not ready",
       {{.status = 503, .says_not_ready = true}},
       {.steering = kAlways, .lag_start = kLagEnded},
       kHold,
       {.steering = kAlways, .was_held = true, .name_index = 1}},
      {"a failed worker",
       {{.status = 500}},
       {.steering = kAlways},
       kBreak,
       {.distrusts_holders = true, .breaks = 1}},
      {"a stopped worker",
       {{.status = 500, .meets_stop = true}, kAttemptTime},
       {},
       kRetry,
       {.distrusts_holders = true},
       kAttemptTime},
      {"a pin into another generation",
       {{.status = 400, .pins = Pins::kAll, .may_refuse_pin = true, .may_redraw = true}},
       {.steering = kAlways},
       kRedraw,
       {.steering = kAlways, .redraws = 1}},
      {"a worker that may lack the adapter",
       {{.status = 400, .is_for_adapter = true}},
       {},
       kRetry,
       {.steering = kAlways, .distrusts_holders = true, .was_doubtful = true}},
      {"refused pins",
       {{.status = 400, .pins = Pins::kAll}},
       {},
       kRetry,
       {.steering = kNever, .distrusts_holders = true, .was_doubtful = true}},
      {"the base model's answer",
       {.took = kAttemptTime, .came_from_holders = false},
       {.discards = 2},
       kDiscard,
       {.steering = kAlways, .discards = 3},
       kAttemptTime},
      {"too many of those",
       {.took = kAttemptTime, .came_from_holders = false},
       {.discards = 3},
       kDiscard,
       {.steering = kAlways, .discards = 4}},
  };

  for (const StepCase& one : cases) {
    FrontendMemory memory = one.before;
    const NextStep next = next_step(memory, one.attempt, kAnsweredAt);
    EXPECT_EQ(next.step, one.step) << one.name;
    EXPECT_EQ(next.excused, one.excused) << one.name;
    EXPECT_EQ(memory, one.after) << one.name;
  }
}

TEST(NextStep, WaitsForALaggingFrontendWithinALimit) {
  using enum FrontendStep;
  constexpr FrontendAnswer kVersioned{
      .status = 404, .is_for_adapter = true, .has_versioned_name = true};
  const auto refused_pin = [](int status) {
    return FrontendAnswer{.status = status,
                          .is_for_adapter = true,
                          .has_changed = true,
                          .pins = Pins::kPrefill,
                          .may_refuse_pin = true};
  };

  const struct {
    const char* name;
    FrontendAttempt attempt;
    Duration waited;
    FrontendStep step;
  } cases[] = {
      {"within the limit", {kUnknownAdapter}, kFrontendLagLimit / 2, kRetry},
      {"at the limit", {kUnknownAdapter}, kFrontendLagLimit, kListNames},
      {"a versioned name", {kVersioned}, kFrontendLagLimit, kRetry},
      {"at its limit", {kVersioned}, kVersionedLagLimit, kListNames},
      {"on another API", {.answer = kVersioned, .has_api = false}, kFrontendLagLimit, kListNames},
      {"the base model on another API", {.answer = {404}, .has_api = false}, {}, kListNames},
      {"an adapter that loads",
       {.answer = kUnknownAdapter, .adapter = AdapterState::kLoading},
       kVersionedLagLimit,
       kRetry},
      {"one that has failed",
       {.answer = kUnknownAdapter, .adapter = AdapterState::kFailed},
       {},
       kFailAdapter},
      {"a lasting 400", {refused_pin(400)}, kFrontendLagLimit, kAccept},
      {"a lasting 500", {refused_pin(500)}, kFrontendLagLimit, kBreak},
  };

  for (const auto& one : cases) {
    FrontendMemory memory;
    memory.note_load(kAnsweredAt - one.waited);
    EXPECT_EQ(next_step(memory, one.attempt, kAnsweredAt).step, one.step) << one.name;
  }
}

TEST(NextStep, CountsTheLagFromTheFirstMiss) {
  FrontendMemory memory;
  EXPECT_EQ(next_step(memory, {kUnknownAdapter}, kLagEnded).step, FrontendStep::kRetry);
  EXPECT_EQ(next_step(memory, {kUnknownAdapter}, kAnsweredAt).step, FrontendStep::kListNames);
}

TEST(StepAfterList, GivesAFrontendThatHasJustStartedOneMoreAttempt) {
  using enum FrontendStep;
  const StepCase cases[] = {
      {"an adapter", {kUnknownAdapter}, {}, kFailName, {.name_index = 1}},
      {"an adapter that was held",
       {kUnknownAdapter},
       {.was_held = true, .lag_start = kLagEnded},
       kRetry,
       {.distrusts_holders = true, .was_held = true, .has_seen_base = true, .name_index = 1}},
      {"a canary",
       {.answer = kUnknownAdapter, .is_canary = true},
       {},
       kRetry,
       {.distrusts_holders = true, .name_index = 1}},
      {"another API",
       {.answer = kUnknownAdapter, .has_api = false},
       {},
       kAccept,
       {.name_index = 1}},
      {"the base model",
       {{404}},
       {},
       kRetry,
       {.distrusts_holders = true, .has_seen_base = true, .name_index = 1}},
      {"the base model again",
       {{404}},
       {.has_seen_base = true},
       kAccept,
       {.has_seen_base = true, .name_index = 1}},
  };

  for (const StepCase& one : cases) {
    FrontendMemory memory = one.before;
    EXPECT_EQ(step_after_list(memory, one.attempt, 1).step, one.step) << one.name;
    EXPECT_EQ(memory, one.after) << one.name;
  }
}

TEST(StepAfterList, HoldsTheRequestWhileTheBaseModelIsNotListed) {
  FrontendMemory memory{.lag_start = kLagEnded};
  EXPECT_EQ(step_after_list(memory, {kUnknownAdapter}, std::nullopt).step, FrontendStep::kHold);
  EXPECT_EQ(memory, FrontendMemory{.was_held = true});
}

TEST(FrontendMemory, AllowsMoreRedrawsForMoreGenerationsAndForSlowRefusals) {
  const FrontendMemory memory{.redraws = 40};
  EXPECT_FALSE(memory.has_redraws(400, 2));
  EXPECT_TRUE(memory.has_redraws(400, 3));
  EXPECT_TRUE(memory.has_redraws(500, 2));
  EXPECT_FALSE(FrontendMemory{.redraws = 256}.has_redraws(500, 2));
}

}  // namespace
}  // namespace dynamod::gateway
