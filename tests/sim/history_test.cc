// Replaced sources are recorded, and workers serve the last good version while an update fails.
#include <algorithm>
#include <list>
#include <map>
#include <string>

#include <fmt/format.h>

#include "controllers/model/state/record.h"
#include "kinds/model/source_history.h"
#include "kinds/model/source_policy.h"
#include "kube/decode.h"
#include "sim/scripted_agent.h"
#include "sim/sim_test.h"

namespace dynamod::sim {
namespace {

using namespace std::chrono_literals;
using kinds::kHistoryAnnotation;

// Declared before the cluster, whose coroutines use them until it is destroyed.
struct HistoryWorld {
  AgentScript script;
  std::list<ScriptedAgent> agents;
  kinds::CurrentSourcePolicy policy;
};

// A source is named by one character. Those in kMissingSources do not exist.
class HistorySim : protected HistoryWorld, public SimTest {
 protected:
  static constexpr std::string_view kMissingSources = "uvwxyz";

  HistorySim() { cluster.operator_options.source_policy = &policy; }

  static std::string uri_of(char source) { return fmt::format("s3://adapters/{}", source); }

  void add_workers(std::size_t count, bool has_agent = false) {
    PodOptions options = loading_for(200ms);
    options.worker.is_agent = has_agent;
    if (has_agent) options.command = {"dynamod", "agent"};
    for (std::size_t i = 0; i < count; ++i) {
      const PlayedPod& pod = cluster.nodes.add_pod(fmt::format("w-{}", workers_++), options);
      if (has_agent)
        cluster.net.listen(pod.address(), agents.emplace_back(cluster.loop, script, *pod.worker));
      for (const char source : kMissingSources) {
        script.missing_uris.insert(uri_of(source));
        pod.worker->fake().set_source(uri_of(source),
                                      {.kind = testing::FakeSource::Kind::kMissing});
      }
    }
  }

  void patch_model(const json::value& patch, const std::string& name = "m") {
    cluster.api.patch("dynamomodels", kNamespace, name, patch);
    cluster.invariants.note_spec(name);
  }

  void annotate(std::string_view key, const json::value& value, const std::string& name = "m") {
    const json::object annotations{{key, value}};
    cluster.api.patch("dynamomodels", kNamespace, name,
                      json::object{{"metadata", json::object{{"annotations", annotations}}}});
  }

  void start(const std::string& spec = "{}") {
    cluster.apply_lora("m", {.name = "m", .uri = uri_of('1')});
    patch_model(json::object{{"spec", json::parse(spec)}});
    cluster.start_operator();
    cluster.run_for(8s);
    ASSERT_THAT(cluster.condition("m", "Ready"), ::testing::StartsWith("True"));
  }

  void update(char source, Duration then = 8s) {
    cluster.edit_uri("m", uri_of(source));
    cluster.run_for(then);
  }

  // The source that each worker holds, or a dot.
  [[nodiscard]] std::string held() const {
    std::string text;
    for (const PlayedPod* pod : cluster.nodes.living())
      text += pod->adapters().contains("m") ? pod->adapters().at("m").back() : '.';
    return text;
  }

  [[nodiscard]] std::string copies() const {
    std::string text = held();
    std::erase(text, '.');
    return text;
  }

  // The recorded sources, oldest first, with a "!" after those that were not served.
  [[nodiscard]] std::string recorded() const {
    std::map<std::int64_t, kinds::PastSource> sources;
    for (const json::value& document : cluster.api.all("controllerrevisions")) {
      std::vector<kube::Problem> problems;
      const auto revision = kube::from_json<kinds::SourceRevision>(document, problems);
      EXPECT_TRUE(sources.emplace(revision.revision, revision.data).second);
    }
    std::string text;
    for (const auto& [number, past] : sources)
      text += past.source.uri.back() + std::string(past.served ? "" : "!");
    return text;
  }

