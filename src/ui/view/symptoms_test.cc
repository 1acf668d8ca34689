// The rule for symptoms, what is short, and what a view makes of the gateways' reports.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/text/timestamp.h"
#include "protocol/telemetry/agent_reports.h"
#include "ui/view/cluster_fixture.h"

namespace dynamod::view {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

// `members` are those of "recent" in a gateway's report.
telemetry::RecentRequests recent(std::string_view members) {
  return telemetry::parse_activity(fmt::format(R"({{"version":1,"unnamed":{{{}}}}})", members))
      .value()
      .unnamed;
}

TEST(Symptoms, FollowFromTheRequestsAlone) {
  for (const auto& [members, summary] : std::initializer_list<std::pair<const char*, const char*>>{
           {"", ""},
           {R"("ended":{"ok":95,"worker_error":5})", ""},
           {R"("ended":{"ok":90,"worker_error":5,"busy":1})",
            "Of 96 recent requests, 5 failed and 1 was refused."},
           {R"("ended":{"load_failed":1})", "Of 1 recent request, 1 failed."},
           {R"("ended":{"cancelled":1})", ""},
           {R"("ended":{"ok":80,"cancelled":20})", ""},
           {R"("arrived":600,"ended":{"cancelled":400},"waitedLong":20)",
            "Of 600 recent requests, 400 were abandoned and 20 waited too long."},
           {R"("waitedLong":1)", "Of 1 recent request, 1 waited too long."},
           {R"("running":500,"silent":500)", ""},
           {R"("ended":{"invalid":4})", ""},
           {R"("ended":{"ok":60,"invalid":40})", ""},
           {R"("ended":{"ok":1,"limited":9})", "Of 10 recent requests, 9 were refused."},
           {R"("ended":{"ok":999},"canaryEnded":10,"canaryFailed":4)",
            "Of 10 recent requests for its canary, 4 failed."}}) {
    EXPECT_EQ(find_symptom(recent(members), Engines::kWorking).value_or(Symptom()).summary, summary)
        << members;
  }
  const Symptom hung = find_symptom(recent(R"("silent":3)"), Engines::kStuck).value();
  EXPECT_TRUE(hung.is_severe);
  EXPECT_EQ(hung.reason, kRequestsWait);
  EXPECT_FALSE(find_unnamed_symptom(recent(R"("ended":{"unauthorized":10})"), 100));
  EXPECT_THAT(find_unnamed_symptom(recent(R"("ended":{"unauthorized":10})"), 1).value().advice,
              HasSubstr("API key"));
}

TEST(Capacity, NamesWhatIsShort) {
  using enum Shortage;

  struct Case {
    const char* requests;
    WorkerPressure workers;
    Shortage shortage;
  };

  const char* const queue = R"("running":8,"queued":40,"waits":50,"waitMilliseconds":200000)";
  const char* const held = R"("held":9,"waits":9,"waitMilliseconds":90000)";
  const WorkerPressure full{.workers = 1, .host_slots = 4, .host_slots_taken = 4};
  for (const Case& one : std::initializer_list<Case>{
           {"", full, kNone},
           {held, {}, kReadyWorker},
           {R"("running":900,"queued":3,"waits":900,"waitMilliseconds":9000)", full, kNone},
           {queue, full, kWorkers},
           {queue, {.workers = 1, .without_batch_slot = 40}, kBatchSlots},
           {R"("running":50)", {.workers = 1, .waiting_in_engines = 40}, kWorkers},
           {R"("arrived":100,"loaded":60)", full, kHostSlots},
           {R"("arrived":100,"loaded":60)", {.workers = 1, .host_slots = 99}, kNone},
           {held, full, kHostSlots},
           {held, {.workers = 1, .host_slots = 4, .host_slots_taken = 4, .downloads = 1}, kNone},
           {R"("running":50,"ended":{"ok":10,"busy":90})", full, kWorkers}}) {
    EXPECT_EQ(load_of(recent(one.requests), one.workers).shortage, one.shortage) << one.requests;
  }
  EXPECT_EQ(
      load_of(recent(queue),
              {.workers = 2, .waiting_in_engines = 3, .kv_caches = 2, .kv_cache_percent = 150}),
      (Load{5, 43, 4, 0.75, kWorkers}));
}

class ReportedFleet : public ObservedCluster {
 protected:
  ReportedFleet() {
    put_worker("w0");
    pods.answer("w0/v1/loras", R"({"loras":{}})");
    for (const char* name : {"a", "b", "c", "d", "e"}) {
      put_model(name, decode_json(R"({"observedGeneration":1,"readyEndpoints":1,"totalEndpoints":1,
          "endpoints":[{"podName":"w0","ready":true}],"conditions":[
          {"type":"Ready","status":"True","reason":"Ready","observedGeneration":1},
          {"type":"EndpointsReady","status":"True","reason":"AllEndpointsReady"}]})")
                          .value());
    }
  }

  void report(const std::string& gateway, WallTime since,
              std::vector<telemetry::ModelActivity> models) {
    put_gateway(gateway);
    pods.answer(gateway + "/metrics", "");
    pods.answer(
        gateway + "/activity",
        telemetry::encode_activity({.since = since, .bases = {{"base", std::move(models)}}}));
  }

  View look() {
    loop.run_for(1min);
    return *loop.await(observer.complete_view());
  }

  const WallTime later = std::chrono::floor<std::chrono::seconds>(loop.wall()) + 10s;
  const telemetry::RecentRequests failing = recent(R"("ended":{"worker_error":3})");
};

