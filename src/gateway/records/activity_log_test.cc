// What a gateway reports about the requests that it has had.
#include "gateway/gateway_fixture.h"

namespace dynamod::gateway {
namespace {

using namespace std::chrono_literals;
using enum telemetry::Measure;
using telemetry::Total;

class ReportedActivity : public GatewayTest {
 protected:
  ReportedActivity() {
    add_worker();
    declare("a");
  }

  telemetry::Activity report() {
    http::Response response = loop.await(gateway_->handle({.target = "/activity"})).value();
    return telemetry::parse_activity(
               loop.await(http::read_all(std::move(response.body), SIZE_MAX)).value())
        .value();
  }

  telemetry::ModelActivity model() { return report().bases.at(0).models.at(0); }

  void declare_canary(const std::string& source) {
    const json::object accepted{{"sourceHash", sha256_hex(source)}, {"revision", "r1"}};
    declare("a",
            {{"spec", {{"canary", {{"weight", 0}, {"source", json::object{{"uri", source}}}}}}},
             {"status", {{"canary", {{"weight", 0}, {"accepted", accepted}}}}}});
    propagate();
  }

  void ask_version(const char* version, Reply reply) {
    agents_[0].usual = std::move(reply);
    http::Request request = chat("a");
    request.headers.add("x-dynamod-version", version);
    send(std::move(request));
  }
};

TEST_F(ReportedActivity, KeepsTheLastUseUntilTheModelIsDeleted) {
  start();
  EXPECT_TRUE(report().bases.at(0).models.empty());
  loop.run_for(1min);
  send(chat("a"));
  const auto used = std::chrono::floor<seconds>(loop.wall());
  EXPECT_EQ(model().recent.ended[Outcome::kOk], 1);
  loop.run_for(6min);
  EXPECT_EQ(model(), (telemetry::ModelActivity{.name = "a", .last_used = used, .requests = 1}));
  api.remove("dynamomodels", "ns", "a");
  loop.run_for(20s);
  EXPECT_TRUE(report().bases.at(0).models.empty());
}

TEST_F(ReportedActivity, CountsTheRequestsOfEachObjectFromZero) {
  start();
  for (int count = 0; count < 3; ++count) send(chat("a"));
  EXPECT_EQ(model().requests, 3);
  api.remove("dynamomodels", "ns", "a");
  declare("a", parsed(R"({"metadata":{"uid":"another"}})"));
  propagate();
  send(chat("a"));
  EXPECT_EQ(model().requests, 1);
}

TEST_F(ReportedActivity, KeepsTheTotalsOfTheLastFiveMinutes) {
  using telemetry::Ended;
  const auto past_sum = [this](Ended which) {
    std::uint64_t all = 0;
    for (const telemetry::PeriodTotals& period : report().past) all += period[which];
    return all;
  };
  start();
  send(chat("a"));
  send(chat("misspelt"));
  loop.run_for(1min);
  EXPECT_THAT(report().past.size(), ::testing::AnyOf(12, 13));
  EXPECT_EQ(past_sum(Ended::kRequests), 2);
  EXPECT_EQ(past_sum(Ended::kErrors), 1);
  loop.run_for(5min);
  send(chat("a"));
  loop.run_for(telemetry::kPastPeriod);
  EXPECT_EQ(report().past.size(), telemetry::kPastPeriodsMax);
  EXPECT_EQ(report().past.back()[Ended::kRequests], 1);
  EXPECT_EQ(past_sum(Ended::kRequests), 1);
}

TEST_F(ReportedActivity, KeepsAnAdaptersPastByVersion) {
  using enum telemetry::Ended;
  start();
  send(chat("a"));
  declare_canary("s3://b/next");
  ask_version("stable", {});
  ask_version("canary", {.status = 400});
  loop.run_for(1min);
  telemetry::PeriodTotals all;
  for (const telemetry::PeriodTotals& period : model().past) all += period;
  EXPECT_EQ((std::array{all[kRequests], all[kErrors], all[kCanaryRequests], all[kCanaryErrors]}),
            (std::array<std::uint64_t, 4>{2, 0, 1, 1}));
}

TEST_F(ReportedActivity, KeepsThePastOfAHundredAdaptersAtATime) {
  const auto with_past = [this] {
    loop.run_for(telemetry::kPastPeriod);
    return std::ranges::count_if(report().bases.at(0).models,
                                 [](const auto& each) { return !each.past.empty(); });
  };
  for (int i = 0; i < 120; ++i) declare(fmt::format("m{}", i));
  start();
  for (int i = 0; i < 120; ++i) send(chat(fmt::format("m{}", i)));
  EXPECT_EQ(with_past(), 100);
  for (int i = 0; i < 50; ++i) api.remove("dynamomodels", "ns", fmt::format("m{}", i));
  loop.run_for(6min);
  EXPECT_EQ(with_past(), 0);
  for (int i = 50; i < 120; ++i) send(chat(fmt::format("m{}", i)));
  EXPECT_EQ(with_past(), 70);
}

TEST_F(ReportedActivity, NamesAModelThatHasNeverLoaded) {
  declare("cut", parsed(R"({"status":{"accepted":null}})"));
  start();
  loop.run_for(1min);
  EXPECT_EQ(send(chat("cut")).status, 404);
  EXPECT_EQ(model().recent.troubled(), 1);
  EXPECT_THAT(scrape(), HasSubstr("dynamod_gateway_adapter_errors_total{model=\"cut\"} 1"));
  EXPECT_THAT(scrape(), HasSubstr("dynamod_gateway_recent_requests{kind=\"all\",model=\"cut\"} 1"));
}

TEST_F(ReportedActivity, ForgetsBriefTroubleOnceARequestSucceeds) {
  start();
  for (const auto& [failures, remembered] : {std::pair(5, 0), std::pair(12, 12)}) {
    agents_[0].usual = {.status = 400};
    for (int count = 0; count < failures; ++count, loop.run_for(1s)) send(chat("a"));
    EXPECT_EQ(model().recent.rejected(), failures);
    agents_[0].usual = {};
    send(chat("a"));
    EXPECT_EQ(model().recent.rejected(), remembered);
    loop.run_for(36s);
    EXPECT_EQ(model().recent.total(), 0);
  }
}

TEST_F(ReportedActivity, CountsAShortWaitOnlyInAQueueThatStands) {
  options_.hold_limit = 3s;
  agents_[0].state.is_ready = false;
  start();
  const auto offer_for = [this](Duration time) {
    for (Duration passed = {}; passed < time; passed += 500ms, loop.run_for(500ms))
      begin(chat("a"));
  };
  offer_for(10s);
  EXPECT_GE(model().recent.measures[kHeld], 5);
  EXPECT_EQ(model().recent.measures[kWaitedLong], 0);
  offer_for(15s);
  EXPECT_GT(model().recent.measures[kWaitedLong], 0);
}

TEST_F(ReportedActivity, TellsALongAnswerFromAStreamWithoutAToken) {
  agents_[0].usual.delay = 1min;
  start();
  begin(chat("a"));
  const ClientCall& stream = begin(post(R"({"model":"a","stream":true})"));
  loop.run_for(16s);
  EXPECT_EQ(model().recent.measures[kRunning], 2);
  EXPECT_EQ(model().recent.measures[kSilent], 1);
  EXPECT_EQ(model().recent.measures[kWaitedLong], 1);
  stream.leave->interrupt();
  propagate();
  EXPECT_EQ(model().recent.ended[Outcome::kCancelled], 1);
}

TEST_F(ReportedActivity, ListsABoundedNumberOfUnknownNames) {
  start();
  for (int count = 0; count < 120; ++count) send(chat("typo" + std::to_string(count)));
  EXPECT_EQ(report().unnamed.ended[Outcome::kNotFound], 120);
  EXPECT_EQ(report().unknown.size(), 100);
  loop.run_for(1min);
  EXPECT_TRUE(report().unknown.empty());
}

TEST_F(ReportedActivity, ComparesBothVersionsSinceTheCanaryBegan) {
  agents_[0].state.capabilities.emplace_back("canary");
  start();
  send(chat("a"));
  declare_canary("s3://b/second");
  const auto answer = [](const char* reason, int tokens, Duration delay) {
    return Reply{.delay = delay,
                 .pieces = {fmt::format(R"({{"choices":[{{"finish_reason":"{}"}}],)"
                                        R"("usage":{{"prompt_tokens":1,"completion_tokens":{}}}}})",
                                        reason, tokens)}};
  };
  ask_version("stable", answer("stop", 10, 100ms));
  ask_version("canary", answer("length", 64, 300ms));
  ask_version("canary", {.status = 400});
  const telemetry::Comparison totals = model().comparison.value();
  EXPECT_EQ(
      encode_json(totals.stable.to_json()),
      R"({"requests":1,"answers":1,"firstTokenMicroseconds":100000,"outputTokens":10,"stop":1})");
  EXPECT_EQ(totals.canary[Total::kErrors], 1);
  EXPECT_EQ(model().recent.measures[kCanaryFailed], 0);  // the mistake was the client's
  EXPECT_EQ(totals.canary[Total::kOutputTokens], 64);
  EXPECT_EQ(totals.canary[Total::kLength], 1);

  declare_canary("s3://b/third");
  EXPECT_FALSE(model().comparison);
  ask_version("stable", {});
  EXPECT_EQ(model().comparison.value().canary[Total::kRequests], 0);
}

TEST_F(ReportedActivity, TakesNoOlderRequestsSuccessForARecovery) {
  agents_[0].replies = {{.delay = 3s}};
  agents_[0].usual = {.status = 400};
  start();
  ClientCall& admitted = begin(chat("a"));
  propagate();
  send(chat("a"));
  EXPECT_EQ(finish(admitted).status, 200);
  EXPECT_EQ(model().recent.rejected(), 1);
}

TEST_F(ReportedActivity, SeesAQueueInWaitsForSlotsButNotInDownloads) {
  start();
  for (const std::string wait : {"download", "load"}) {
    agents_[0].usual = {.headers = {{"x-dynamod-load", wait == "load" ? "disk" : "fetch"},
                                    {"x-dynamod-waits", "{\"" + wait + "\":3000000}"}},
                        .delay = 3s};
    for (int count = 0; count < 60; ++count, loop.run_for(500ms)) begin(chat("a"));
    EXPECT_EQ(model().recent.measures[kWaitedLong] > 0, wait == "load");
  }
}

TEST_F(ReportedActivity, CountsAStreamThatHasStopped) {
  agents_[0].usual = events({"data: {}\n\n"}, ScriptedBody::End::kHang);
  start();
  begin(post(R"({"model":"a","stream":true})"));
  loop.run_for(14s);
  EXPECT_EQ(model().recent.measures[kWaitedLong], 0);
  loop.run_for(2s);
  EXPECT_EQ(model().recent.measures[kWaitedLong], 1);
}

TEST_F(ReportedActivity, CountsRefusalsBeforeTheBodyForTheirTenant) {
  start();
  ASSERT_TRUE(gateway_->shared().keys.replace(
      "version: 1\ntenants: [{name: small, keys: [k], limits: {requestsPerMinute: 6}}]"));
  for (int count = 0; count < 60; ++count, loop.run_for(500ms)) {
    http::Request request = chat("a");
    request.headers.add("x-api-key", "k");
    send(std::move(request));
  }
  const telemetry::TenantActivity tenant = report().tenants.at(0);
  EXPECT_EQ(tenant.name + " " + tenant.last_model, "small a");
  EXPECT_GT(tenant.recent.rejected(), 45);
  loop.run_for(1min);
  EXPECT_TRUE(report().tenants.empty());
}

}  // namespace
}  // namespace dynamod::gateway
