// The observer against a scripted cluster, in virtual time.
#include "ui/view/observer.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "base/seconds.h"
#include "ui/view/cluster_fixture.h"

namespace dynamod::view {

namespace {

using namespace std::chrono_literals;
using Observing = ObservedCluster;

constexpr const char* kOneAdapter = R"({"loras":{"a":1},"hostSlots":8})";

TEST_F(Observing, AsksPodsOnlyWhileThereIsASubscription) {
  put_worker("w0");
  pods.answer("w0/v1/loras", kOneAdapter);
  loop.run_for(1min);
  EXPECT_EQ(pods.calls, 0);
  const auto view = loop.await(observer.complete_view());
  EXPECT_TRUE(view->is_complete);
  EXPECT_EQ(view->workers.at(0).slots.host, 8);
  loop.run_for(1min);
  EXPECT_EQ(pods.calls, 1);

  pods.answer("w0/v1/loras", R"({"loras":{}})");
  EXPECT_EQ(loop.await(observer.complete_view())->workers.at(0).kept, 0);
}

TEST_F(Observing, IsNotDelayedByPodsThatHang) {
  for (int i = 0; i < 40; ++i) put_worker(fmt::format("hung{}", i));
  put_worker("w0");
  pods.answer("w0/v1/loras", kOneAdapter);
  const auto subscription = observer.subscribe();
  loop.run_for(500ms);
  EXPECT_TRUE(observer.view()->workers.back().is_live);
  EXPECT_FALSE(observer.view()->is_complete);
  const auto view = loop.await(observer.complete_view(), 5s);
  EXPECT_EQ(view->attention_total, 40);
  EXPECT_TRUE(view->workers[0].problem.contains("no answer within"));
}

TEST_F(Observing, LimitsItsRequestsToManyWorkers) {
  for (int i = 0; i < 200; ++i) {
    put_worker(fmt::format("w{}", i));
    pods.answer(fmt::format("w{}/v1/loras", i), kOneAdapter);
  }
  const auto subscription = observer.subscribe();
  loop.run_for(19s);
  EXPECT_EQ(pods.calls, 400);
}

TEST_F(Observing, FollowsADownloadClosely) {
  const auto fetched = [this](int bytes) {
    pods.answer("w0/v1/loras",
                fmt::format(R"({{"loras":{{}},"adapters":[{{"name":"a","state":"Fetching",
                                 "bytesDone":{}}}]}})",
                            bytes));
    loop.run_for(500ms);
    return observer.view()->models.at(0).copies.at(0).bytes_done;
  };
  put_worker("w0");
  pods.answer("w0/v1/loras", kOneAdapter);
  const auto subscription = observer.subscribe();
  loop.run_for(500ms);
  put_model("a", decode_json(R"({"endpoints":[{"podName":"w0","reason":"Loading"}]})").value());
  EXPECT_EQ(fetched(10), 10);
  EXPECT_EQ(fetched(20), 20);
}

TEST_F(Observing, MeasuresTrafficAndKeepsItsHistory) {
  put_gateway("g");
  pods.answers["g/metrics"] = [this](http::Request& /*request*/) {
    return http::text_response(
        200, fmt::format("dynamod_gateway_adapter_requests_total{{model=\"a\"}} {}",
                         loop.now().time_since_epoch() / 100ms));
  };
  const auto subscription = observer.subscribe();
  std::shared_ptr<const View> view;
  while (loop.now() < SteadyTime(6min)) view = loop.await(subscription->next());
  EXPECT_DOUBLE_EQ(view->traffic.value().models.at(0).all.requests_per_second, 10);
  const auto history = observer.traffic_history({"ns", "a", "base"});
  ASSERT_GT(history.size(), 100);
  EXPECT_LE(history.back().time - history.front().time, 5min);
}