TEST_F(ReportedFleet, SumsTheGatewaysAndNamesTheModel) {
  report("g0", later - 1h, {{"a", later, failing}, {"b", later}});
  report("g1", later, {{"a", later + 5s, recent(R"("ended":{"ok":1})")}});
  const View view = look();
  ASSERT_EQ(view.attention.size(), 1);
  EXPECT_EQ(view.attention[0].name, "a");
  EXPECT_EQ(view.attention[0].summary, "Of 4 recent requests, 3 failed.");
  EXPECT_EQ(view.attention[0].severity, Attention::Severity::kError);
  EXPECT_EQ(view.models[0].health, Health::kDegraded);
  EXPECT_EQ(view.models[0].last_used, later + 5s);
  EXPECT_EQ(view.models[2].watched_since, later);
  EXPECT_EQ(view.bases[0].unused_adapters, 3);
}

TEST_F(ReportedFleet, SaysThatRefusalsHaveEndedOnlyIfTheModelHasJustBecomeReady) {
  const telemetry::RecentRequests refused = recent(R"("ended":{"unavailable":9})");
  report("g0", later, {{"a", later, refused}, {"b", later, refused}, {"c", later, failing}});
  for (const char* name : {"a", "c"}) {
    put_model(name, decode_json(fmt::format(R"({{"observedGeneration":1,"readyEndpoints":1,
        "totalEndpoints":1,"endpoints":[{{"podName":"w0","ready":true}}],"conditions":[
        {{"type":"Ready","status":"True","reason":"Ready","lastTransitionTime":"{}"}}]}})",
                                            format_time(later + 40s)))
                        .value());
  }
  const View view = look();
  EXPECT_EQ(view.models[0].health, Health::kReady);
  EXPECT_EQ(view.models[1].health, Health::kDegraded);
  EXPECT_EQ(view.models[2].health, Health::kDegraded);
  ASSERT_EQ(view.attention.size(), 3);
  EXPECT_EQ(view.attention[2].severity, Attention::Severity::kWarning);
  EXPECT_EQ(view.attention[2].summary,
            "Of 9 recent requests, 9 were refused. They came while the model was not ready. That "
            "has ended.");
}

TEST_F(ReportedFleet, NamesManyModelsInOneItem) {
  report(
      "g0", later,
      {{"a", later, failing}, {"b", later, failing}, {"c", later, failing}, {"e", later, failing}});
  const View view = look();
  ASSERT_EQ(view.attention.size(), 1);
  EXPECT_THAT(view.attention[0].summary, HasSubstr("4 of its adapters: a, b, c and e."));
}

TEST_F(ReportedFleet, ClaimsNothingThatAGatewayCannotTell) {
  report("g0", later, {});
  EXPECT_TRUE(look().sees_requests);
  report("silent", later, {});
  pods.answers.erase("silent/activity");
  View view = look();
  EXPECT_FALSE(view.sees_requests);
  EXPECT_EQ(view.bases[0].unused_adapters, 0);
  pods.answer("silent/metrics", "<html>");
  pods.answers.erase("g0/metrics");
  view = look();
  ASSERT_EQ(view.attention.size(), 2);
  EXPECT_THAT(view.attention[1].message, HasSubstr("No gateway answers for a, b, c, d and e."));
}

TEST_F(ReportedFleet, NamesAnEngineThatIsDown) {
  pods.answers["w0/v1/loras"] = [](http::Request& /*request*/) {
    http::Response response = http::text_response(500, "{}");
    response.headers.set(telemetry::kEngineReportHeader,
                         telemetry::encode_engine_report({"http://gpu:8000", true, true}));
    return response;
  };
  EXPECT_EQ(look().attention.at(0).summary, "The engine at http://gpu:8000 refuses connections.");
}

TEST_F(ReportedFleet, DistrustsStatusesWithoutAnOperator) {
  const auto missing = [] -> Async<std::optional<Attention>> {
    co_return Attention{.subject = Attention::Subject::kOperator};
  };
  Observer checking(services, {.ns = "ns", .check_operator = missing});
  checking.start();
  put_worker("w1");
  pods.answer("w1/v1/loras", R"({"loras":{}})");
  api.remove("pods", "ns", "w0");
  const auto view = loop.await(checking.complete_view());
  loop.await(checking.stop());
  EXPECT_EQ(view->attention.at(0).subject, Attention::Subject::kOperator);
  EXPECT_EQ(view->models.at(0).summary, "The workers that held it are gone.");
}

TEST_F(ReportedFleet, TellsLongAnswersFromRequestsThatNoEngineHas) {
  report("g0", later, {{"a", later, recent(R"("running":9,"silent":9)")}});
  for (const std::uint32_t running : {9U, 0U}) {
    pods.answers["w0/v1/loras"] = [running](http::Request& /*request*/) {
      http::Response response = http::text_response(200, R"({"loras":{}})");
      response.headers.set(telemetry::kEngineReportHeader,
                           telemetry::encode_engine_report({.running = running}));
      return response;
    };
    EXPECT_EQ(look().attention.empty(), running > 0);
  }
}

TEST_F(ReportedFleet, NamesATenantAtItsLimitAndItsModel) {
  report("g0", later, {});
  pods.answer("g0/activity",
              telemetry::encode_activity(
                  {.tenants = {{"small", "a", recent(R"("ended":{"ok":1,"limited":9})")}}}));
  EXPECT_EQ(look().attention.at(0).summary,
            "Of 10 recent requests, 9 were refused. It last used a.");
}

TEST_F(ReportedFleet, KnowsWhileTheTrafficLacksAGateway) {
  report("g0", later, {});
  const auto subscription = observer.subscribe();
  loop.run_for(5s);
  report("g1", later, {});
  loop.run_for(500ms);
  EXPECT_TRUE(observer.view()->traffic && !observer.view()->has_all_traffic);
  loop.run_for(2s);
  EXPECT_TRUE(observer.view()->has_all_traffic);
}

}  // namespace
}  // namespace dynamod::view
