// What a gateway makes of the gauges of an agent that does not shed load.
#include "gateway/queue/standby_window.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace dynamod::gateway {
namespace {

std::string rank_gauges(int running, int waiting, int rank = 0) {
  return fmt::format(
      "vllm:num_requests_running{{engine=\"{0}\"}} {1}\n"
      "vllm:num_requests_waiting{{engine=\"{0}\"}} {2}\n",
      rank, running, waiting);
}

TEST(StandbyWindow, HoldsRequestsOnlyForAnEngineWithAQueue) {
  struct Row {
    const char* name;
    std::string page;
    StandbyWindow::Load load;
    std::size_t size;
  };

  const std::vector<Row> rows = {
      {"no gauges", "", {500}, SIZE_MAX},
      {"room", rank_gauges(200, 0), {200}, SIZE_MAX},
      {"the usual reserve", rank_gauges(64, 4), {68}, SIZE_MAX},
      {"a queue", rank_gauges(8, 200), {208}, 10},
      {"a queue of two gateways", rank_gauges(8, 200), {104}, 6},
      {"a rank with room", rank_gauges(4, 200) + rank_gauges(2, 0, 1), {206}, SIZE_MAX},
      {"the agent's queue on one rank", rank_gauges(4, 200) + rank_gauges(4, 1, 1), {209}, 10},
      {"waits for batch slots", rank_gauges(8, 40), {48, false, 24, 4}, SIZE_MAX},
  };
  for (const Row& row : rows) {
    StandbyWindow window;
    (void)window.update(worker::read_engine_signals(row.page), row.load, SteadyTime());
    EXPECT_EQ(window.size(), row.size) << row.name;
  }
}

TEST(StandbyWindow, GrowsWhileTheEngineRunsAllAndEndsWithTheBacklog) {
  StandbyWindow window;
  const auto size_after = [&window](int running, int waiting, StandbyWindow::Load load) {
    (void)window.update(worker::read_engine_signals(rank_gauges(running, waiting)), load, {});
    return window.size();
  };
  EXPECT_EQ(size_after(8, 200, {208}), 10);
  EXPECT_EQ(size_after(10, 0, {10, true}), 12);
  EXPECT_EQ(size_after(12, 0, {12, true}), 16);
  EXPECT_EQ(size_after(13, 0, {13}), SIZE_MAX);
}

TEST(StandbyWindow, EndsWhenTheGaugesStayAway) {
  StandbyWindow window;
  (void)window.update(worker::read_engine_signals(rank_gauges(8, 200)), {208}, {});
  for (int count = 0; count < 3; ++count) window.note_silence({});
  EXPECT_EQ(window.size(), SIZE_MAX);
}

}  // namespace
}  // namespace dynamod::gateway
