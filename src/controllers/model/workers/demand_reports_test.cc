// Which lists wake a model.
#include "controllers/model/workers/demand_reports.h"

#include <gmock/gmock.h>

namespace dynamod::controllers::model {

namespace {

TEST(DemandReports, WakeAModelOnlyWhenItsFailuresChange) {
  DemandReports reports;
  worker::ListOutcome list;
  list.resident = {{"a", "r", "d"}};
  EXPECT_TRUE(reports.set("pod", list).empty());
  EXPECT_EQ(reports.find("a").at(0).digest, "d");

  list.failures = {{{"b", "s", "r"}, true, "SourceDenied", "request 1"}};
  EXPECT_THAT(reports.set("pod", list), ::testing::ElementsAre("b"));
  list.failures[0].message = "request 2";
  EXPECT_TRUE(reports.set("pod", list).empty());
  EXPECT_THAT(reports.set("pod", {}), ::testing::ElementsAre("b"));
  EXPECT_TRUE(reports.find("a").empty());
}

TEST(DemandReports, LeaveOutWhatHasEndedOrStalledAnEngine) {
  DemandReports reports;
  worker::ListOutcome list;
  list.failures = {
      {{"a"}, true, "Unreachable"}, {{"b"}, false, "Unreachable"}, {{"c"}, false, "Timeout"}};
  EXPECT_TRUE(reports.set("pod", list).empty());
}

}  // namespace

}  // namespace dynamod::controllers::model
