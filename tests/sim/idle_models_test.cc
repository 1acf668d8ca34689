// What the model controller says and needs while a base model's workers stop and start again. The
// tests play the graph controller's part.
#include <chrono>
#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/document/json.h"
#include "base/document/json_fields.h"
#include "base/system/clock.h"
#include "kinds/graph/graph_component_deployment.h"
#include "kinds/model/assessment.h"
#include "kinds/names.h"
#include "kinds/worker/idle_state.h"
#include "kinds/worker/serving_facts.h"
#include "protocol/weights/pod_contract.h"
#include "sim/placement_sim.h"
#include "sim/played_nodes.h"
#include "sim/pod_reporter.h"
#include "sim/seeds.h"
#include "testing/fake_worker.h"

namespace dynamod::sim {
namespace {

using namespace std::chrono_literals;
using kinds::IdleState;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Le;
using ::testing::Pair;

constexpr kube::ResourceType kComponents = kinds::DynamoComponentDeployment::kType;

class IdleModelsSim : public PlacementSim {
 protected:
  IdleModelsSim() {
    cluster.api.serve({.group = std::string(kComponents.group),
                       .version = std::string(kComponents.version),
                       .plural = std::string(kComponents.plural),
                       .kind = std::string(kComponents.kind)});
    set_state(IdleState::kAwake);
    start();
    start_pod();
  }

  void set_state(IdleState state) {
    json::object metadata{{"namespace", kNamespace}, {"name", "g-worker"}};
    make_object(metadata, "labels")[kinds::kGraphDeploymentLabel] = "g";
    make_object(metadata, "annotations")[kinds::kIdleStateAnnotation] = to_string(state);
    json::object spec{{"type", "worker"}};
    make_object(spec, "modelRef")["name"] = kBase;
    make_object(make_object(make_object(spec, "podTemplate"), "metadata"),
                "annotations")[weights::kAnnotation] = "base,draft";
    cluster.api.put(
        json::object{{"apiVersion", fmt::format("{}/{}", kComponents.group, kComponents.version)},
                     {"kind", kComponents.kind},
                     {"metadata", metadata},
                     {"spec", spec}});
  }

  PlayedPod& start_pod(Readiness readiness = Readiness::kReady, Duration load_time = {},
                       const char* graph = "g") {
    PodOptions options = loading_for(load_time);
    options.readiness = readiness;
    options.labels[std::string(kinds::kGraphDeploymentLabel)] = graph;
    options.worker.is_agent = true;
    options.command = {"dynamod", "agent"};
    PlayedPod& pod = cluster.nodes.add_pod(fmt::format("a-{}", agents.size()), options);
    pod.worker->fake().set_source("s3://adapters/bad", {testing::FakeSource::Kind::kMissing});
    cluster.net.listen(pod.address(), agents.emplace_back(cluster.loop, script, *pod.worker));
    return pod;
  }

  void stop_workers() {
    set_state(IdleState::kIdle);
    cluster.run_for(100ms);
    for (const PlayedPod* pod : cluster.nodes.living()) cluster.nodes.delete_pod(pod->name);
    cluster.run_for(20s);
  }

  void wake_workers() {
    set_state(IdleState::kWaking);
    const std::string pod = start_pod(Readiness::kNotReady).name;
    cluster.run_for(90s);
    cluster.nodes.set_readiness(pod, Readiness::kReady);
    ASSERT_TRUE(cluster.run_until([this] { return needs().loading.empty(); }, 10s));
    set_state(IdleState::kAwake);
    cluster.run_for(10s);
  }

  void restart_operator() {
    cluster.kill_operator();
    cluster.start_operator();
    cluster.run_for(5s);
  }

  void add_model(const std::string& name, const char* policy, int replicas = 0,
                 const std::string& directory = "") {
    cluster.apply_lora(name, {name, "s3://adapters/" + (directory.empty() ? name : directory)});
    if (std::string_view(policy) != "All") place(name, policy, replicas);
  }

