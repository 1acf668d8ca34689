// The text of the metrics by version, and which adapters have them.
#include "gateway/requests/version_usage.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "gateway/requests/adapter_usage.h"

namespace dynamod::gateway {
namespace {

using ::testing::HasSubstr;

std::size_t occurrences(std::string_view text, std::string_view part) {
  std::size_t count = 0;
  for (std::size_t at = text.find(part); at != std::string_view::npos; ++count) {
    at = text.find(part, at + 1);
  }
  return count;
}

TEST(VersionUsage, BucketsAreCumulativeAndNamesAreEscaped) {
  const auto usage = std::make_shared<VersionUsage>();
  for (const int milliseconds : {10, 11, 400'000}) {
    usage->observe_first_token(std::chrono::milliseconds(milliseconds));
  }
  const std::vector<VersionSeries> series{{"a\"\\\n", "canary", usage}};
  const std::string text = version_metrics_text(series);
  const std::string labels = R"({model="a\"\\\n",version="canary")";
  for (const std::string& line :
       {"_bucket" + labels + R"(,le="0.005"} 0)", "_bucket" + labels + R"(,le="0.01"} 1)",
        "_bucket" + labels + R"(,le="300"} 2)", "_bucket" + labels + R"(,le="+Inf"} 3)",
        "_sum" + labels + "} 400.021", "_count" + labels + "} 3"}) {
    EXPECT_THAT(text, HasSubstr("\ndynamod_gateway_version_first_token_seconds" + line + "\n"));
  }
}

// Another spelling of a bound would be another series.
TEST(VersionUsage, BoundsHaveTheirShortestSpelling) {
  const std::vector<VersionSeries> series{{"a", "stable", std::make_shared<VersionUsage>()}};
  const std::string text = version_metrics_text(series);
  for (const double bound : kLatencyBuckets)
    EXPECT_THAT(text, HasSubstr(fmt::format(R"(,le="{}"}} 0)", bound)));
}

TEST(VersionUsage, AHundredQuietAdaptersWithACanaryAreReportedBesideTheBusiest) {
  AdapterUsage usage;
  for (std::size_t index = 0; index < 2 * AdapterUsage::kTrackedMax; ++index) {
    --usage.begin("busy" + std::to_string(index / 2))->in_flight;
  }
  for (std::size_t index = 0; index < AdapterUsage::kReportedMax; ++index) {
    --usage.begin("quiet" + std::to_string(index), AdapterUsage::Versions::kTwo)->in_flight;
  }
  EXPECT_EQ(usage.begin("further", AdapterUsage::Versions::kTwo), nullptr);
  usage.age();
  --usage.begin("further", AdapterUsage::Versions::kTwo)->in_flight;
  const std::string text = usage.metrics_text();
  EXPECT_EQ(occurrences(text, "adapter_requests_total{"), 100U);
  EXPECT_EQ(occurrences(text, R"(version_requests_total{model="busy)"), 100U);
  EXPECT_EQ(occurrences(text, R"(version_requests_total{model="quiet)"), 2 * 99U);
  EXPECT_EQ(occurrences(text, R"(version_requests_total{model="further)"), 2U);
}

}  // namespace
}  // namespace dynamod::gateway
