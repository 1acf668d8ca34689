// Which ends of watches lead to a list, and how far apart lists are.
#include "kube/runtime/list_schedule.h"

#include <vector>

#include <gtest/gtest.h>

namespace dynamod::runtime {
namespace {

using namespace std::chrono_literals;

// Repeats `ends`, one in each `period`. Returns the number of the watch that leads to a list, or 0.
int watches_until_list(const std::vector<WatchEnd>& ends, Duration period) {
  Rng rng(1);
  ListSchedule schedule(rng);
  for (int index = 0; index < 100; ++index) {
    const WatchEnd& end = ends[static_cast<std::size_t>(index) % ends.size()];
    if (schedule.note_watch(end, SteadyTime() + (index * period))) return index + 1;
  }
  return 0;
}

TEST(ListSchedule, ListsAfterThreeFailedWatchesAndFiveSeconds) {
  using enum Error::Kind;

  struct Row {
    std::vector<WatchEnd> ends;
    Duration period;
    int watches;
  };

  const std::vector<Row> rows{{{{kInternal}}, 1s, 6},
                              {{{kInternal}}, 1min, 3},
                              {{{kForbidden}}, 3s, 3},
                              {{{kUnavailable}}, 3s, 3},
                              {{{kMayHaveArrived}}, 3s, 3},
                              {{{.error = kServerTimeout, .has_lasted = true}}, 3s, 3},
                              {{{.error = kTimeout, .has_lasted = true}}, 40s, 3},
                              {{{kInternal}, {kRateLimited}}, 3s, 5},
                              {{{kInternal}, {}}, 3s, 5},
                              {{{kRateLimited}}, 3s, 0},
                              {{{kConnectTimeout}}, 3s, 0},
                              {{{.error = kMayHaveArrived, .has_lasted = true}}, 3s, 0},
                              {{{.error = kInternal, .had_events = true}}, 3s, 0},
                              {{{kInternal}, {kInternal}, {.has_lasted = true}}, 30s, 0}};
  for (const Row& row : rows)
    EXPECT_EQ(watches_until_list(row.ends, row.period), row.watches) << &row - rows.data();
}

TEST(ListSchedule, BacksOffUntilTwoMinutesPassWithoutAList) {
  Rng rng(1);
  ListSchedule schedule(rng);
  SteadyTime now;
  const auto expect_pause = [&](double seconds) {
    schedule.note_list(now);
    EXPECT_NEAR(std::chrono::duration<double>(schedule.earliest() - now).count(), seconds,
                seconds / 4);
    now = schedule.earliest();
  };
  for (const double seconds : {0.0, 0.8, 1.6, 3.2, 6.4, 12.8, 24.0, 24.0}) expect_pause(seconds);
  now += 80s;
  expect_pause(24);
  now += 2min;
  expect_pause(0);
}

}  // namespace
}  // namespace dynamod::runtime
