// What the gateways' records add to an adapter's chart.
#include "ui/view/past_traffic.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace dynamod::view {

namespace {

// Each pair has the requests of the stable version and of the canary.
Reading reading_with(const std::string& base,
                     const std::vector<std::pair<std::uint64_t, std::uint64_t>>& periods) {
  telemetry::ModelActivity model{.name = "a"};
  for (const auto& [stable, canary] : periods) {
    model.past.emplace_back()[telemetry::Ended::kRequests] = stable;
    model.past.back()[telemetry::Ended::kCanaryRequests] = canary;
  }
  return {.activity = telemetry::Activity{.bases = {{base, {model}}}}};
}

TEST(RecordedPoints, AreThoseOfOneAdapterWhereNoneWasObserved) {
  using std::chrono::milliseconds;
  const Readings readings{
      {{"ns", "older"}, reading_with("qwen", {{10, 0}, {30, 0}, {0, 0}, {0, 10}})},
      {{"ns", "younger"}, reading_with("qwen", {{50, 10}})},
      {{"ns", "namesake"}, reading_with("llama", {{900, 900}})},
      {{"other", "gateway"}, reading_with("qwen", {{900, 900}})}};
  const TrafficPoint observed{WallTime(milliseconds(13'000)), {7}};
  std::string text;
  for (const TrafficPoint& point : with_recorded_points({observed}, readings, {"ns", "a", "qwen"},
                                                        WallTime(milliseconds(20'000)))) {
    text += fmt::format("{}: {} {}; ", point.time.time_since_epoch() / milliseconds(1),
                        point.stable.requests_per_second,
                        point.canary ? point.canary->requests_per_second : -1);
  }
  EXPECT_EQ(text, "2500: 2 -1; 7500: 4 -1; 13000: 7 -1; 17500: 5 2; ");
}

}  // namespace

}  // namespace dynamod::view
