// Workers stop after a quiet time and return for a request. idle_rules.h applies throughout.
#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/document/json.h"
#include "base/result.h"
#include "base/system/clock.h"
#include "http/message.h"
#include "kinds/model/assessment.h"
#include "kinds/worker/idle_state.h"
#include "sim/gateway/batch_scheduler.h"
#include "sim/gateway/environment.h"
#include "sim/gateway/models.h"
#include "sim/gateway/source.h"
#include "sim/gateway/traffic.h"
#include "sim/graph/deployments.h"
#include "sim/graph/graph_cluster.h"
#include "sim/graph/idle_rules.h"
#include "sim/seeds.h"

namespace dynamod::sim {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr std::array kIdleNames = {kBaseModel, "all", "replicas", "demand", "team/used"};

class IdleSim : public GraphTest {
 protected:
  void SetUp() override {
    annotate_graph(kinds::kIdleAfterAnnotation, fmt::format("{}s", kIdleAfter.count()));
    GraphTest::SetUp();
    models.create("all", kOnEveryWorker);
    models.create("replicas", replicas(1));
    models.create("demand", kOnDemandOnly);
    const std::string weights = models.copy_to_folder("team/used");
    ASSERT_TRUE(serves(30s));
    ASSERT_EQ(ask("team/used"), weights);
    ASSERT_TRUE(serves(30s));
  }

  std::string any_name() { return kIdleNames.at(environment.below(kIdleNames.size())); }

  void ask_all(Duration start_wait = {}) {
    for (const char* name : kIdleNames) send(name, start_wait);
  }

  // Makes the calls that must not count as use.
  void make_small_talk() {
    EXPECT_EQ(call("/health", "").status, 200);
    EXPECT_THAT(call("/v1/models", kClientKey).body, HasSubstr(R"("replicas")"));
    EXPECT_EQ(call("/v1/completions", "", "all").status, 401);
    EXPECT_EQ(call("/v1/completions", "wrong", "team/other").status, 401);
    EXPECT_EQ(call("/v1/completions", kClientKey, "unknown").status, 404);
  }

