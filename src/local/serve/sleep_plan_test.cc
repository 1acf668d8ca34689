#include "local/serve/sleep_plan.h"

#include <cstdint>
#include <vector>

#include <gtest/gtest.h>

#include "base/document/json.h"
#include "kinds/worker/idle_state.h"

namespace dynamod::serve {
namespace {

using kinds::IdleState;
using kinds::SleepState;

constexpr std::uint64_t kSleepBytes = 20'000'000'000;

TEST(NextSleepStep, FollowsTheOperatorWhileTheRamHoldsTheEngine) {
  struct Row {
    const char* name;
    IdleState workers;
    SleepState pod;
    SleepStep expected;
    std::uint64_t ram_bytes = 2 * kSleepBytes;
    bool has_slept = false;
    bool is_ready = true;
  };

  using enum SleepStep;
  const std::vector<Row> rows{
      {"in use", IdleState::kAwake, SleepState::kAwake, kNone},
      {"idle", IdleState::kIdle, SleepState::kAwake, kSleep},
      {"a trainer has the RAM", IdleState::kIdle, SleepState::kAwake, kStopForRam,
       2 * kSleepBytes - 1},
      {"the engine has the RAM", IdleState::kIdle, SleepState::kAwake, kSleep, 0, true},
      {"it has crashed", IdleState::kIdle, SleepState::kAwake, kNone, 0, false, false},
      {"it is to stop", IdleState::kIdle, SleepState::kUnable, kNone},
      {"it sleeps", IdleState::kIdle, SleepState::kAsleep, kNone, 0, true},
      {"a request", IdleState::kWaking, SleepState::kAsleep, kWake},
      {"an edit", IdleState::kStarting, SleepState::kAsleep, kWake},
      {"idling was turned off", IdleState::kAwake, SleepState::kAsleep, kWake},
      {"it looks dead", IdleState::kWakeFailed, SleepState::kAsleep, kWake, 0, true, false},
      {"it has woken", IdleState::kWaking, SleepState::kAwake, kNone}};
  for (const Row& row : rows) {
    EXPECT_EQ(next_sleep_step({.workers = row.workers,
                               .pod = row.pod,
                               .is_ready = row.is_ready,
                               .has_slept = row.has_slept,
                               .sleep_bytes = kSleepBytes,
                               .available_ram_bytes = row.ram_bytes}),
              row.expected)
        << row.name;
  }
}

TEST(NextSleepStep, ARestartedEngineServesUntilItIsIdleAndThenStops) {
  const auto step = [](IdleState workers, SleepState pod) {
    return next_sleep_step(
        {.workers = workers, .pod = pod, .has_slept = true, .was_restarted = true});
  };
  EXPECT_EQ(step(IdleState::kAwake, SleepState::kAwake), SleepStep::kNone);
  EXPECT_EQ(step(IdleState::kWaking, SleepState::kAsleep), SleepStep::kWake);
  EXPECT_EQ(step(IdleState::kIdle, SleepState::kAwake), SleepStep::kStopRestarted);
  EXPECT_EQ(step(IdleState::kIdle, SleepState::kAsleep), SleepStep::kStopRestarted);
  EXPECT_EQ(step(IdleState::kIdle, SleepState::kUnable), SleepStep::kNone);
}

TEST(NextSleepStep, ADeletedPodIsOnlyShownAgain) {
  for (const IdleState workers : {IdleState::kIdle, IdleState::kWaking}) {
    SleepScene scene{.workers = workers, .has_slept = true, .is_deleted = true};
    scene.pod = SleepState::kAsleep;
    EXPECT_EQ(next_sleep_step(scene), SleepStep::kShow);
    scene.pod = SleepState::kAwake;
    EXPECT_EQ(next_sleep_step(scene), SleepStep::kNone);
  }
}

TEST(RamHolds, NoEngineOfUnknownSize) {
  EXPECT_FALSE(ram_holds(0, UINT64_MAX));
}

TEST(SleepPatch, HidesOnlyASleepingPod) {
  const auto text = [](SleepState state) {
    return encode_json(sleep_patch(state, "Qwen/Qwen3-0.6B"));
  };
  EXPECT_EQ(text(SleepState::kAsleep),
            R"({"metadata":{"labels":{"nvidia.com/dynamo-base-model-hash":null},)"
            R"("annotations":{"dynamod.dev/sleep":"Asleep"}}})");
  EXPECT_EQ(text(SleepState::kAwake),
            R"({"metadata":{"labels":{"nvidia.com/dynamo-base-model-hash":"fb68f5a6"},)"
            R"("annotations":{"dynamod.dev/sleep":"Awake"}}})");
  EXPECT_EQ(text(SleepState::kUnable),
            R"({"metadata":{"labels":{"nvidia.com/dynamo-base-model-hash":"fb68f5a6"},)"
            R"("annotations":{"dynamod.dev/sleep":null}}})");
}

}  // namespace
}  // namespace dynamod::serve
