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