  void edit(const std::string& name, const json::object& spec) {
    cluster.api.patch("dynamomodels", kNamespace, name, json::object{{"spec", spec}});
    cluster.invariants.note_spec(name);
  }

  [[nodiscard]] kinds::ModelNeeds needs() {
    return cluster.op().models()->serving_facts().needs(kNamespace, kBase).value();
  }

  [[nodiscard]] std::size_t warnings() const {
    std::size_t count = 0;
    for (const json::value& event : cluster.api.all("events"))
      count += string_at(event, "type") == "Warning" ? 1 : 0;
    return count;
  }

  // Records each later status write, and the health that it shows.
  void watch_statuses() {
    cluster.api.on_write = [this, check = cluster.api.on_write](const auto& write) {
      check(write);
      if (write.verb_and_resource != "patch dynamomodels/status") return;
      const std::string name = string_at(write.object, "metadata.name");
      ++writes[name];
      healths.emplace(to_string(kinds::assess(cluster.model(name).value()).health));
    };
  }

  std::map<std::string, int> writes;
  std::set<std::string> healths;
};

TEST_P(IdleModelsSim, ACycleIsCalmAndCostsFewWrites) {
  add_model("all", "All");
  add_model("kept", "Replicas", 1);
  add_model("cold", "OnDemand");
  add_model("warm", "OnDemand", 1);
  edit("cold", {{"source", json::object{{"interval", "1m"}}}});
  script.enforces_terms = true;
  cluster.run_for(1min);
  const std::size_t earlier = warnings();
  watch_statuses();
  stop_workers();
  restart_operator();
  cluster.run_for(10min);
  for (const char* name : {"base", "all", "kept", "cold", "warm"}) {
    EXPECT_EQ(ready(name), "True Idle") << name;
    EXPECT_EQ(cluster.condition(name, "EndpointsReady"), "False NoEndpoints") << name;
    EXPECT_EQ(cluster.condition(name, "ServicesFound"), "False NoServicesFound") << name;
  }
  EXPECT_THAT(writes, Each(Pair(::testing::_, 1)));
  EXPECT_EQ(needs().edited + needs().loading + needs().only_in_cache, "");

  wake_workers();
  EXPECT_EQ(ready("all"), "True EndpointsDiscovered");
  EXPECT_EQ(ready("kept"), "True EndpointsDiscovered");
  EXPECT_EQ(ready("cold"), "True OnDemand");
  EXPECT_EQ(holders("warm").size(), 1);
  EXPECT_THAT(healths, ElementsAre("Idle", "Ready"));
  EXPECT_THAT(writes, Each(Pair(::testing::_, Le(4))));
  EXPECT_EQ(warnings(), earlier);
  // An interval that finds nothing new does not keep the workers.
  EXPECT_FALSE(cluster.run_until([this] { return !needs().loading.empty(); }, 3min));
}

TEST_P(IdleModelsSim, LoadsBeginAsSoonAsThePodIsReady) {
  // These wait in the background queue for longer than the loads may take to begin.
  declare_many(60, "OnDemand", 0);
  add_model("z-all", "All");
  add_model("z-kept", "Replicas", 1);
  cluster.run_for(30s);
  stop_workers();
  set_state(IdleState::kWaking);
  const PlayedPod& pod = start_pod(Readiness::kNotReady, 5s);
  cluster.run_for(500ms);
  cluster.nodes.set_readiness(pod.name, Readiness::kReady);
  ASSERT_TRUE(cluster.run_until([&] { return cluster.nodes.is_ready(pod); }, 1s));
  EXPECT_TRUE(cluster.run_until([this] { return agents.back().load_calls == 2; }, 500ms));
  cluster.run_for(4s);
  EXPECT_EQ(needs().loading, "z-all");
  cluster.run_for(2s);
  EXPECT_EQ(needs().loading, "");
  EXPECT_EQ(pod.adapters().size(), 2);
}

TEST_P(IdleModelsSim, AnIntervalLooksAsSoonAsAWorkerHasWoken) {
  script.enforces_terms = true;
  script.resolve_time = 2s;
  add_model("all", "All");
  add_model("cold", "OnDemand");
  for (const char* name : {"all", "cold"})
    edit(name, {{"source", json::object{{"interval", "1h"}}}});
  cluster.run_for(1min);
  stop_workers();
  script.revision = "r2";
  script.digest = "sha256:" + std::string(64, '2');
  const std::size_t earlier = warnings();
  watch_statuses();
  wake_workers();
  for (const char* name : {"all", "cold"})
    EXPECT_EQ(cluster.model(name)->status.accepted->revision, "r2") << name;
  EXPECT_THAT(healths, ::testing::IsSubsetOf({"Idle", "Progressing", "Ready"}));
  EXPECT_EQ(warnings(), earlier);
}

TEST_P(IdleModelsSim, AnEditWakesEvenAfterARestart) {
  add_model("m", "All");
  cluster.run_for(10s);
  stop_workers();
  cluster.edit_uri("m", "s3://adapters/v2");
  cluster.run_for(1s);
  EXPECT_EQ(ready("m"), "False Waking");
  EXPECT_EQ(needs().edited, "m");
  restart_operator();
  EXPECT_EQ(needs().edited, "m");
  wake_workers();
  EXPECT_EQ(ready("m"), "True EndpointsDiscovered");
  EXPECT_EQ(needs().edited, "");
}

TEST_P(IdleModelsSim, AnEditOfABaseModelWakesOnce) {
  cluster.run_for(5s);
  stop_workers();
  edit("base", {{"source", json::object{{"uri", "s3://models/qwen"}}}});
  cluster.run_for(1s);
  EXPECT_EQ(needs().edited, "base");
  wake_workers();
  stop_workers();
  EXPECT_EQ(ready("base"), "True Idle");
  EXPECT_EQ(needs().edited, "");
}

TEST_P(IdleModelsSim, AReconcileRequestAndANewCanaryWake) {
  add_model("m", "All");
  cluster.run_for(10s);
  stop_workers();
  json::object patch;
  make_object(make_object(patch, "metadata"), "annotations")[kinds::kReconcileAnnotation] = "1";
  cluster.api.patch("dynamomodels", kNamespace, "m", patch);
  cluster.run_for(5s);
  EXPECT_EQ(needs().edited, "m");
  wake_workers();
  stop_workers();
  EXPECT_EQ(needs().edited, "");
  const json::object source{{"uri", "s3://adapters/v2"}};
  edit("m", {{"canary", json::object{{"source", source}, {"weight", 10}}}});
  cluster.run_for(5s);
  EXPECT_EQ(needs().edited, "m");
}

TEST_P(IdleModelsSim, AModelThatRacesTheStopWakes) {
  stop_workers();
  set_state(IdleState::kAwake);
  start_pod(Readiness::kReady, 1min);
  add_model("m", "All");
  cluster.run_for(3s);
  EXPECT_EQ(needs().loading, "m");
  stop_workers();
  EXPECT_EQ(needs().edited, "m");
}

TEST_P(IdleModelsSim, AModelThatCannotLoadWakesOnceAndKeepsItsFailure) {
  stop_workers();
  script.missing_uris = {"s3://adapters/bad"};
  add_model("all", "All", 0, "bad");
  add_model("cold", "OnDemand", 0, "bad");
  cluster.run_for(1s);
  EXPECT_EQ(needs().edited, "all");
  for (int cycle = 0; cycle < 2; ++cycle) {
    wake_workers();
    ASSERT_TRUE(cluster.run_until([this] { return needs().loading.empty(); }, 10s));
    stop_workers();
    restart_operator();
    EXPECT_EQ(ready("all"), "False SourceUnavailable");
    EXPECT_EQ(ready("cold"), "False SourceNotFound");
    EXPECT_EQ(needs().edited, "");
  }
}

TEST_P(IdleModelsSim, WhatNeedsNoWorkerDoesNotWake) {
  for (const char* name : {"deleted", "scaled", "suspended", "invalid"})
    add_model(name, "Replicas", 1);
  cluster.run_for(10s);
  stop_workers();
  cluster.delete_model("deleted");
  place("scaled", "Replicas", 0);
  edit("suspended", {{"suspend", true}});
  cluster.edit_uri("invalid", "nonsense");
  EXPECT_FALSE(cluster.run_until([this] { return !needs().edited.empty(); }, 3s));
  EXPECT_FALSE(cluster.model("deleted"));
  EXPECT_EQ(ready("scaled"), "False ScaledToZero");
  EXPECT_EQ(ready("suspended"), "False Suspended");
  EXPECT_EQ(ready("invalid"), "False InvalidSpec");
}

// The workers name it in dynamod.dev/weights, and serve another base model.
TEST_P(IdleModelsSim, ANewDraftModelWakesItsWorkers) {
  stop_workers();
  cluster.api.put(
      json::object{{"apiVersion", "nvidia.com/v1alpha1"},
                   {"kind", "DynamoModel"},
                   {"metadata", json::object{{"namespace", kNamespace}, {"name", "draft"}}},
                   {"spec", json::object{{"modelName", "draft"}, {"baseModelName", "draft"}}}});
  cluster.run_for(2s);
  EXPECT_EQ(ready("draft"), "False Waking");
  EXPECT_EQ(needs().edited, "draft");
}

TEST_P(IdleModelsSim, WorkersThatCannotStartShowTheirFailure) {
  add_model("m", "All");
  cluster.run_for(10s);
  stop_workers();
  set_state(IdleState::kStarting);
  start_pod(Readiness::kNotReady);
  cluster.run_for(5s);
  EXPECT_EQ(ready("m"), "True Waking");
  set_state(IdleState::kWakeFailed);
  cluster.run_for(2s);
  EXPECT_EQ(ready("m"), "False NoReadyEndpoints");
  EXPECT_EQ(cluster.endpoint_reason("m", "a-1"), "PodNotReady");
  stop_workers();
  EXPECT_EQ(ready("m"), "True Idle");
}

TEST_P(IdleModelsSim, ModelsAreNotIdleWhileAnotherGraphServesThem) {
  add_model("m", "All");
  cluster.run_for(10s);
  stop_workers();
  const PlayedPod& other = start_pod(Readiness::kReady, {}, "other");
  cluster.run_for(5s);
  EXPECT_EQ(ready("m"), "True EndpointsDiscovered");
  EXPECT_THAT(holders("m"), ElementsAre(other.name));
  cluster.nodes.delete_pod(other.name);
  cluster.run_for(5s);
  EXPECT_EQ(ready("m"), "True Idle");
}

TEST_P(IdleModelsSim, ALastGoodVersionKeepsItsPlaceOverACycle) {
  add_model("m", "All");
  cluster.run_for(10s);
  cluster.edit_uri("m", "s3://adapters/bad");
  cluster.run_for(10s);
  EXPECT_EQ(needs().only_in_cache, "m");
  EXPECT_EQ(needs().kept, kinds::ModelNeeds::Kept::kLastGood);
  stop_workers();
  EXPECT_EQ(ready("m"), "False Idle");
  EXPECT_EQ(cluster.condition("m", "Degraded"), "True UpdateFailed");
  EXPECT_THAT(needs().edited, IsEmpty());
  wake_workers();
  EXPECT_EQ(cluster.nodes.living().front()->adapters().at("m"), "s3://adapters/m");
  EXPECT_EQ(cluster.condition("m", "Degraded"), "True UpdateFailed");
}

DYNAMOD_SIM_WORKLOAD(IdleModelsSim);

}  // namespace
}  // namespace dynamod::sim
