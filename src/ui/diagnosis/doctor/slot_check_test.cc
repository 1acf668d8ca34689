// From agents' metrics to what `doctor` says about slots.
#include "ui/diagnosis/doctor/slot_check.h"

#include <optional>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/engines/slot_memory.h"
#include "ui/diagnosis/report.h"

namespace dynamod::diagnosis {
namespace {

using ::testing::ElementsAre;

engines::SlotCost reported_cost(double slot_bytes) {
  std::string text;
  const auto add = [&text](const char* part, double bytes) {
    text += fmt::format("dynamod_agent_engine_memory_bytes{{part=\"{}\"}} {}\n", part, bytes);
  };
  add("batch_slot", slot_bytes);
  add("batch_slots", 8 * slot_bytes);
  add("host_slot", slot_bytes);
  add("weights", 61e9);
  return read_slot_cost(text).value_or(engines::SlotCost{.batch_slot_bytes = 1});
}

std::vector<std::string> slot_findings(const SlotCosts& costs) {
  std::vector<std::string> lines;
  for (const Finding& finding : check_slot_costs(costs, {}))
    lines.push_back(fmt::format("{} {}", to_string(finding.verdict), finding.message));
  return lines;
}

TEST(DoctorSlots, WarnsOfSlotsThatCrowdOutTheKvCache) {
  EXPECT_THAT(
      slot_findings({{{"n", "large"}, reported_cost(1.7e9)}, {{"n", "small"}, reported_cost(3e7)}}),
      ElementsAre("Warning n/large: 8 batch slots take 13.6 GB on each GPU, beside about 61.0 GB "
                  "of weights; each loaded adapter takes up to 1.7 GB of RAM"));
}

TEST(DoctorSlots, StatesTheLargestCostAndWhichAreUnknown) {
  EXPECT_THAT(slot_findings({{{"n", "a"}, reported_cost(1e7)},
                             {{"n", "b"}, reported_cost(3e7)},
                             {{"n", "c"}, reported_cost(0)}}),
              ElementsAre("OK n/b: 8 batch slots take 240.0 MB on each GPU, beside about 61.0 GB "
                          "of weights; each loaded adapter takes up to 30.0 MB of RAM",
                          "Unknown n/c: the agent lacks the base model's config.json"));
}

TEST(DoctorSlots, SaysNothingOfAnOlderAgent) {
  EXPECT_EQ(read_slot_cost("dynamod_agent_ready 1\n"), std::nullopt);
  EXPECT_EQ(read_slot_cost("dynamod_agent_engine_memory_bytes{part=\"weights\"} NaN\n"),
            std::nullopt);
}

}  // namespace
}  // namespace dynamod::diagnosis
