// Searches at chosen times.
#include "local/serve/adapter_tracker.h"

#include <gmock/gmock.h>

namespace dynamod::serve {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

const FoundAdapter kFirst{.name = "a", .stamp = "1"};
const FoundAdapter kSecond{.name = "a", .stamp = "2"};
const SteadyTime kStart = SteadyTime() + std::chrono::hours(1);

TEST(AdapterTracker, WaitsUntilTheFilesStandStill) {
  AdapterTracker tracker;
  EXPECT_THAT(tracker.update({{kFirst}}, kStart).settled, IsEmpty());
  EXPECT_THAT(tracker.update({{kSecond}}, kStart + kSettleTime).settled, IsEmpty());
  EXPECT_THAT(tracker.update({{kSecond}}, kStart + 2 * kSettleTime).settled, ElementsAre(kSecond));
  EXPECT_THAT(tracker.update({{kSecond}}, kStart + 3 * kSettleTime).settled, ElementsAre(kSecond));
  tracker.done(kSecond);
  EXPECT_THAT(tracker.update({{kSecond}}, kStart + 4 * kSettleTime).settled, IsEmpty());
}

TEST(AdapterTracker, ReturnsAPostponedAdapterLater) {
  AdapterTracker tracker;
  (void)tracker.update({{kFirst}}, kStart);
  tracker.postpone(kFirst, kStart);
  EXPECT_THAT(tracker.update({{kFirst}}, kStart + kPostponeTime / 2).settled, IsEmpty());
  EXPECT_THAT(tracker.update({{kFirst}}, kStart + kPostponeTime).settled, ElementsAre(kFirst));
}

TEST(AdapterTracker, CallsFilesBusyThatKeepChanging) {
  AdapterTracker tracker;
  (void)tracker.update({{kFirst}}, kStart);
  EXPECT_THAT(tracker.update({{kSecond}}, kStart + kSettleTime / 2).busy, IsEmpty());
  EXPECT_THAT(tracker.update({{kFirst}}, kStart + kSettleTime).busy, ElementsAre(kFirst));
  tracker.done(kFirst);
  EXPECT_THAT(tracker.update({{kSecond}}, kStart + 2 * kSettleTime).busy, IsEmpty());
  tracker.postpone(kSecond, kStart + 2 * kSettleTime);
  EXPECT_THAT(tracker.update({{kFirst}}, kStart + 4 * kSettleTime).busy, IsEmpty());
}

TEST(SavePause, BeginsWhenTheFilesAreOfOneSave) {
  struct Step {
    int now_ms;
    int weights_ms;
    int config_ms;
    bool is_pause = false;
    bool is_open = false;
  };

  const std::map<std::string, std::vector<Step>> cases{
      {"the config follows the weights by 100 ms",
       {{150, 0, 100},
        {500, 500, 100},
        {599, 500, 100},
        {600, 500, 600},
        {700, 500, 600},
        {720, 500, 600, true}}},
      {"the config is never written", {{0, 0, -9000}, {300, 300, -9000}, {320, 300, -9000, true}}},
      {"one slow save",
       {{0, 0, -9000, false, true},
        {300, 300, -9000},
        {900, 300, -9000},
        {950, 300, 950},
        {1700, 300, 950, true}}},
      {"a writer pauses", {{0, 0, 0}, {10, 10, 10}, {1500, 10, 10, false, true}}},
      {"the saves end", {{0, 0, 0}, {999, 0, 0}, {1000, 0, 0, true}}},
  };
  using std::chrono::milliseconds;
  for (const auto& [name, steps] : cases) {
    SavePause pause;
    for (const Step& step : steps) {
      const SaveState state{std::to_string(step.weights_ms) + " " + std::to_string(step.config_ms),
                            step.is_open,
                            {milliseconds(step.weights_ms), milliseconds(step.config_ms)}};
      EXPECT_EQ(pause.has_begun(state, kStart + milliseconds(step.now_ms)), step.is_pause)
          << name << " at " << step.now_ms;
    }
  }
}

TEST(AdapterTracker, ReportsOnlyALastingAbsenceInACompleteSearch) {
  AdapterTracker tracker;
  (void)tracker.update({{kFirst}}, kStart);
  EXPECT_THAT(tracker.update({}, kStart + kGoneTime / 2).gone, IsEmpty());
  EXPECT_THAT(tracker.update({.is_complete = false}, kStart + kGoneTime).gone, IsEmpty());
  EXPECT_THAT(tracker.update({}, kStart + kGoneTime).gone, ElementsAre("a"));
  EXPECT_THAT(tracker.update({}, kStart + 2 * kGoneTime).gone, IsEmpty());
}

}  // namespace
}  // namespace dynamod::serve