  // Reads one stream, and returns the longest time for which its connection was silent.
  Duration longest_silence_of_a_stream() {
    RequestEntry entry(environment, "all", "any");
    http::Request request{
        .method = "POST",
        .target = "/v1/completions",
        .headers = {{"x-api-key", kClientKey}},
        .body = http::text_body(R"({"model":"all","prompt":"Hello","stream":true})")};
    const Url gateway = url_of(any_gateway().address());
    SteadyTime heard_at = now();
    const Result<http::Response> response =
        environment.loop.await(connections.send(gateway, std::move(request), {}));
    Duration longest = {};
    std::string text;
    while (response) {
      const Result<std::optional<std::string>> piece =
          environment.loop.await(response->body->next());
      longest = std::max(longest, now() - std::exchange(heard_at, now()));
      if (!piece || !*piece) break;
      text += **piece;
    }
    EXPECT_THAT(text, HasSubstr("data: [DONE]"));
    EXPECT_THAT(text, ::testing::Not(HasSubstr(R"("error")")));
    entry.note_answer();
    return longest;
  }
};

TEST_P(IdleSim, HealthChecksListsIntervalsAndStrangersAreNoUse) {
  models.patch_spec("all", {{"source", json::object{{"interval", "10s"}}}});
  for (const SteadyTime end = now() + kIdleLimit; now() < end; pass(500ms)) make_small_talk();
  ASSERT_TRUE(sleeps(0s));
  for (const SteadyTime end = now() + 3min; now() < end; pass(5s)) make_small_talk();
  EXPECT_TRUE(is_asleep());
  EXPECT_EQ(rules.stops(), 1);
  for (const std::string& name : models.live_names())
    EXPECT_EQ(kinds::assess(models.get(name)).health, kinds::Health::kIdle) << name;
}

TEST_P(IdleSim, ARequestThatRacesTheStopIsAnswered) {
  ASSERT_EQ(ask("all"), models.latest_digest("all"));
  const SteadyTime answered_at = now();
  ASSERT_TRUE(environment.loop.run_until([&] { return rules.stops() > 0; }, kIdleLimit));
  const Duration stop_time = now() - answered_at;
  for (int round = 0; round < 12 && !HasFailure(); ++round) {
    send(any_name());
    ASSERT_THAT(finish_requests(), IsEmpty());
    ASSERT_TRUE(serves(30s));
    ASSERT_EQ(ask(kBaseModel), "base");
    const std::size_t stops = rules.stops();
    if (round % 2 == 0) {
      pass(stop_time + environment.between(-1500ms, 500ms));
    } else {
      ASSERT_TRUE(environment.loop.run_until([&] { return rules.stops() > stops; }, kIdleLimit));
      pass(environment.between(0ms, environment.chance(50) ? 50ms : 1500ms));
    }
  }
}

// Each round kills the operator one write later, until a stop and a wake need fewer writes.
TEST_P(IdleSim, TheOperatorMayDieAtEachStep) {
  for (std::size_t write = 1; !is_kill_pending(); ++write) {
    SCOPED_TRACE(fmt::format("the operator dies at write {}", write));
    kill_operator_after(write);
    ASSERT_TRUE(sleeps(kIdleLimit + kControlPlaneRecovery));
    send(any_name());
    ASSERT_THAT(finish_requests(), IsEmpty());
    ASSERT_TRUE(serves(kControlPlaneRecovery));
  }
}

TEST_P(IdleSim, WakingAddsAtMostTwoSecondsToTheStart) {
  ASSERT_TRUE(sleeps());
  pass(environment.between(0s, 30s));
  ask_all();
  const SteadyTime asked_at = now();
  ASSERT_TRUE(environment.loop.run_until([&] { return !kubelets.running().empty(); }, 1min));
  // The simulated Deployment controller takes up to 800 ms of this.
  EXPECT_LT(now() - asked_at, 2s + 800ms);
  EXPECT_THAT(finish_requests(), IsEmpty());
}

TEST_P(IdleSim, WorkersReturnAtTheCountThatTheSpecHasThen) {
  for (const int count : {3, 1}) {
    ASSERT_TRUE(sleeps());
    scale_workers(count);
    pass(20s);
    EXPECT_TRUE(is_asleep());
    ask_all();
    EXPECT_THAT(finish_requests(), IsEmpty());
    ASSERT_TRUE(serves(kIdleAfter / 2));
  }
}

TEST_P(IdleSim, ZeroReplicasThatTheUserChoseAreNotWoken) {
  if (environment.chance(50)) ASSERT_TRUE(sleeps());
  rules.graph_stays_ready = rules.models_stay_ready = false;
  rules.allow_wake();
  scale_workers(0);
  pass(10s);
  // The last workers still answer while they stop.
  const auto are_gone = [&] { return std::ranges::all_of(kubelets.pods(), &WorkerPod::is_gone); };
  ASSERT_TRUE(eventually(are_gone, 20s));
  const std::size_t pods = kubelets.pods().size();
  const SteadyTime asked_at = now();
  EXPECT_THAT(ask("all"), HasSubstr(": 503 "));
  EXPECT_LT(now() - asked_at, 35s);
  EXPECT_EQ(kubelets.pods().size(), pods);
  EXPECT_EQ(idle_condition(), "False ScaledToZero");
  scale_workers(1);
  ask_all();
  EXPECT_THAT(finish_requests(), IsEmpty());
}

TEST_P(IdleSim, WorkersStayWhileAGatewayIsUnreachable) {
  const GraphPod& pod = *deployments.gateway_pods().front();
  hide_gateway(pod);
  pass(2min);
  EXPECT_EQ(rules.stops(), 0);
  EXPECT_EQ(idle_condition(), "False GatewayUnreachable");
  reveal_gateway(pod);
  ASSERT_TRUE(sleeps(kIdleLimit + 10s));

  hide_gateway(pod);
  EXPECT_EQ(traffic.ask(*pod.gateway, "demand"), models.latest_digest("demand"));
}

TEST_P(IdleSim, WorkersStayForALongAnswerEvenOnAGatewayThatDrains) {
  GraphPod& pod = *deployments.gateway_pods().front();
  traffic.send(*pod.gateway, {.model = any_name(),
                              .is_streamed = environment.chance(50),
                              .tokens = std::size_t{180} * kTokensPerSecond});
  pass(1min);
  rules.graph_stays_ready = false;
  deployments.delete_pod(pod);
  EXPECT_THAT(finish_requests(), IsEmpty());
  EXPECT_EQ(rules.stops(), 0);
  EXPECT_TRUE(sleeps());
}

TEST_P(IdleSim, RequestsWaitForAStartOfTenMinutes) {
  ASSERT_TRUE(sleeps());
  deployments.start_time = 20min;
  ask_all(20min);
  EXPECT_LT(longest_silence_of_a_stream(), 60s);
  EXPECT_THAT(finish_requests(), IsEmpty());
}

TEST_P(IdleSim, RequestsWaitForAGpuButAnAbandonedWakeDoesNot) {
  ASSERT_TRUE(sleeps());
  deployments.obstacle = Obstacle::kNoGpu;
  traffic.send_and_leave(any_gateway(), {.model = "all"}, 20s);
  pass(20s);
  EXPECT_FALSE(rules.is_idle());
  ASSERT_TRUE(sleeps());

  ask_all(5min);
  pass(5min);
  deployments.obstacle = Obstacle::kNone;
  EXPECT_THAT(finish_requests(), IsEmpty());
}

TEST_P(IdleSim, AStartThatCannotSucceedEndsTheWaitAndHealsByItself) {
  ASSERT_TRUE(sleeps());
  rules.graph_stays_ready = rules.models_stay_ready = false;
  deployments.obstacle = Obstacle::kNoImage;
  EXPECT_THAT(ask("all"), HasSubstr(": 503 "));
  EXPECT_EQ(idle_condition(), "False WakeFailed");
  deployments.obstacle = Obstacle::kNone;
  ask_all();
  EXPECT_THAT(finish_requests(), IsEmpty());
  EXPECT_TRUE(sleeps(kIdleLimit + 10s));
}

TEST_P(IdleSim, AnIdleGraphStaysIdleAcrossRestartsAndOutages) {
  ASSERT_TRUE(sleeps());
  const std::size_t pods = kubelets.pods().size();
  restart_operator();
  pass(40s);
  begin_api_outage();
  pass(30s);
  end_api_outage();
  store.is_down = true;
  pass(kControlPlaneRecovery);
  store.is_down = false;
  rules.graph_stays_ready = false;
  for (GraphPod* pod : deployments.gateway_pods()) deployments.crash_gateway(*pod);
  pass(30s);
  for (GraphPod* pod : deployments.gateway_pods()) deployments.delete_pod(*pod);
  pass(30s);
  EXPECT_EQ(kubelets.pods().size(), pods);
  ASSERT_TRUE(sleeps(0s));
  make_small_talk();
  ask_all();
  EXPECT_THAT(finish_requests(), IsEmpty());
}

TEST_P(IdleSim, AnEditOfAModelWakesTheWorkersOnce) {
  for (const char* name : {"all", "demand"}) {
    ASSERT_TRUE(sleeps());
    rules.models_stay_ready = false;
    rules.allow_wake();
    models.update_source(name);
    ASSERT_TRUE(serves(30s));
    ASSERT_TRUE(sleeps());
    EXPECT_EQ(ask(name), models.latest_digest(name));
  }
}

TEST_P(IdleSim, ACanaryKeepsItsShareOfTheRequestsThatWakeTheWorkers) {
  const std::string canary = store.current(models.start_canary("all", 100))->digest;
  pass(5s);
  ASSERT_EQ(ask("all"), canary);
  ASSERT_TRUE(sleeps());
  EXPECT_EQ(ask("all"), canary);
}

TEST_P(IdleSim, RemovingTheAnnotationWakesTheWorkersForGood) {
  ASSERT_TRUE(sleeps());
  rules.allow_wake();
  annotate_graph(kinds::kIdleAfterAnnotation, "");
  ASSERT_TRUE(serves(1min));
  rules.graph_stays_ready = false;  // The gateways are replaced once the workers are awake.
  pass(3 * kIdleLimit);
  EXPECT_TRUE(is_serving());
  EXPECT_EQ(idle_condition(), " ");
}

// The caches have ended with the pods, so the old files exist nowhere.
TEST_P(IdleSim, AFolderThatChangedDuringTheNightAnswersWithItsNewFiles) {
  ASSERT_TRUE(sleeps());
  const std::string overwritten = models.copy_to_folder("team/used");
  pass(environment.between(0s, 3min));
  rules.models_stay_ready = false;
  EXPECT_EQ(ask("team/used"), overwritten);

  ASSERT_TRUE(sleeps());
  const std::string added = models.copy_to_folder("team/new");
  EXPECT_EQ(ask("team/new"), added);

  ASSERT_TRUE(sleeps());
  EXPECT_THAT(ask("team/missing"), HasSubstr(": 404 "));
  EXPECT_THAT(objects_of("team/missing"), IsEmpty());
}

TEST_P(IdleSim, WorkersStayForALastGoodVersionThatOnlyTheirCachesHave) {
  const std::string good = models.latest_digest("all");
  rules.models_stay_ready = false;
  models.overwrite_source("all", Content::kNotFinite);
  models.request_reconcile("all");
  pass(3 * kIdleLimit);
  EXPECT_EQ(idle_condition(), "False OnlyInCache");
  EXPECT_EQ(ask("all"), good);
  models.update_source("all");
  EXPECT_TRUE(sleeps(kIdleLimit + 10s));
}

DYNAMOD_SIM_WORKLOAD(IdleSim);

// A client with an operator's name makes the writes that a faulty operator would.
class IdleRulesSim : public IdleSim {
 protected:
  void SetUp() override {
    IdleSim::SetUp();
    operators.back()->kill();
  }

