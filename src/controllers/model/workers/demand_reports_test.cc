// Which lists wake a model.
#include "controllers/model/workers/demand_reports.h"

#include <algorithm>

#include <gmock/gmock.h>

namespace dynamod::controllers::model {

namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST(DemandReports, TellOfCopiesThatComeAndGo) {
  DemandReports reports;
  worker::ListOutcome list;
  list.resident = {{"a", "r", "d"}, {"a", "r2", "d2"}};
  EXPECT_THAT(reports.set("pod", list), ElementsAre(DemandChange{"a", false}));
  EXPECT_EQ(reports.find("a").at(0).digest, "d");
  std::ranges::reverse(list.resident);
  EXPECT_THAT(reports.set("pod", list), IsEmpty());
  EXPECT_THAT(reports.set("pod", {}), ElementsAre(DemandChange{"a", false}));
  EXPECT_THAT(reports.find("a"), IsEmpty());
}

TEST(DemandReports, TellOfFailuresButNotOfTheirWording) {
  DemandReports reports;
  worker::ListOutcome list;
  list.failures = {{{"b", "s", "r"}, true, "SourceDenied", "request 1"}};
  EXPECT_THAT(reports.set("pod", list), ElementsAre(DemandChange{"b", true}));
  list.failures[0].message = "request 2";
  EXPECT_THAT(reports.set("pod", list), IsEmpty());
  EXPECT_THAT(reports.set("pod", {}), ElementsAre(DemandChange{"b", true}));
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
