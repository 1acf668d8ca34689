#include "controllers/graph/idle/idle_step.h"

#include <chrono>
#include <functional>
#include <vector>

#include <gtest/gtest.h>

namespace dynamod::controllers::graph {
namespace {

using kinds::IdleReason;
using kinds::IdleState;
using std::chrono::minutes;
using std::chrono::seconds;

// Nothing has happened for 15 minutes, which is the idle time.
IdleScene quiet_scene(IdleState state) {
  const SteadyTime now = SteadyTime() + std::chrono::hours(1);
  return {.state = state,
          .idle_after = minutes(15),
          .demand = {.quiet_from = now - minutes(15), .quiet_until = now},
          .woken_at = now - minutes(20),
          .now = now};
}

struct Row {
  const char* name;
  std::function<void(IdleScene&)> change;
  IdleState state;
  IdleReason reason;
};

void expect_rows(IdleState from, const std::vector<Row>& rows) {
  for (const Row& row : rows) {
    IdleScene scene = quiet_scene(from);
    row.change(scene);
    const IdleStep step = next_idle_step(scene);
    EXPECT_EQ(to_string(step.state), to_string(row.state)) << row.name;
    EXPECT_EQ(to_string(step.reason), to_string(row.reason)) << row.name;
  }
}

void nothing(IdleScene& /*scene*/) {}

void request(IdleScene& scene) {
  scene.demand.has_had_request = true;
  scene.demand.quiet_from = scene.now - seconds(1);
}

auto pods(PodProgress progress) {
  return [progress](IdleScene& scene) { scene.pods = progress; };
}

TEST(NextIdleStep, RunningWorkersStopOnlyIfNothingIsInDoubt) {
  using enum IdleReason;
  constexpr IdleState kStay = IdleState::kAwake;
  expect_rows(
      IdleState::kAwake,
      {{"quiet", nothing, IdleState::kIdle, kIdle},
       {"a request", request, kStay, kInUse},
       {"a gateway has not answered since", [](auto& s) { s.demand.quiet_until -= seconds(1); },
        kStay, kInUse},
       {"the answers are old", [](auto& s) { s.now += seconds(10); }, kStay, kInUse},
       {"unreachable", [](auto& s) { s.demand.doubt = "x"; }, kStay, kGatewayUnreachable},
       {"no gateway", [](auto& s) { s.has_gateway = false; }, kStay, kNoGateway},
       {"a bad duration", [](auto& s) { s.idle_after = kinds::parse_idle_after("15"); }, kStay,
        kInvalidDuration},
       {"an edit", [](auto& s) { s.is_edited = true; }, kStay, kUpdating},
       {"an edit that stops all", [](auto& s) { s.is_edited = s.edit_stops_all = true; },
        IdleState::kStarting, kWaking},
       {"an update", [](auto& s) { s.is_updating = true; }, kStay, kUpdating},
       {"unknown models", [](auto& s) { s.models.reset(); }, kStay, kUpdating},
       {"an edited model", [](auto& s) { s.models->edited = "a"; }, kStay, kUpdating},
       {"a loading model", [](auto& s) { s.models->loading = "a"; }, kStay, kUpdating},
       {"only in the cache", [](auto& s) { s.models->only_in_cache = "a"; }, kStay, kOnlyInCache},
       {"in a persistent cache",
        [](auto& s) {
          s.models->only_in_cache = "a";
          s.cache_outlives_pods = true;
        },
        IdleState::kIdle, kIdle},
       {"a pod starts", pods(PodProgress::kStarting), kStay, kWorkersNotReady},
       {"a pod fails", pods(PodProgress::kSomeFail), kStay, kWorkersNotReady},
       {"never scheduled", pods(PodProgress::kAwaitRoom), kStay, kWorkersNotReady},
       {"the user's zero", [](auto& s) { s.wants_replicas = false; }, kStay, kScaledToZero}});
}

TEST(NextIdleStep, StoppedWorkersWakeOnlyForACause) {
  using enum IdleState;
  constexpr IdleReason kWakes = IdleReason::kWaking;
  expect_rows(
      kIdle,
      {{"quiet", nothing, kIdle, IdleReason::kIdle},
       {"a restart of the operator or a gateway",
        [](auto& s) { s.demand = {.quiet_from = s.now, .quiet_until = s.now}; }, kIdle,
        IdleReason::kIdle},
       {"a gateway is down", [](auto& s) { s.demand.doubt = "x"; }, kIdle, IdleReason::kIdle},
       {"unknown models", [](auto& s) { s.models.reset(); }, kIdle, IdleReason::kIdle},
       {"a request", request, kWaking, kWakes},
       {"a gateway may hold one", [](auto& s) { s.demand.may_hold_unseen = true; }, kWaking,
        kWakes},
       {"an edited model", [](auto& s) { s.models->edited = "a"; }, kWaking, kWakes},
       {"edited workers", [](auto& s) { s.is_edited = true; }, kStarting, kWakes},
       {"idling is off", [](auto& s) { s.idle_after = Duration::zero(); }, kWaking, kWakes},
       {"no gateway", [](auto& s) { s.has_gateway = false; }, kWaking, kWakes},
       {"a request for the user's zero",
        [](auto& s) {
          request(s);
          s.wants_replicas = false;
        },
        kAwake, IdleReason::kScaledToZero}});
}

TEST(NextIdleStep, WakingLastsUntilThePodsServeTheirAdapters) {
  using enum IdleState;
  constexpr IdleReason kWakes = IdleReason::kWaking;
  expect_rows(
      kWaking,
      {{"ready", nothing, kAwake, IdleReason::kInUse},
       {"enough are ready", pods(PodProgress::kSomeFail), kAwake, IdleReason::kWorkersNotReady},
       {"the stopped pods still look ready", [](auto& s) { s.woken_at = s.now; }, kWaking, kWakes},
       {"starting", pods(PodProgress::kStarting), kWaking, kWakes},
       {"loading", [](auto& s) { s.models->loading = "a"; }, kWaking, kWakes},
       {"a request waits for a GPU",
        [](auto& s) {
          request(s);
          s.pods = PodProgress::kAwaitRoom;
        },
        kWaking, kWakes},
       {"no request waits for it",
        [](auto& s) {
          s.pods = PodProgress::kAwaitRoom;
          s.models->loading = "a";
        },
        kIdle, IdleReason::kIdle},
       {"only the models wait for it",
        [](auto& s) {
          s.models->loading = "a";
          s.pods = PodProgress::kAwaitRoom;
        },
        kIdle, IdleReason::kIdle},
       {"edited", [](auto& s) { s.is_edited = true; }, kStarting, kWakes},
       {"failing", pods(PodProgress::kHopeless), kWakeFailed, IdleReason::kWakeFailed}});
}

TEST(NextIdleStep, UnprovenWorkersDoNotGoBackToIdle) {
  using enum IdleState;
  for (const IdleState from : {kStarting, kWakeFailed}) {
    expect_rows(from,
                {{"no room", pods(PodProgress::kAwaitRoom), kStarting, IdleReason::kWaking},
                 {"failing", pods(PodProgress::kHopeless), kWakeFailed, IdleReason::kWakeFailed},
                 {"ready", nothing, kAwake, IdleReason::kInUse}});
  }
}

TEST(NextIdleStep, WorkersThatHaveStartedGetAWholeIdleTime) {
  EXPECT_TRUE(next_idle_step(quiet_scene(IdleState::kWaking)).restarts_quiet_time);
  IdleScene woken = quiet_scene(IdleState::kIdle);
  woken.pods = PodProgress::kAwaitRoom;
  woken.models->edited = "a";
  EXPECT_TRUE(next_idle_step(woken).restarts_quiet_time);
}

TEST(ParseIdleAfter, NeedsAUnitAndHasLimits) {
  EXPECT_EQ(kinds::parse_idle_after("15m").value(), minutes(15));
  EXPECT_EQ(kinds::parse_idle_after("5s").value(), kinds::kIdleAfterMin);
  EXPECT_EQ(kinds::parse_idle_after("720h").value(), kinds::kIdleAfterMax);
  for (const char* text : {"", "15", "0s", "-5m", "4s", "721h", "soon"})
    EXPECT_FALSE(kinds::parse_idle_after(text)) << text;
}

}  // namespace
}  // namespace dynamod::controllers::graph
