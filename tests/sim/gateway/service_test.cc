// Planned changes and outages of the control plane, during which no request may fail.
#include <string>
#include <vector>

#include "sim/gateway/cluster.h"

namespace dynamod::sim {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class ServiceSim : public ClusterTest {
 protected:
  using ClusterTest::ClusterTest;

  void start_traffic(std::size_t on_demand, unsigned per_second) {
    create_kept();
    create_on_demand(on_demand);
    ASSERT_TRUE(settles(30s));
    std::vector<std::string> names = {"replicas", "kept", "all", kBaseModel};
    for (const std::string& name : models.live_names()) names.push_back(name);
    traffic.start(names, per_second);
    run_for(2s);
  }

  void expect_no_failure() {
    traffic.finish();
    EXPECT_THAT(traffic.take_failures(), IsEmpty());
    EXPECT_GT(traffic.answered(), 20U);
  }

  [[nodiscard]] std::size_t unloads() const {
    std::size_t count = 0;
    for (const WorkerPod* pod : kubelets.running()) count += pod->engine().mock().counts().unloads;
    return count;
  }
};

TEST_P(ServiceSim, EvictionFailsNoRequestAndWritesNothing) {
  start_traffic(30, 15);
  expect_latest_weights();
  run_for(15s);  // The first load of each model writes its digest.
  const std::size_t writes = api_writes;
  run_for(12s);  // more than the operator's list period
  expect_no_failure();
  EXPECT_GT(unloads(), 10U);
  EXPECT_EQ(api_writes, writes);
}

TEST_P(ServiceSim, AnUpdateOfTheSourceFailsNoRequest) {
  start_traffic(2, 10);
  for (const std::string& name : models.live_names()) {
    models.update_source(name);
    run_for(environment.between(0s, 1s));
  }
  EXPECT_TRUE(settles(30s));
  run_for(2s);
  expect_no_failure();
  expect_latest_weights();
}

TEST_P(ServiceSim, AChangeOfThePolicyFailsNoRequest) {
  start_traffic(0, 5);
  const std::vector<kinds::Placement> placements = {kOnEveryWorker, kOnDemandOnly, replicas(1),
                                                    replicas(2), on_demand_keeping(1)};
  for (int round = 0; round < 3; ++round) {
    for (const std::string& name : models.live_names()) {
      models.set_placement(name, placements[environment.below(placements.size())]);
    }
    EXPECT_TRUE(settles(30s));
    run_for(3s);
  }
  expect_no_failure();
}

TEST_P(ServiceSim, ARollingRestartOfWorkersAndGatewaysFailsNoRequest) {
  start_traffic(6, 5);
  for (WorkerPod* pod : kubelets.running()) {
    kubelets.add_pod();
    run_for(environment.between(500ms, 3s));
    kubelets.delete_pod(*pod);
    // The drain ends by itself, before the grace period does.
    EXPECT_TRUE(environment.loop.run_until([pod] { return pod->is_gone; }, 25s));
  }
  for (GatewayProcess* old : running_gateways()) {
    GatewayProcess& next = start_gateway();
    EXPECT_TRUE(environment.loop.run_until([&] { return next.is_ready(); }, 5s));
    old->begin_drain();
    run_for(10ms);
    EXPECT_TRUE(environment.loop.run_until(
        [&] { return environment.net.open(old->address()) == 0; }, 1min));
    environment.loop.await(old->stop());
  }
  expect_no_failure();
}

TEST_P(ServiceSim, AChangeOfLeaderDuringAnUpdateFailsNoRequest) {
  start_traffic(2, 3);
  for (const std::string& name : models.live_names()) models.update_source(name);
  run_for(environment.between(0s, 1s));
  ASSERT_NE(leader(), nullptr);
  if (GetParam() % 2 == 0) {
    leader()->stop();
  } else {
    leader()->kill();
  }
  EXPECT_TRUE(environment.loop.run_until([this] { return leader() != nullptr; }, 30s));
  EXPECT_TRUE(settles(30s));
  run_for(5s);
  expect_no_failure();
  expect_latest_weights();
}

TEST_P(ServiceSim, MissesAreServedWhileTheOperatorAndTheApiServerAreDown) {
  create_on_demand(24);
  ASSERT_TRUE(settles(30s));
  for (const auto& one : operators) one->kill();
  stop_api_server();
  run_for(6min);
  kubelets.crash(*kubelets.running().front(), Containers::kBoth);
  ASSERT_EQ(store.downloads, 0U);
  expect_latest_weights();
  EXPECT_GE(store.downloads, 24U);
}

// An agent fetches files again if the cache evicts them before their load.
class RoomyCacheSim : public ServiceSim {
 protected:
  RoomyCacheSim() : ServiceSim({.cache_eviction_percent = 0}) {}
};

TEST_P(RoomyCacheSim, AThousandColdRequestsCauseOneDownload) {
  create_on_demand(1);
  ASSERT_TRUE(settles(30s));
  for (std::size_t i = 0; i < 1000; ++i) traffic.send(*gateways.at(i % 2), {"demand-0"});
  expect_no_failure();
  EXPECT_EQ(traffic.answered(), 1000U);
  EXPECT_EQ(store.downloads, 1U);
}

TEST_P(ServiceSim, AGatewayWithAStaleViewCannotBringBackADeletedModel) {
  create_on_demand(2);
  ASSERT_TRUE(settles(30s));
  GatewayProcess& stale = *gateways.front();
  ASSERT_EQ(traffic.ask(stale, "demand-0"), models.latest_digest("demand-0"));
  freeze_view(stale);
  models.remove("demand-0");
  ASSERT_TRUE(settles(30s));
  EXPECT_THAT(traffic.ask(stale, "demand-0"), HasSubstr(": 404 "));
  expect_deleted_models_nowhere();
}

TEST_P(ServiceSim, ADeletedModelLeavesAWorkerThatMissedItsRevocation) {
  create_on_demand(2);
  ASSERT_TRUE(settles(30s));
  GatewayProcess& stale = *gateways.front();
  freeze_view(stale);
  models.remove("demand-0");
  ASSERT_TRUE(settles(30s));
  leader()->stop();
  for (WorkerPod* pod : kubelets.running()) kubelets.crash(*pod, Containers::kBoth);
  run_for(20s);
  (void)traffic.ask(stale, "demand-0");  // it may be served: the gateway cannot know better
  heal();
  run_for(2min);
  EXPECT_THAT(traffic.ask(stale, "demand-0"), HasSubstr(": 404 "));
  expect_deleted_models_nowhere();
}

TEST_P(ServiceSim, ARecreatedModelNeverGetsTheWeightsOfItsPredecessor) {
  start_traffic(2, 8);
  for (const std::string& name : models.live_names()) {
    models.remove(name);
    models.overwrite_source(name);
    run_for(environment.between(0s, 1s));
    models.create(name, name == "all" ? replicas(2) : kOnDemandOnly);
  }
  EXPECT_TRUE(settles(30s));
  traffic.finish();
  expect_latest_weights();
  expect_deleted_models_nowhere();
}

DYNAMOD_SIM_WORKLOAD(ServiceSim);
DYNAMOD_SIM_WORKLOAD(RoomyCacheSim);

}  // namespace
}  // namespace dynamod::sim