TEST_F(Observing, KeepsTheTrafficOfNamesakesOnTwoBaseModelsApart) {
  for (const auto& [base, per_second] : {std::pair("llama", 10), std::pair("qwen", 2)}) {
    const std::string gateway = fmt::format("{}-gateway", base);
    put_gateway(gateway);
    pods.answer(gateway + "/activity", telemetry::encode_activity({.bases = {{base, {{"a"}}}}}));
    pods.answers[gateway + "/metrics"] = [this, rate = per_second](http::Request& /*request*/) {
      return http::text_response(
          200, fmt::format("dynamod_gateway_adapter_requests_total{{model=\"a\"}} {0}\n"
                           "dynamod_gateway_version_requests_total"
                           "{{model=\"a\",version=\"stable\"}} {0}",
                           rate * to_seconds(loop.now().time_since_epoch())));
    };
  }
  const auto subscription = observer.subscribe();
  std::shared_ptr<const View> view;
  while (loop.now() < SteadyTime(30s)) view = loop.await(subscription->next());
  const std::vector<ModelTraffic>& models = view->traffic.value().models;
  ASSERT_EQ(models.size(), 2);
  EXPECT_NEAR(models[0].all.requests_per_second, 10, 0.01);
  EXPECT_NEAR(models[1].all.requests_per_second, 2, 0.01);
  for (const ModelTraffic& model : models) {
    const auto history = observer.traffic_history({"ns", "a", model.base});
    ASSERT_FALSE(history.empty());
    EXPECT_NEAR(history.back().stable.requests_per_second, model.base == "llama" ? 10 : 2, 0.01);
  }
  EXPECT_TRUE(observer.traffic_history({"ns", "a", "mistral"}).empty());
}

TEST_F(Observing, SumsWhatTheGatewaysHaveCountedBeforeItLooked) {
  const auto period = [](std::uint64_t requests) {
    telemetry::PeriodTotals totals;
    totals[telemetry::Ended::kRequests] = requests;
    return totals;
  };
  put_model("a");
  const telemetry::ModelActivity used{.name = "a", .last_used = loop.wall() + 1s, .requests = 7};
  telemetry::Activity activity{.bases = {{"base", {used}}}, .past = {period(5)}};
  for (const std::string gateway : {"younger", "older"}) {
    put_gateway(gateway);
    pods.answer(gateway + "/metrics", "");
    pods.answer(gateway + "/activity", telemetry::encode_activity(activity));
    activity.past = {period(10), period(30), period(15)};
  }
  const auto view = loop.await(observer.complete_view());
  EXPECT_EQ(view->models.at(0).requests, 14);
  EXPECT_EQ(view->past_traffic, (std::vector<Rates>{{2}, {4}, {5}}));
}

TEST_F(Observing, CoalescesChangesAndRepeatsAnUnchangedView) {
  loop.run_for(1s);
  const auto subscription = observer.subscribe();
  (void)loop.await(subscription->next());
  for (int i = 0; i < 50; ++i) put_model(fmt::format("m{}", i));
  EXPECT_EQ(loop.await(subscription->next(), 300ms)->models.size(), 50);
  EXPECT_EQ(loop.await(subscription->next(), 5s)->models.size(), 50);
}

TEST_F(Observing, KeepsItsDataWhileDisconnectedAndRecovers) {
  put_model("a");
  put_worker("w0");
  pods.answer("w0/v1/loras", kOneAdapter);
  const auto subscription = observer.subscribe();
  loop.run_for(11s);
  const WallTime lost = loop.wall();
  api.set_stopped(true);
  pods.refusal = Error{Error::Kind::kUnavailable, "refused"};
  loop.run_for(1min);
  const auto view = observer.view();
  EXPECT_EQ(view->connection.state, Connection::State::kDisconnected);
  EXPECT_EQ(view->connection.data_from, lost);
  EXPECT_EQ(view->models.size(), 1);
  EXPECT_EQ(view->workers.at(0).kept, 1);

  api.set_stopped(false);
  put_model("b");
  loop.run_for(10s);
  EXPECT_EQ(observer.view()->connection, Connection{Connection::State::kConnected});
  EXPECT_EQ(observer.view()->models.size(), 2);
}

