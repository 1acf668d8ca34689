// Replicas and OnDemand models: where their copies go, that no move leaves a gap, and what the
// operator writes for them.
#include <algorithm>
#include <map>
#include <set>
#include <string>

#include <fmt/format.h>

#include "kinds/worker/next_to_stop.h"
#include "sim/placement_sim.h"

namespace dynamod::sim {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

TEST_P(PlacementSim, ScalesAndChangesPolicyWithoutAGap) {
  cluster.add_pods(5, loading_for(3s));
  start();
  cluster.apply_lora("m-0", {.name = "m-0"});
  cluster.run_for(10s);
  ASSERT_EQ(holders("m-0").size(), 5U);

  for (const int replicas : {2, 4, 1}) {
    const std::size_t before = holders("m-0").size();
    place("m-0", "Replicas", replicas);
    ASSERT_TRUE(keeps_copies(1, std::min(before, static_cast<std::size_t>(replicas)), 15s));
    EXPECT_EQ(std::ssize(holders("m-0")), replicas);
    EXPECT_EQ(cluster.ready_of_total("m-0"), fmt::format("{0}/{0}", replicas));
    EXPECT_EQ(cluster.model("m-0")->status.replicas, replicas);
    EXPECT_EQ(ready("m-0"), "True EndpointsDiscovered");
  }
  EXPECT_THAT(cluster.message("m-0", "Ready"), HasSubstr("the frontend could not be checked"));
  place("m-0", "Replicas", 6);
  cluster.run_for(10s);
  EXPECT_EQ(ready("m-0"), "False NotEnoughWorkers");
  place("m-0", "Replicas", 0);
  cluster.run_for(5s);
  EXPECT_EQ(ready("m-0"), "False ScaledToZero");
  EXPECT_EQ(holders("m-0"), Holders{});
}

TEST_P(PlacementSim, ANewWorkerGetsOnlyItsShareAndARestartMovesNothing) {
  constexpr std::size_t kModels = 24;
  cluster.add_pods(4, loading_for(2s));
  start();
  declare_many(kModels, "Replicas", 1);
  cluster.run_for(20s);
  ASSERT_EQ(count_ready(kModels, "True EndpointsDiscovered"), kModels);
  ASSERT_EQ(cluster.posts(), kModels);

  watch_writes();
  PodOptions gated = loading_for(2s);
  gated.has_adapter_gate = true;
  const PlayedPod& added = cluster.nodes.add_pod("new", gated);
  ASSERT_TRUE(cluster.run_until([&] { return cluster.nodes.is_ready(added); }, 30s));
  const auto share = added.adapters();
  EXPECT_EQ(cluster.deletes(), 0U);
  ASSERT_TRUE(keeps_copies(kModels, 1, 20s));
  EXPECT_EQ(added.adapters(), share) << "the gate opened early";
  EXPECT_EQ(cluster.posts(), kModels + share.size());
  EXPECT_EQ(cluster.deletes(), share.size());
  written.erase("base");
  EXPECT_EQ(written.size(), share.size());

  const std::size_t calls = cluster.posts() + cluster.deletes();
  written.clear();
  cluster.kill_operator();
  cluster.start_operator();
  cluster.run_for(30s);
  EXPECT_EQ(cluster.posts() + cluster.deletes(), calls);
  EXPECT_EQ(written, std::set<std::string>{});
}

TEST_P(PlacementSim, ATerminatingHolderServesUntilItsReplacementIsLoaded) {
  cluster.add_pods(3, loading_for(8s));
  start();
  declare_many(1, "Replicas", 1);
  cluster.run_for(15s);
  const PlayedPod& old = cluster.nodes.pod(*holders("m-0").begin());
  cluster.nodes.delete_pod(old.name, 60s);
  if (cluster.toss()) {
    cluster.run_for(cluster.random_duration(8s));
    cluster.kill_operator();
    cluster.start_operator();
  }
  ASSERT_TRUE(cluster.run_until([&] { return !old.adapters().contains("m-0"); }, 30s));
  ASSERT_EQ(holders("m-0").size(), 1U);
  const auto since = cluster.nodes.pod(*holders("m-0").begin()).worker->fake().held_since("m-0");
  EXPECT_GE(cluster.loop.now() - *since, 1s);
  cluster.run_for(5s);
  EXPECT_EQ(cluster.ready_of_total("m-0"), "1/1");
}

TEST_P(PlacementSim, ReplacesTheCopyOfAWorkerThatStopsAnswering) {
  cluster.add_pods(3);
  start();
  declare_many(1, "Replicas", 1);
  cluster.run_for(5s);
  const Holders first = holders("m-0");
  const std::string address = cluster.nodes.pod(*first.begin()).address();
  cluster.net.set_fault(address, {.kind = testing::SimFault::Kind::kRefuse});
  cluster.run_for(30s);
  EXPECT_EQ(cluster.ready_of_total("m-0"), "1/2");
  EXPECT_EQ(ready("m-0"), "True EndpointsDiscovered");
  cluster.net.set_fault(address, {});
  cluster.run_for(30s);
  EXPECT_EQ(holders("m-0"), first);
  cluster.delete_model("m-0");
  cluster.run_for(5s);
  EXPECT_FALSE(cluster.model("m-0"));
  EXPECT_EQ(holders("m-0"), Holders{});
}

TEST_P(PlacementSim, OldDynamoKeepsEveryModelEverywhereUntilItIsUpgraded) {
  constexpr std::size_t kModels = 6;
  PodOptions options{.image = "ai-dynamo/vllm-runtime:1.3.1",
                     .command = {"python3", "-m", "dynamo.vllm", "--max-cpu-loras", "2"}};
  cluster.add_pods(2, options);
  start();
  declare_many(kModels, "Replicas", 1);
  cluster.run_for(10s);
  ASSERT_EQ(count_ready(kModels, "True EndpointsDiscovered"), kModels);
  EXPECT_EQ(cluster.model("m-0")->status.replicas, 1);
  cluster.kill_operator();
  cluster.start_operator();
  ASSERT_TRUE(keeps_copies(kModels, 2, 30s));
  EXPECT_EQ(cluster.posts(), 2 * kModels);

  place("m-0", "Replicas", 0);
  cluster.run_for(5s);
  EXPECT_EQ(holders("m-0"), Holders{});
  place("m-0", "Replicas", 1);
  cluster.run_for(5s);

  options.image = "ai-dynamo/vllm-runtime:1.6.1";
  cluster.add_pods(4, options);
  for (const char* old : {"w-0", "w-1"}) {
    annotate(old, kinds::kNextToStopAnnotation, "true");
    cluster.run_for(20s);
    EXPECT_EQ(cluster.nodes.pod(old).adapters().size(), kModels);
    cluster.nodes.delete_pod(old);
    ASSERT_TRUE(keeps_copies(kModels, 1, 20s));
  }
  EXPECT_EQ(count_ready(kModels, "True EndpointsDiscovered"), kModels);
  for (std::size_t i = 0; i < kModels; ++i) EXPECT_EQ(holders(name_of(i)).size(), 1U);
}

TEST_P(PlacementSim, AWorkerThatIsNextToStopKeepsItsCopiesWhileOthersLoadThem) {
  constexpr std::size_t kModels = 12;
  cluster.add_pods(3, loading_for(1s));
  start();
  declare_many(kModels, "Replicas", 1);
  cluster.run_for(20s);
  const PlayedPod& marked = cluster.nodes.pod(*holders("m-0").begin());
  const auto held = marked.adapters();

  annotate(marked.name, kinds::kNextToStopAnnotation, "true");
  const auto is_disturbed = [&] {
    return count_ready(kModels, "True EndpointsDiscovered") < kModels || cluster.deletes() > 0;
  };
  ASSERT_FALSE(cluster.run_until(is_disturbed, 20s));
  cluster.kill_operator();
  cluster.start_operator();
  ASSERT_FALSE(cluster.run_until(is_disturbed, 20s));
  for (const auto& [name, uri] : held) EXPECT_EQ(holders(name).size(), 2U) << name;
  EXPECT_EQ(cluster.posts(), kModels + held.size());
  EXPECT_EQ(cluster.model("m-0")->status.replicas, 1);

  declare_many(2 * kModels, "Replicas", 1);
  cluster.run_for(20s);
  EXPECT_EQ(marked.adapters(), held);

  annotate(marked.name, kinds::kNextToStopAnnotation, nullptr);
  ASSERT_TRUE(keeps_copies(2 * kModels, 1, 30s));
  for (std::size_t i = 0; i < 2 * kModels; ++i) EXPECT_EQ(holders(name_of(i)).size(), 1U);
  EXPECT_EQ(holders("m-0"), Holders{marked.name});
}

TEST_P(PlacementSim, TheLastFreeSlotGoesToAModelThatWouldLoseItsOnlyCopy) {
  PodOptions options{.command = {"python3", "-m", "dynamo.vllm", "--max-cpu-loras", "4"}};
  cluster.add_pods(1, options);
  start();
  declare_many(4, "Replicas", 1);
  cluster.run_for(10s);
  for (const char* name : {"m-0", "m-1", "m-2"}) place(name, "Replicas", 2);
  place("m-3", "Replicas", 0);
  options.command.back() = "3";
  cluster.add_pods(1, options);
  cluster.run_for(10s);
  place("m-3", "Replicas", 1);
  cluster.run_for(10s);
  ASSERT_EQ(holders("m-3"), Holders{"w-0"});

  annotate("w-0", kinds::kNextToStopAnnotation, "true");
  options.command.back() = "2";
  cluster.add_pods(1, options);
  cluster.run_for(20s);
  EXPECT_EQ(holders("m-3"), (Holders{"w-0", "w-2"}));
  EXPECT_EQ(cluster.nodes.pod("w-2").adapters().size(), 2U);
  EXPECT_EQ(count_ready(4, "True EndpointsDiscovered"), 4U);
}

TEST_P(PlacementSim, ACopyStaysUntilANewWorkerHasLoadedIt) {
  constexpr std::size_t kModels = 24;
  cluster.add_pods(1);
  start();
  declare_many(kModels, "Replicas", 1);
  cluster.run_for(10s);
  PlayedPod& added = cluster.nodes.add_pod("new");
  for (std::size_t i = 0; i < kModels; ++i)
    added.worker->fake().set_source("s3://adapters/" + name_of(i), {.rank = 4096});
  ASSERT_TRUE(keeps_copies(kModels, 1, 1min));
  annotate("w-0", kinds::kNextToStopAnnotation, "true");
  ASSERT_TRUE(keeps_copies(kModels, 1, 1min));
  EXPECT_EQ(cluster.endpoint_reason("m-0", "new"), "RankTooHigh");
  EXPECT_EQ(cluster.deletes(), 0U);
}

TEST_P(PlacementSim, AnUpdateInOneNamespaceUnloadsNothingUntilItHasEnded) {
  constexpr std::size_t kModels = 40;
  cluster.nodes.use_flavours({WorkerFlavour{}});
  cluster.add_pods(2);
  start();
  declare_many(kModels, "Replicas", 1);
  cluster.run_for(10s);
  for (const char* pod : {"new-0", "new-1"}) {
    cluster.nodes.add_pod(pod, {.labels = {{"pod-template-hash", "edited"}}});
    cluster.run_for(20s);
  }
  EXPECT_GT(cluster.posts(), kModels);
  EXPECT_EQ(cluster.deletes(), 0U);
  for (std::size_t i = 0; i < kModels; ++i)
    EXPECT_EQ(cluster.model(name_of(i))->status.replicas, 1);

  cluster.nodes.delete_pod("w-0");
  cluster.nodes.delete_pod("w-1");
  cluster.run_for(1min);
  for (std::size_t i = 0; i < kModels; ++i) EXPECT_EQ(holders(name_of(i)).size(), 1U);
}

TEST_P(PlacementSim, StaysWithinHostSlotsAndHandsOnAFreedOne) {
  constexpr std::size_t kModels = 9;
  cluster.add_pods(2, {.command = {"python3", "-m", "dynamo.vllm", "--max-cpu-loras", "4"}});
  start();
  cluster.apply_lora("everywhere");
  declare_many(kModels, "Replicas", 1);
  const auto is_overfull = [&] {
    return std::ranges::any_of(cluster.nodes.living(),
                               [](const PlayedPod* pod) { return pod->adapters().size() > 4; });
  };
  ASSERT_FALSE(cluster.run_until(is_overfull, 10s));
  EXPECT_EQ(count_ready(kModels, "False CapacityExceeded"), 3U);
  cluster.kill_operator();
  cluster.start_operator();
  ASSERT_FALSE(cluster.run_until(is_overfull, 10s));
  EXPECT_EQ(cluster.posts(), 8U);

  cluster.delete_model("everywhere");
  ASSERT_FALSE(cluster.run_until(is_overfull, 60s));
  EXPECT_EQ(count_ready(kModels, "False CapacityExceeded"), 1U);
  cluster.apply_lora("everywhere");
  cluster.run_for(10s);
  EXPECT_EQ(cluster.ready_of_total("everywhere"), "2/2");
  EXPECT_EQ(count_ready(kModels, "True EndpointsDiscovered"), 8U);
}

TEST_P(PlacementSim, KeepsCopiesOnEachRoleAndChecksTheFrontend) {
  const std::string graph(kinds::kGraphDeploymentLabel);
  const std::string type(kinds::kComponentTypeLabel);
  cluster.add_pods(3, {.labels = {{graph, "g"}, {type, "prefill"}}});
  cluster.add_pods(3, {.labels = {{graph, "g"}, {type, "decode"}}});
  const auto put_frontend = [&](const char* allocation, const char* mode = "round-robin") {
    const json::array env{
        json::object{{"name", "DYN_LORA_ENABLED"}, {"value", "true"}},
        json::object{{"name", "DYN_ROUTER_MODE"}, {"value", mode}},
        json::object{{"name", "DYN_LORA_ALLOCATION_ENABLED"}, {"value", allocation}}};
    const json::value container = json::object{{"name", "main"}, {"env", env}};
    cluster.api.put(json::object{
        {"apiVersion", "v1"},
        {"kind", "Pod"},
        {"metadata", json::object{{"namespace", kNamespace},
                                  {"name", "frontend"},
                                  {"labels", json::object{{graph, "g"}, {type, "frontend"}}}}},
        {"spec", json::object{{"containers", json::array(1, container)}}}});
  };
  put_frontend("true");
  start();
  declare_many(1, "Replicas", 1);
  cluster.run_for(10s);
  EXPECT_EQ(ready("m-0"), "False FrontendMisconfigured");
  EXPECT_TRUE(cluster.has_event("m-0", "NotReady"));
  put_frontend("false");
  cluster.run_for(2s);
  EXPECT_EQ(ready("m-0"), "True EndpointsDiscovered");
  EXPECT_THAT(holders("m-0"), ::testing::ElementsAre("w-0", "w-1", "w-2", ::testing::Ge("w-3")));
  EXPECT_EQ(cluster.model("m-0")->status.replicas, 1);
  put_frontend("false", "kv");
  cluster.run_for(10s);
  EXPECT_THAT(holders("m-0"), ::testing::ElementsAre(::testing::Lt("w-3"), ::testing::Ge("w-3")));
  EXPECT_EQ(cluster.model("m-0")->status.replicas, 1);
}

TEST_P(PlacementSim, AnUpdateAlwaysHasACopyOfTheAcceptedVersion) {
  cluster.add_pods(4, loading_for(3s));
  start();
  const int replicas = 1 + static_cast<int>(cluster.loop.rng().between(0, 1));
  declare_many(1, "Replicas", replicas);
  cluster.run_for(10s);
  const Holders first = holders("m-0");
  std::string accepted = cluster.model("m-0")->status.accepted->source_hash;
  cluster.api.on_write = [&, check = cluster.api.on_write](const auto& write) {
    check(write);
    if (string_at(write.object, "metadata.name") == "m-0")
      accepted = string_at(write.object, "status.accepted.sourceHash");
  };
  const auto has_gap = [&] {
    return std::ranges::none_of(cluster.nodes.living(), [&](const PlayedPod* pod) {
      const auto held = pod->adapters().find("m-0");
      return held != pod->adapters().end() &&
             controllers::model::source_hash(held->second) == accepted;
    });
  };
  for (PlayedPod* pod : cluster.nodes.living())
    pod->worker->fake().set_source("s3://adapters/bad",
                                   {.kind = testing::FakeSource::Kind::kDenied});
  cluster.edit_uri("m-0", "s3://adapters/bad");
  EXPECT_FALSE(cluster.run_until(has_gap, 60s));
  EXPECT_EQ(accepted, controllers::model::source_hash("s3://adapters/m-0"));
  EXPECT_EQ(cluster.deletes(), 0U);

  cluster.edit_uri("m-0", "s3://adapters/v2");
  EXPECT_FALSE(cluster.run_until(has_gap, 90s));
  EXPECT_EQ(accepted, controllers::model::source_hash("s3://adapters/v2"));
  EXPECT_EQ(holders("m-0"), first);
  EXPECT_EQ(cluster.ready_of_total("m-0"), fmt::format("{0}/{0}", replicas));
  cluster.stop_operator();  // its writes use `accepted`
}

TEST_P(PlacementSim, AFormerNameServesUntilTheNewOneIsAccepted) {
  cluster.add_pods(3, loading_for(5s));
  start();
  declare_many(1, "Replicas", 1);
  cluster.run_for(10s);
  cluster.rename("m-0", "renamed");
  ASSERT_TRUE(cluster.run_until([&] { return holders("m-0").empty(); }, 30s));
  EXPECT_EQ(holders("renamed").size(), 1U);
  EXPECT_EQ(cluster.model("m-0")->status.accepted->model_name, "renamed");
}

TEST_P(PlacementSim, OnDemandCostsTwoWritesAndOneResolveForEachModel) {
  const std::size_t models = number_from_env("DYNAMOD_SIM_MODELS", 60);
  add_agents(3);
  start();
  cluster.api.reset_counts();
  declare_many(models, "OnDemand", 0);
  cluster.run_for(10s + (models * 10ms));
  ASSERT_EQ(count_ready(models, "True OnDemand"), models);
  EXPECT_EQ(cluster.api.count("patch dynamomodels"), models);
  EXPECT_EQ(cluster.status_writes(), models);
  EXPECT_FALSE(cluster.has_event("m-0", "EndpointsReady"));
  EXPECT_EQ(cluster.posts(), 0U);
  for (const ScriptedAgent& agent : agents) {
    EXPECT_GE(agent.resolves, models / 6);
    EXPECT_LE(agent.resolves_at_once_max, 8U);
  }
  EXPECT_EQ(cluster.model("m-0")->status.accepted->revision, "r1");
  const auto stored = cluster.api.find("dynamomodels", kNamespace, "m-0");
  EXPECT_LT(encode_json(stored->at("status")).size(), 2000U);

  watch_writes();
  cluster.nodes.restart_container("a-0");
  add_agents(1);
  cluster.run_for(10s);
  cluster.kill_operator();
  cluster.start_operator();
  cluster.run_for(60s);
  written.erase("base");
  EXPECT_EQ(written, std::set<std::string>{});
  EXPECT_EQ(resolves(), models);

  for (std::size_t i = 0; i < models; ++i) cluster.delete_model(name_of(i));
  cluster.run_for(10s);
  EXPECT_EQ(cluster.api.all("dynamomodels").size(), 1U);
  for (const ScriptedAgent& agent : agents) {
    EXPECT_EQ(agent.revoked.size(), models);
    EXPECT_LE(agent.revocation_calls, models / 10);
  }
}

TEST_P(PlacementSim, OnDemandSaysWhatIsMissing) {
  cluster.add_pods(1);
  script.has_gateway = false;
  script.missing_uris = {"s3://adapters/m-0"};
  start();
  declare_many(1, "OnDemand", 0);
  cluster.run_for(2s);
  EXPECT_EQ(ready("m-0"), "False NoGateway");
  EXPECT_THAT(cluster.message("m-0", "Ready"), HasSubstr("dynamod.dev/gateway: \"true\""));
  add_agents(1);
  cluster.run_for(2s);
  EXPECT_THAT(cluster.message("m-0", "Ready"), HasSubstr("none is connected"));
  script.has_gateway = true;
  cluster.run_for(3s);
  EXPECT_EQ(ready("m-0"), "False SourceNotFound");
  EXPECT_FALSE(cluster.model("m-0")->status.accepted);
  script.missing_uris.clear();
  cluster.run_for(40s);
  EXPECT_EQ(ready("m-0"), "True OnDemand");

  const auto accepted = cluster.model("m-0")->status.accepted;
  script.missing_uris = {"s3://adapters/typo"};
  cluster.edit_uri("m-0", "s3://adapters/typo");
  cluster.run_for(2s);
  EXPECT_EQ(ready("m-0"), "False SourceNotFound");
  EXPECT_EQ(cluster.model("m-0")->status.accepted, accepted);
  script.resolve_time = 20s;
  script.revision = "r2";
  cluster.edit_uri("m-0", "s3://adapters/v2");
  cluster.run_for(10s);
  EXPECT_EQ(ready("m-0"), "False Resolving");
  cluster.run_for(15s);
  EXPECT_EQ(cluster.model("m-0")->status.accepted->revision, "r2");
}

TEST_P(PlacementSim, KeptCopiesOfOnDemandCarryTheRevisionAndLeaveAQuarterFree) {
  script.host_slots = 4;
  add_agents(1);
  start();
  declare_many(4, "OnDemand", 1);
  cluster.run_for(10s);
  EXPECT_EQ(count_ready(4, "True OnDemand"), 3U);
  EXPECT_EQ(count_ready(4, "False CapacityExceeded"), 1U);
  EXPECT_EQ(cluster.posts(), 3U);
  for (const auto& [name, load] : agents.front().loads) {
    EXPECT_EQ(string_at(load, "uid"), cluster.model(name)->metadata.uid);
    EXPECT_EQ(string_at(load, "revision"), "r1");
    EXPECT_EQ(load.at("moves"), true);
  }
}

TEST_P(PlacementSim, ADeletionWaitsForAnAgentThatIsCutOff) {
  add_agents(2);
  start();
  declare_many(1, "OnDemand", 0);
  cluster.run_for(2s);
  const std::string uid = cluster.model("m-0")->metadata.uid;
  const std::string address = cluster.nodes.pod("a-1").address();
  cluster.net.set_fault(address, {.kind = testing::SimFault::Kind::kRefuse});
  cluster.delete_model("m-0");
  cluster.run_for(20s);
  EXPECT_THAT(cluster.message("m-0", "Ready"), HasSubstr("confirm the deletion: a-1"));
  cluster.kill_operator();
  cluster.start_operator();
  cluster.run_for(20s);
  EXPECT_TRUE(agents.front().revoked.contains(uid));
  ASSERT_TRUE(cluster.model("m-0"));
  EXPECT_FALSE(cluster.model("m-0")->status.accepted);
  EXPECT_THAT(cluster.message("m-0", "Ready"), HasSubstr("confirm the deletion: a-1"));
  cluster.net.set_fault(address, {});
  cluster.run_for(45s);
  EXPECT_TRUE(agents.back().revoked.contains(uid));
  EXPECT_FALSE(cluster.model("m-0"));
}

TEST_P(PlacementSim, AnAgentThatMissedADeletionDropsItsCopyUnderTheNextOperator) {
  add_agents(2);
  start();
  const std::size_t models = cluster.toss() ? 1 : 2;
  declare_many(models, "OnDemand", 0);
  cluster.run_for(2s);
  ScriptedAgent& agent = agents.back();
  const std::string uid = cluster.model("m-0")->metadata.uid;
  for (std::size_t i = 0; i < models; ++i)
    agent.demand_copies.insert(cluster.model(name_of(i))->metadata.uid);
  const std::string address = cluster.nodes.pod("a-1").address();
  cluster.net.set_fault(address, {.kind = testing::SimFault::Kind::kRefuse});
  cluster.delete_model("m-0");
  cluster.run_for(6min);
  ASSERT_FALSE(cluster.model("m-0"));
  cluster.kill_operator();
  cluster.net.set_fault(address, {});
  cluster.start_operator();
  cluster.run_for(60s);
  EXPECT_EQ(agent.revoked, std::set<std::string>{uid});
  EXPECT_EQ(agent.revocation_calls, 1U);
}

TEST_P(PlacementSim, AgentsLearnOfAModelsVersionsAndOfItsDeletion) {
  script.has_gateway = cluster.toss();
  script.enforces_terms = true;
  add_agents(1);
  start();
  cluster.apply_lora("everywhere");
  cluster.run_for(15s);
  const std::string uid = cluster.model("everywhere")->metadata.uid;
  ScriptedAgent& agent = agents.front();
  EXPECT_EQ(agent.named[uid].serving, std::vector{script.digest});
  EXPECT_EQ(agent.fleet_pods.size(), 1U);

  agent.named.clear();
  agent.next_retention_answer = {.needs_all = true, .evicted = {{uid, script.digest}}};
  cluster.run_for(35s);
  EXPECT_TRUE(agent.named.contains(uid));
  EXPECT_TRUE(cluster.has_event("everywhere", "PreviousVersionEvicted"));

  cluster.delete_model("everywhere");
  cluster.run_for(5s);
  ASSERT_FALSE(cluster.model("everywhere"));
  EXPECT_EQ(agent.revoked, std::set<std::string>{uid});
  EXPECT_FALSE(cluster.has_event("everywhere", "CopiesNotErased"));
}

TEST_P(PlacementSim, AWorkerThatMissedADeletionIsNamedAndIsToldLater) {
  add_agents(2);
  start();
  declare_many(1, "OnDemand", 0);
  cluster.run_for(2s);
  const std::string uid = cluster.model("m-0")->metadata.uid;
  const std::string address = cluster.nodes.pod("a-1").address();
  cluster.net.set_fault(address, {.kind = testing::SimFault::Kind::kRefuse});
  cluster.delete_model("m-0");
  cluster.run_for(6min);
  ASSERT_FALSE(cluster.model("m-0"));
  EXPECT_TRUE(cluster.has_event("m-0", "CopiesNotErased"));
  cluster.run_for(80min);
  cluster.net.set_fault(address, {});
  cluster.run_for(60s);
  EXPECT_TRUE(agents.back().revoked.contains(uid));
}

TEST_P(PlacementSim, ARestartWritesNothingWhileOnlyAWorkerWithoutAgentHasAnswered) {
  cluster.add_pods(1);
  add_agents(1);
  start();
  declare_many(2, "OnDemand", 0);
  cluster.run_for(5s);
  ASSERT_EQ(count_ready(2, "True OnDemand"), 2U);
  watch_writes();
  cluster.kill_operator();
  cluster.net.set_latency(cluster.nodes.pod("a-0").address(), 1500ms);
  cluster.start_operator();
  cluster.run_for(30s);
  written.erase("base");
  EXPECT_EQ(written, std::set<std::string>{});
}

// Random changes of pods, specs and operators; afterwards every model has exactly its copies.
TEST_P(PlacementSim, ConvergesAfterRandomChanges) {
  constexpr std::size_t kModels = 5;
  const PodOptions options = loading_for(cluster.random_duration(3s));
  cluster.add_pods(4, options);
  start();
  declare_many(kModels, "Replicas", 1);
  std::map<std::string, std::size_t> wanted;
  const auto pick = [&](std::size_t count) { return cluster.loop.rng().between(0, count - 1); };
  for (int step = 0; step < 15; ++step) {
    const std::string model = name_of(pick(kModels));
    const std::string pod = cluster.nodes.living()[pick(4)]->name;
    const auto action = pick(5);
    if (action == 0) {
      cluster.nodes.delete_pod(pod, cluster.random_duration(10s));
      cluster.add_pods(1, options);
    } else if (action == 1) {
      cluster.nodes.restart_container(pod);
    } else if (action == 2) {
      wanted[model] = pick(4);
      place(model, "Replicas", static_cast<int>(wanted[model]));
    } else if (action == 3) {
      cluster.edit_uri(model, fmt::format("s3://adapters/v{}", step));
    } else {
      cluster.kill_operator();
      cluster.start_operator();
    }
    cluster.run_for(cluster.random_duration(4s));
  }
  cluster.run_for(2min);
  for (std::size_t i = 0; i < kModels; ++i) {
    const auto model = cluster.model(name_of(i));
    const std::size_t copies = wanted.try_emplace(name_of(i), 1).first->second;
    EXPECT_EQ(holders(name_of(i)).size(), copies) << name_of(i);
    EXPECT_EQ(model->status.ready_endpoints, static_cast<int>(copies)) << name_of(i);
    if (copies == 0) continue;  // a new source is accepted only when a worker has loaded it
    EXPECT_EQ(model->status.accepted->source_hash,
              controllers::model::source_hash(model->spec.source->uri));
    for (const std::string& pod : holders(name_of(i)))
      EXPECT_EQ(cluster.nodes.pod(pod).adapters().at(name_of(i)), model->spec.source->uri);
  }
}

DYNAMOD_SIM_WORKLOAD(PlacementSim);

}  // namespace
}  // namespace dynamod::sim
