// The reports of gateways and agents, as they are written and read.
#include "protocol/telemetry/activity.h"

#include <gtest/gtest.h>

#include "protocol/telemetry/agent_reports.h"

namespace dynamod::telemetry {
namespace {

using namespace std::chrono_literals;

TEST(Activity, IsReadAsItWasWritten) {
  ModelActivity busy{.name = "a\"b", .last_used = WallTime(20s), .comparison = {{WallTime(5s)}}};
  busy.recent.ended[Outcome::kBusy] = 3;
  busy.recent.measures[Measure::kSilent] = 2;
  busy.comparison->canary[Total::kLength] = 7;
  busy.requests = 12;
  PeriodTotals period;
  period[Ended::kErrors] = 2;
  busy.past = {period};
  const Activity activity{.since = WallTime(1s),
                          .bases = {{"base", {busy, {"idle", WallTime(9s)}}}, {"unused"}},
                          .unnamed = busy.recent,
                          .unknown = {{.name = "typo", .recent = busy.recent}},
                          .tenants = {{"acme", "a", busy.recent}},
                          .past = {period, PeriodTotals()}};
  const std::string text = encode_activity(activity);
  EXPECT_EQ(parse_activity(text), activity);
  EXPECT_TRUE(text.contains(R"({"name":"idle","lastUsed":9})")) << text;
}

TEST(Activity, RefusesOtherDocumentsAndCutsNumbers) {
  for (const char* text : {"", "[]", "{}", R"({"version":2})"})
    EXPECT_FALSE(parse_activity(text)) << text;
  const Activity odd =
      parse_activity(R"({"version":1,"since":-1,"new":1,"unnamed":{"held":-4,"ended":[]}})")
          .value();
  EXPECT_EQ(odd, Activity());
}

TEST(AgentReports, AreReadAsTheyWereWritten) {
  WaitMicroseconds waits;
  waits[Wait::kQueue] = 1500;
  EXPECT_EQ(parse_waits(encode_waits(waits)), waits);
  EXPECT_EQ(parse_waits("queue=3"), WaitMicroseconds());
  const EngineReport report{"http://engine:8000", true, true, 4, 2, 0, 9};
  EXPECT_EQ(parse_engine_report(encode_engine_report(report)), report);
  EXPECT_EQ(parse_engine_report("{}"), EngineReport());
  EXPECT_EQ(parse_engine_report(""), std::nullopt);
}

}  // namespace
}  // namespace dynamod::telemetry