  void write(const std::string& resource, const std::string& name, const std::string& patch) {
    const char* version = resource.starts_with("dynamomodels") ? "v1alpha1" : "v1beta1";
    const std::size_t slash = std::min(resource.find('/'), resource.size());
    http::Request request{
        .method = "PATCH",
        .target = fmt::format("/apis/nvidia.com/{}/namespaces/prod/{}/{}{}", version,
                              resource.substr(0, slash), name, resource.substr(slash)),
        .headers = {{"Content-Type", "application/merge-patch+json"}},
        .body = http::text_body(patch)};
    request.peer = "op-faulty";
    EXPECT_EQ(environment.loop.await(environment.api.handle(std::move(request)))->status, 200);
  }

  void set_state(const std::string& state) {
    for (const json::value& one : environment.api.all("dynamocomponentdeployments")) {
      if (string_at(one, "spec.type") == "frontend") continue;
      write("dynamocomponentdeployments", string_at(one, "metadata.name"),
            fmt::format(R"({{"metadata":{{"annotations":{{"{}":"{}"}}}},"spec":{{"replicas":0}}}})",
                        kinds::kIdleStateAnnotation, state));
    }
  }
};

TEST_P(IdleRulesSim, EachRuleCanFail) {
  const auto expect_violation = [&](const char* text) {
    EXPECT_THAT(environment.take_violations(), ElementsAre(HasSubstr(text)));
  };
  ASSERT_EQ(ask(kBaseModel), "base");
  pass(kIdleAfter / 2);
  set_state("Idle");
  expect_violation("stop too early");
  pass(kIdleAfter);
  set_state("Waking");
  expect_violation("wake without a request");
  hide_gateway(*deployments.gateway_pods().front());
  pass(kIdleAfter);
  set_state("Idle");
  expect_violation("gateway is unreachable");
  write("dynamomodels/status", "all", R"({"status":{"conditions":[]}})");
  expect_violation("no longer Ready");
  write("dynamographdeployments/status", "graph", R"({"status":{"conditions":[]}})");
  expect_violation("graph is not Ready");
  rules.graph_stays_ready = false;
  write("dynamographdeployments", "graph", R"({"spec":{"components":[]}})");
  expect_violation("changed the graph");
}

DYNAMOD_SIM_WORKLOAD(IdleRulesSim);

}  // namespace
}  // namespace dynamod::sim