TEST_F(Observing, ReportsAChangeThatNoOperatorSees) {
  const auto report = [this](int generation) {
    json::value status =
        decode_json(R"({"conditions":[{"type":"Ready","status":"True"}]})").value();
    status.get_object()["observedGeneration"] = generation;
    api.patch("dynamomodels", "ns", "a", {{"status", status}});
    loop.run_for(1s);
  };
  put_worker("w0");
  pods.answer("w0/v1/loras", R"({"loras":{}})");
  put_model("a");
  report(1);
  api.patch("dynamomodels", "ns", "a", {{"spec", {{"modelName", "b"}}}});
  loop.run_for(5s);
  EXPECT_EQ(observer.view()->models.at(0).reason, "Pending");
  EXPECT_TRUE(observer.view()->attention.empty());

  Observer late{services, {.ns = "ns"}};  // as in `status`, which cannot know the change's age
  late.start();
  EXPECT_EQ(loop.await(late.complete_view(), 6s)->attention_total, 1);
  loop.await(late.stop());

  loop.run_for(10s);
  EXPECT_EQ(observer.view()->models.at(0).reason, "ChangeNotSeen");
  EXPECT_EQ(observer.view()->attention_total, 1);
  report(2);
  EXPECT_TRUE(observer.view()->attention.empty());

  // A change just before `status` raises no alarm, and the operator's report ends the wait.
  api.patch("dynamomodels", "ns", "a", {{"spec", {{"modelName", "c"}}}});
  Observer early{services, {.ns = "ns"}};
  early.start();
  loop.run_for(1s);
  EXPECT_EQ(early.view()->models.at(0).reason, "Pending");
  report(3);
  EXPECT_EQ(loop.await(early.complete_view(), 1s)->attention_total, 0);
  loop.await(early.stop());
}

TEST_F(Observing, NamesAMissingPermissionForModels) {
  api.add_fault({.resource = "dynamomodels", .times = 1000, .status = 403});
  const Connection connection = loop.await(observer.complete_view(), 1s)->connection;
  EXPECT_EQ(connection.state, Connection::State::kForbidden);
  EXPECT_TRUE(connection.message.contains("watch dynamomodels.nvidia.com in namespace ns"));
}

TEST_F(Observing, ShowsNoWorkersBeforeTheGatewaysAreListed) {
  api.add_fault({.resource = "dynamomodels", .times = 1000, .status = 403});
  api.add_fault({.resource = "pods", .delay = 1ms});
  api.add_fault({.resource = "pods", .delay = 3s});
  put_worker("w0");
  put_gateway("g");
  const auto subscription = observer.subscribe();
  loop.run_for(1s);
  EXPECT_TRUE(observer.view()->workers.empty());
  loop.run_for(4s);
  EXPECT_EQ(observer.view()->workers.size(), 1);
  EXPECT_EQ(observer.view()->gateways.size(), 1);
}

TEST_F(Observing, ShowsModelsWithoutThePermissionForPods) {
  api.add_fault({.resource = "pods", .times = 1000, .status = 403});
  put_model("a");
  const auto view = loop.await(observer.complete_view(), 1s);
  EXPECT_EQ(view->models.size(), 1);
  EXPECT_TRUE(view->notices.at(0).contains("list and watch pods"));
}

TEST_F(Observing, StopsAskingWithoutThePermissionToForwardPorts) {
  for (int i = 0; i < 40; ++i) put_worker(fmt::format("w{}", i));
  pods.refusal = Error{Error::Kind::kForbidden, "forbidden"};
  const auto subscription = observer.subscribe();
  loop.run_for(20s);
  const auto view = observer.view();
  EXPECT_TRUE(view->is_complete);
  EXPECT_TRUE(view->notices.at(0).contains("pods/portforward"));
  EXPECT_TRUE(view->attention.empty());
  EXPECT_LT(pods.calls, 40);
}

TEST_F(Observing, WaitsForTheCrd) {
  api.withdraw("dynamomodels");
  EXPECT_EQ(loop.await(observer.complete_view(), 1s)->connection.state,
            Connection::State::kNotInstalled);
  api.serve(kScriptedModels);
  loop.run_for(5s);
  EXPECT_EQ(observer.view()->connection.state, Connection::State::kConnected);
}

}  // namespace

}  // namespace dynamod::view