 private:
  std::size_t workers_ = 0;
};

DYNAMOD_SIM_WORKLOAD(HistorySim);

TEST_P(HistorySim, FailedUpdatesNeverPushOutTheLastTwoGoodSources) {
  add_workers(2);
  start();
  EXPECT_EQ(cluster.api.count("list controllerrevisions"), 0U);
  update('2');
  for (const char source : kMissingSources) update(source, 3s);
  EXPECT_EQ(recorded(), "12w!x!y!");
  EXPECT_EQ(held(), "22");
  const std::size_t calls = cluster.posts() + cluster.deletes();
  update('2');
  ASSERT_CONVERGES(1s);
  EXPECT_EQ(cluster.posts() + cluster.deletes(), calls) << "the rollback reloads nothing";
  EXPECT_EQ(recorded(), "12x!y!z!");
}

TEST_P(HistorySim, ChangesWhileNoOperatorRunsRecordTheSourceThatServed) {
  add_workers(1);
  start();
  cluster.kill_operator();
  update('2', 1s);
  update('x', 1s);
  cluster.nodes.restart_container("w-0");
  cluster.start_operator();
  cluster.run_for(8s);
  EXPECT_EQ(recorded(), "1");
  EXPECT_EQ(held(), "1");
}

TEST_P(HistorySim, ACrashAtAnyPointLosesNeitherARecordNorTheLastGoodVersion) {
  add_workers(1);
  start();
  for (std::size_t place = 1;; ++place) {
    SCOPED_TRACE(place);
    cluster.op().kill_at_place(place);
    update('x', 2s);
    const bool died = cluster.op().dead();
    cluster.kill_operator();
    cluster.start_operator();
    cluster.run_for(5s);
    ASSERT_EQ(held(), "1");
    EXPECT_EQ(cluster.ready_of_total("m"), "0/1");
    EXPECT_EQ(recorded(), place == 1 ? "1" : "x!1");
    update('1', 2s);
    ASSERT_CONVERGES(5s);
    if (!died) break;
  }
}

TEST_P(HistorySim, StockWorkersServeTheLastGoodVersionAndRarelyRetry) {
  add_workers(3);
  start();
  update('x');
  add_workers(1);
  cluster.nodes.restart_container("w-2");
  cluster.run_for(4min);
  EXPECT_EQ(held(), "1111");
  EXPECT_EQ(cluster.deletes(), 1U);
  EXPECT_EQ(cluster.ready_of_total("m"), "0/4");
  const kinds::DynamoModelStatus status = cluster.model("m")->status;
  EXPECT_EQ(status.outdated_endpoints, 4);
  for (const kinds::ModelEndpoint& endpoint : status.endpoints)
    EXPECT_EQ(endpoint.source, uri_of('1'));
  cluster.run_for(12min);
  EXPECT_EQ(cluster.deletes(), 3U) << "after 5 and 15 minutes";

  for (const PlayedPod* pod : cluster.nodes.living())
    pod->worker->fake().set_source(uri_of('x'), {});
  annotate(kinds::kReconcileAnnotation, "now");
  ASSERT_CONVERGES(10s);
}

TEST_P(HistorySim, ASecondAttemptAtAnUpdateDoesNotWaitForTheFirstOnesRetry) {
  add_workers(1);
  start();
  update('x');
  update('1');
  cluster.nodes.pod("w-0").worker->fake().set_source(uri_of('x'), {});
  update('x', 3s);
  EXPECT_EQ(held(), "x");
}

TEST_P(HistorySim, AKeptCopyIsReplacedByTheLastGoodVersion) {
  add_workers(4);
  start(R"({"placement":{"policy":"Replicas","replicas":1}})");
  update('x');
  cluster.nodes.delete_pod(fmt::format("w-{}", held().find('1')), 20s);
  cluster.run_for(1min);
  EXPECT_EQ(copies(), "1");
  update('2', 30s);
  EXPECT_EQ(copies(), "2");
  EXPECT_EQ(recorded(), "1x!");
}

TEST_P(HistorySim, AnOnDemandModelKeepsItsAcceptedRevisionWhileTheNewSourceIsUnresolved) {
  add_workers(1, true);
  start(R"({"placement":{"policy":"OnDemand","replicas":1}})");
  update('x');
  script.revision = "r2";
  agents.front().loads.clear();
  cluster.nodes.restart_container("w-0");
  cluster.run_for(8s);
  EXPECT_EQ(held(), "1");
  EXPECT_EQ(string_at(agents.front().loads["m"], "revision"), "r1");
  EXPECT_EQ(cluster.condition("m", "Ready"), "False SourceNotFound");
}

TEST_P(HistorySim, AnOnDemandModelWithoutCopiesHasServedOnceItIsAccepted) {
  add_workers(1, true);
  start(R"({"placement":{"policy":"OnDemand"}})");
  for (const char source : {'2', 'x', '3'}) update(source, 3s);
  EXPECT_EQ(recorded(), "12x!");
}

TEST_P(HistorySim, ANewWorkerGetsTheAcceptedRevisionOfASourceThatMovedToBadContent) {
  script.enforces_terms = true;
  add_workers(2, true);
  start(R"({"source":{"interval":"5s"}})");
  script.engine_refuses = true;
  script.revision = "r2";
  script.digest = "sha256:" + std::string(64, '2');
  cluster.run_for(8s);
  add_workers(1, true);
  const auto is_asked = [&] { return string_at(agents.back().loads["m"], "revision") == "r1"; };
  EXPECT_TRUE(cluster.run_until(is_asked, 8s));
}

TEST_P(HistorySim, ALastGoodSourceIsLoadedOnlyWhileThePolicyAllowsIt) {
  add_workers(1);
  start();
  policy.set({.cluster = {.allow = std::vector{uri_of('x')}}});
  update('x');
  EXPECT_EQ(held(), ".");
  policy.set({});
  cluster.run_for(3s);
  EXPECT_EQ(held(), "1");
}

TEST_P(HistorySim, WithoutPermissionEverythingButTheRecordWorks) {
  cluster.api.add_fault({.resource = "controllerrevisions", .times = 100, .status = 403});
  add_workers(1);
  start();
  update('2', 2s);
  update('x', 2s);
  EXPECT_EQ(held(), "2");
  EXPECT_EQ(recorded(), "");
  EXPECT_TRUE(cluster.has_event("m", "HistoryNotRecorded"));
}

TEST_P(HistorySim, AnUpdateWaitsForItsRecordButNotForever) {
  add_workers(1);
  start();
  cluster.api.add_fault({.verb = "create",
                         .resource = "controllerrevisions",
                         .status = 500,
                         .when = testing::ScriptedFault::When::kAfterEffect});
  update('2');
  EXPECT_FALSE(cluster.has_event("m", "HistoryNotRecorded"));
  cluster.api.add_fault({.resource = "controllerrevisions", .times = 100, .status = 500});
  update('3');
  EXPECT_EQ(held(), "3");
  EXPECT_EQ(recorded(), "1");
  EXPECT_TRUE(cluster.has_event("m", "HistoryNotRecorded"));
}

TEST_P(HistorySim, AnUpgradeAnnotatesModelsAtABoundedRateAndMissesNoChangeMeanwhile) {
  constexpr std::size_t kModels = 60;
  add_workers(1);
  for (std::size_t i = 1; i < kModels; ++i)
    cluster.apply_lora(fmt::format("a-{}", i), {.name = fmt::format("a-{}", i), .base = "other"});
  start();
  cluster.stop_operator();
  for (const json::value& model : cluster.api.all("dynamomodels"))
    annotate(kinds::kHistoryAnnotation, nullptr, string_at(model, "metadata.name"));
  cluster.api.reset_counts();
  const auto patches = [&] { return cluster.api.count("patch dynamomodels"); };
  cluster.start_operator();
  ASSERT_TRUE(cluster.run_until([&] { return patches() > 0; }, 10s));
  cluster.run_for(500ms);
  EXPECT_LE(patches(), 12U);
  ASSERT_FALSE(controllers::model::history_of(*cluster.model("m")));
  update('x');
  EXPECT_EQ(recorded(), "1");
  EXPECT_EQ(patches(), kModels);
}

}  // namespace
}  // namespace dynamod::sim
