#include "ui/view/stops.h"

#include <gmock/gmock.h>

#include "kinds/names.h"

namespace dynamod::view {
namespace {

TEST(Stops, SayWhatEachDeletedPodWaitsFor) {
  using namespace std::chrono_literals;
  const WallTime now = WallTime() + 1h;
  const auto pod = [now](const char* name, std::optional<std::chrono::seconds> left) {
    auto made = std::make_shared<kube::Pod>(kube::Pod{.metadata = {.name = name, .ns = "ns"}});
    made->metadata.labels.emplace(kinds::kComponentTypeLabel, name);
    if (left) made->metadata.deletion_timestamp = now + *left;
    return made;
  };
  const Observation observation{
      .time = now,
      .workers = Pods{pod("busy", 28min), pod("holder", 90s), pod("idle", 30min), pod("lost", -1s),
                      pod("serving", std::nullopt), pod("stock", 50s)},
      .gateways = {pod("gateway", 10min)},
      .graph_parts = {pod("frontend", 5min), pod("planner", 1min)}};
  Readings readings;
  readings[{"ns", "busy"}].engine = {.open_requests = 2};
  readings[{"ns", "holder"}].engine = {.open_requests = 1, .moving_copies = 3};
  readings[{"ns", "idle"}].engine = {.open_requests = 0};
  readings[{"ns", "serving"}].engine = {.open_requests = 9};
  readings[{"ns", "gateway"}].samples = {{.values = {{{.kind = Series::Kind::kInFlight}, 4}}}};
  std::vector<std::string> lines;
  for (const Stop& stop : stops_of(observation, readings)) lines.push_back(stop_text(stop, now));
  EXPECT_THAT(
      lines,
      ::testing::ElementsAre(
          "The worker busy is stopping. It waits for 2 running answers, for at most 28 minutes "
          "more.",
          "The worker holder is stopping. It waits for 1 running answer and for 3 adapters to "
          "move, for at most 90 s more.",
          "The worker lost is stopping, and its grace period is over. If it stays, check its node.",
          "The worker stock is stopping. It waits for any running answers, for at most 50 s more.",
          "The gateway gateway is stopping. It waits for 4 running answers, for at most 10 minutes "
          "more.",
          "The frontend frontend is stopping. It waits for any running answers, for at most 5 "
          "minutes more."));
}

}  // namespace
}  // namespace dynamod::view
