// CronJobs and PodDisruptionBudgets: schedules and plans as tables, then on the embedded API
// server.
#include "local/controllers/cluster_fixture.h"
#include "local/controllers/cron_schedule.h"

namespace dynamod::controllers::builtin {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;

std::string next(std::string_view schedule, std::string_view after) {
  const auto parsed = CronSchedule::parse(schedule);
  if (!parsed) return parsed.error().message;
  const auto time = parsed->next(parse_time(after).value());
  return time ? format_time(*time) : "never";
}

TEST(CronSchedule, FindsTheNextTime) {
  // 17 December 2026 is a Thursday.
  const std::string now = "2026-12-17T10:07:30Z";
  EXPECT_EQ(next("* * * * *", now), "2026-12-17T10:08:00Z");
  EXPECT_EQ(next("*/5 * * * *", now), "2026-12-17T10:10:00Z");
  EXPECT_EQ(next("7 10 * * *", now), "2026-12-18T10:07:00Z");
  EXPECT_EQ(next("30 8-18/4 * * MON-FRI", "2026-12-18T16:30:00Z"), "2026-12-21T08:30:00Z");
  EXPECT_EQ(next("0 0 1 jan *", now), "2027-01-01T00:00:00Z");
  EXPECT_EQ(next("0 0 13 * FRI", now), "2026-12-18T00:00:00Z");  // either will do
  EXPECT_EQ(next("0 0 29 2 *", now), "2028-02-29T00:00:00Z");
  EXPECT_EQ(next("0 0 30 2 *", now), "never");
  EXPECT_EQ(next("@hourly", now), "2026-12-17T11:00:00Z");
  EXPECT_EQ(next("@every 1m30s", now), "2026-12-17T10:09:00Z");
}

TEST(CronSchedule, SaysWhatIsWrong) {
  EXPECT_THAT(next("* * *", "2026-12-17T10:07:30Z"), HasSubstr("needs minute, hour"));
  EXPECT_THAT(next("61 * * * *", "2026-12-17T10:07:30Z"),
              HasSubstr("minute: it goes from 0 to 59"));
  EXPECT_THAT(next("@every soon", "2026-12-17T10:07:30Z"), HasSubstr("@every 1h30m"));
}

class CronTest : public ClusterTest {
 protected:
  const std::string jobs_ = "/apis/batch/v1/namespaces/default/jobs";
  const std::string cron_ = "/apis/batch/v1/namespaces/default/cronjobs";

  void create_cron(const std::string& spec, const std::string& schedule = "* * * * *") {
    create(cron_, R"({"kind":"CronJob","metadata":{"name":"tick"},"spec":{"schedule":")" +
                      schedule + R"(",)" + spec +
                      R"("jobTemplate":{"spec":{"template":{"spec":{"restartPolicy":"Never",
                      "containers":[{"name":"c","image":"one"}]}}}}}})");
  }
};

TEST_F(CronTest, MakesAJobEachMinute) {
  create_cron("");
  ASSERT_TRUE(soon([&] { return list(jobs_).size() == 2; }, 130s, 1s));
  EXPECT_THAT(notes("SuccessfulCreate"), Contains(HasSubstr("Created job tick-")));
  EXPECT_NE(text_at(cron_ + "/tick", "status.lastScheduleTime"), "");
  const json::value job = list(jobs_).front();
  EXPECT_THAT(encode_json(job), HasSubstr(R"("kind":"CronJob","name":"tick")"));
}

TEST_F(CronTest, WaitsForTheLastOneWhenItIsToldTo) {
  create_cron(R"("concurrencyPolicy":"Forbid",)");
  loop_.run_for(200s);
  EXPECT_EQ(list(jobs_).size(), 1u);
  EXPECT_THAT(notes("JobAlreadyActive"), Contains(HasSubstr("policy is Forbid")));
}

TEST_F(CronTest, SaysThatItKeepsUtc) {
  create_cron(R"("timeZone":"Asia/Tokyo",)");
  loop_.run_for(130s);
  EXPECT_TRUE(list(jobs_).empty());
  EXPECT_THAT(notes("UnknownTimeZone"), Contains(HasSubstr("remove timeZone Asia/Tokyo")));
}

TEST_F(CronTest, SaysThatItsDayNeverComes) {
  create_cron("", "59 23 31 2 *");
  EXPECT_TRUE(soon([&] { return !notes("InvalidSchedule").empty(); }));
  EXPECT_THAT(notes("InvalidSchedule"), Contains(HasSubstr("59 23 31 2 *: that day never comes")));
}

TEST_F(CronTest, KeepsAsManyAsItIsTold) {
  create_cron(R"("successfulJobsHistoryLimit":1,)");
  for (int i = 0; i < 3; ++i) {
    loop_.run_for(60s);
    for (const json::value& pod : list("/api/v1/namespaces/default/pods"))
      merge("/api/v1/namespaces/default/pods/" + string_at(pod, "metadata.name") + "/status",
            R"({"status":{"phase":"Succeeded"}})");
  }
  EXPECT_TRUE(soon([&] { return list(jobs_).size() == 1; }));
  EXPECT_NE(text_at(cron_ + "/tick", "status.lastSuccessfulTime"), "");
  merge(cron_ + "/tick", R"({"spec":{"suspend":true}})");
  const std::string last = text_at(cron_ + "/tick", "status.lastScheduleTime");
  loop_.run_for(200s);
  EXPECT_EQ(text_at(cron_ + "/tick", "status.lastScheduleTime"), last);
}

TEST_F(CronTest, ABudgetKnowsHowManyPodsMayGo) {
  create("/apis/apps/v1/namespaces/default/deployments", R"({"kind":"Deployment",
      "metadata":{"name":"web"},"spec":{"replicas":3,"selector":{"matchLabels":{"app":"web"}},
      "template":{"metadata":{"labels":{"app":"web"}},
      "spec":{"containers":[{"name":"c","image":"one"}]}}}})");
  const std::string budgets = "/apis/policy/v1/namespaces/default/poddisruptionbudgets";
  create(budgets, R"({"kind":"PodDisruptionBudget","metadata":{"name":"web"},
      "spec":{"maxUnavailable":"50%","selector":{"matchLabels":{"app":"web"}}}})");
  ASSERT_TRUE(soon([&] { return number_at(budgets + "/web", "status.disruptionsAllowed") == 2; }));
  EXPECT_EQ(condition(budgets + "/web", "DisruptionAllowed"), "True SufficientPods");

  // All at once, as `kubectl drain` asks.
  std::vector<int> answers;
  for (const json::value& pod : list("/api/v1/namespaces/default/pods"))
    answers.push_back(
        ask("POST",
            "/api/v1/namespaces/default/pods/" + string_at(pod, "metadata.name") + "/eviction",
            R"({"apiVersion":"policy/v1","kind":"Eviction"})")
            .status);
  EXPECT_EQ(answers, (std::vector<int>{201, 201, 429}));
}

}  // namespace
}  // namespace dynamod::controllers::builtin
