// The conditions follow what requests get: after a fault, and after its end.
#include <algorithm>

#include "sim/gateway/version_cluster.h"

namespace dynamod::sim {
namespace {

using namespace std::chrono_literals;

class ReadinessSim : public VersionTest {
 protected:
  using VersionTest::VersionTest;

  // A model that is accepted, and that no worker has loaded when `fault` begins.
  void accept_and_break(const std::function<void()>& fault) {
    probes.is_paused = true;
    models.create("m", kOnDemandOnly);
    set_secret("m", "key");
    ASSERT_TRUE(settles(10s));
    fault();
    probes.is_paused = false;
  }

  void expect_failure_then_recovery(const std::function<void()>& cure) {
    const auto is_reported = [&] {
      const kinds::DynamoModel model = models.get("m");
      const kinds::Assessment found = kinds::assess(model);
      return !found.is_ready() && !found.serves && is_degraded(model);
    };
    ASSERT_TRUE(eventually(is_reported, kReportLimit));
    EXPECT_TRUE(models.get("m").status.accepted);
    cure();
    EXPECT_TRUE(
        eventually([&] { return is_ready_with("m", models.latest_digest("m")); }, kReportLimit));
  }

  void set_disks_full(bool is_full) {
    for (WorkerPod* pod : kubelets.running()) pod->volume().is_full = is_full;
  }

  struct WithSpare {
    std::string name;
    std::string weights;
    std::vector<WorkerPod*> holders;  // The first keeps the model, and the second has the spare.
  };

  // A request loads a model on one worker. After a change of policy, another worker keeps it. The
  // placement may choose the first worker too, so this tries several names.
  WithSpare serve_with_spare() {
    WithSpare made;
    auto& [name, weights, holders] = made;
    for (int i = 0; i < 20 && holders.size() != 2; ++i) {
      if (i > 0) models.remove(name);
      name = "m" + std::to_string(i);
      set_disks_full(true);
      kubelets.running().front()->volume().is_full = false;
      weights = serve(name, kOnDemandOnly);
      set_disks_full(false);
      models.set_placement(name, replicas(1));
      run_for(5s);
      holders = kubelets.running();
      std::erase_if(holders,
                    [&](WorkerPod* pod) { return !pod->volume().holds.contains(weights); });
    }
    if (models.get(name).status.endpoints.at(0).pod_name != holders.at(0)->name())
      std::ranges::reverse(holders);
    return made;
  }
};

TEST_P(ReadinessSim, AVersionThatWasNeverLoadedTakesTheFilesThatOverwroteIt) {
  accept_and_break([&] { models.overwrite_source("m"); });
  EXPECT_TRUE(
      eventually([&] { return is_ready_with("m", models.latest_digest("m")); }, kReportLimit));
}

TEST_P(ReadinessSim, ARequestWaitsForThePresentFilesOfAModelWithAnInterval) {
  probes.is_paused = true;
  models.create("m", kOnDemandOnly);
  models.patch_spec("m", json::object{{"source", json::object{{"interval", "1h"}}}});
  ASSERT_TRUE(settles(10s));
  run_for(1min);
  models.overwrite_source("m");
  EXPECT_EQ(traffic.ask(*gateways.front(), "m"), models.latest_digest("m"));
}

TEST_P(ReadinessSim, ARevokedKeyIsReportedUntilItWorksAgain) {
  accept_and_break([&] { store.refused_secrets.insert("key"); });
  expect_failure_then_recovery([&] { store.refused_secrets.erase("key"); });
}

TEST_P(ReadinessSim, FullDisksAreReportedUntilTheyHaveSpace) {
  accept_and_break([&] { set_disks_full(true); });
  expect_failure_then_recovery([&] { set_disks_full(false); });
}

TEST_P(ReadinessSim, BrokenDisksAreReportedUntilOneWorks) {
  accept_and_break([&] {
    for (WorkerPod* pod : kubelets.running()) pod->volume().is_broken = true;
  });
  expect_failure_then_recovery([&] {
    const kinds::DynamoModel model = models.get("m");
    EXPECT_TRUE(kinds::assess(model).message.starts_with("VolumeFailed: "));
    kubelets.running().back()->volume().is_broken = false;
  });
}

TEST_P(ReadinessSim, AnotherWorkerKeepsACopyThatTheChosenOneCannotStore) {
  const std::vector<WorkerPod*> pods = kubelets.running();
  pods[0]->volume().is_broken = true;
  pods[1]->volume().is_full = true;
  std::string name;
  std::string weights;
  for (int i = 0; i < 12 && (i == 0 || models.get(name).status.total_endpoints == 1); ++i) {
    name = "m" + std::to_string(i);
    weights = serve(name, replicas(1));
  }
  ASSERT_GT(models.get(name).status.total_endpoints, 1);
  EXPECT_EQ(models.get(name).status.replicas, 1);

  const SteadyTime ready = now();
  EXPECT_FALSE(eventually([&] { return !is_ready_with(name, weights); }, 70s));
  pods[0]->volume().is_broken = false;
  pods[1]->volume().is_full = false;
  EXPECT_TRUE(eventually([&] { return models.get(name).status.total_endpoints == 1; }, 1min));
  expect_served(name, ready, weights);
}

TEST_P(ReadinessSim, AnAdapterThatFailsEveryRequestIsReported) {
  environment.failing_weights.insert(serve("m", replicas(1)));
  expect_failure_then_recovery([&] { environment.failing_weights.clear(); });
}

TEST_P(ReadinessSim, AClientsFailuresAloneChangeNothing) {
  serve("m", kOnDemandOnly);
  run_for(5s);
  const std::size_t writes = api_writes;
  for (int i = 0; i < 20; ++i) {
    traffic.send(*gateways.front(), {.model = "m", .mark = kBadRequestMark});
    run_for(2s);
  }
  EXPECT_THAT(traffic.take_failures(), ::testing::SizeIs(20));
  EXPECT_EQ(api_writes, writes);
}

TEST_P(ReadinessSim, AWrongSecretIsReportedAndNewWorkersUseTheOldOne) {
  const std::string weights = serve("m", kOnEveryWorker);
  const SteadyTime begun = now();
  set_secret("m", kWrongSecret);
  EXPECT_TRUE(eventually([&] { return is_degraded(models.get("m")); }, kReportLimit));
  replace_workers();
  run_for(10s);
  expect_served("m", begun, weights);
  EXPECT_THAT(models.history("m"), ::testing::IsEmpty());
}

TEST_P(ReadinessSim, KeptCopiesMoveOffAStalledWorker) {
  serve("m", replicas(1));
  const auto pods = kubelets.running();
  WorkerPod& holder = **std::ranges::find_if(
      pods, [](WorkerPod* pod) { return !pod->engine().mock().held().empty(); });
  holder.engine().routes().set(Ailment::kHung);
  const auto has_moved = [&] {
    return std::ranges::any_of(models.get("m").status.endpoints, [&](const auto& endpoint) {
      return endpoint.ready && endpoint.pod_name.view() != holder.name();
    });
  };
  ASSERT_TRUE(eventually(has_moved, 2min + kReportLimit));  // it is stalled after 2 minutes
  run_for(2s);
  const SteadyTime moved = now();
  run_for(10s);
  expect_served("m", moved);
}

TEST_P(ReadinessSim, RequestsWaitForThePreviousVersionWhenItsOnlyHolderCrashes) {
  const std::string weights = serve("m", replicas(1));
  models.update_source("m", Content::kMissing);
  ASSERT_TRUE(eventually([&] { return is_degraded(models.get("m")); }, kReportLimit));
  run_for(5s);
  const auto pods = kubelets.running();
  WorkerPod& holder = **std::ranges::find_if(
      pods, [](WorkerPod* pod) { return !pod->engine().mock().held().empty(); });
  const SteadyTime crashed = now();
  kubelets.crash(holder, Containers::kBoth);
  // This request comes before the status has changed.
  EXPECT_EQ(traffic.ask(*gateways.front(), "m"), weights);
  run_for(40s);
  expect_served("m", crashed, weights);
}

TEST_P(ReadinessSim, AnOutageWritesOnceForEachChangeOfState) {
  constexpr std::size_t kModels = 20;
  probes.is_paused = true;
  create_on_demand(kModels);
  ASSERT_TRUE(settles(10s));
  store.is_down = true;
  probes.is_paused = false;
  const std::size_t before = api_writes;
  run_for(1min);                                // a load fails only after its retries
  EXPECT_LE(api_writes - before, 3 * kModels);  // two statuses and an event
  for (const std::string& name : models.live_names())
    ASSERT_FALSE(kinds::assess(models.get(name)).is_ready()) << name;
  const std::size_t reported = api_writes;
  run_for(35s);
  EXPECT_EQ(api_writes, reported);
}

TEST_P(ReadinessSim, ASpareServesWhileALostCopyIsLoadedAgain) {
  const auto [name, weights, holders] = serve_with_spare();
  ASSERT_EQ(holders.size(), 2U);
  run_for(10s);
  EXPECT_FALSE(models.get(name).status.served_by_spares);
  for (WorkerPod* pod : kubelets.running()) pod->volume().is_slow = true;
  kubelets.lose_pod(*holders[0]);

  run_for(25s);
  const SteadyTime lost = now();
  run_for(20s);
  expect_served(name, lost, weights);
  const kinds::DynamoModel loading = models.get(name);
  EXPECT_EQ(loading.status.ready_endpoints, 0);
  EXPECT_TRUE(kinds::assess(loading).serves);
  EXPECT_EQ(kinds::assess(loading).health, kinds::Health::kProgressing);
  EXPECT_TRUE(eventually([&] { return is_ready_with(name, weights); }, kSlowDownloadTime));
  EXPECT_FALSE(models.get(name).status.served_by_spares);
}

TEST_P(ReadinessSim, AModelServesForAsLongAsASpareAnswers) {
  const auto [name, weights, holders] = serve_with_spare();
  ASSERT_EQ(holders.size(), 2U);
  models.edit(name, [](kinds::DynamoModelSpec& spec) { spec.suspend = true; });
  run_for(1s);
  kubelets.lose_pod(*holders[0]);

  run_for(10s);
  const SteadyTime lost = now();
  run_for(1min);
  expect_served(name, lost, weights);
  EXPECT_EQ(models.get(name).status.total_endpoints, 0);
  EXPECT_TRUE(is_degraded(models.get(name)));
  EXPECT_TRUE(kinds::assess(models.get(name)).serves);
  const auto is_down = [&] { return !kinds::assess(models.get(name)).serves; };

  // A stalled worker lists the same copies as before.
  holders[1]->engine().routes().set(Ailment::kHung);
  EXPECT_TRUE(eventually(is_down, 2min + kReportLimit));
  holders[1]->engine().routes().set(Ailment::kNone);
  EXPECT_TRUE(eventually([&] { return !is_down(); }, kReportLimit));
  kubelets.crash(*holders[1], Containers::kEngine);
  EXPECT_TRUE(eventually(is_down, kReportLimit));
}

DYNAMOD_SIM_WORKLOAD(ReadinessSim);

class RoleReadinessSim : public ReadinessSim {
 protected:
  RoleReadinessSim() : ReadinessSim(false, {.host = 16, .batch = 8}, Fleet::kDisaggregated) {}
};

TEST_P(RoleReadinessSim, DifferentFilesAreAnOutageOnlyIfNoVersionIsOnBothRoles) {
  (void)serve("m", kOnEveryWorker);
  models.overwrite_source("m");
  for (WorkerPod* pod : kubelets.running()) {
    if (!pod->is_prefill) continue;
    EXPECT_TRUE(kinds::assess(models.get("m")).serves);
    kubelets.add_pod(pod->is_prefill);
    kubelets.delete_pod(*pod);
    run_for(20s);
  }
  expect_failure_then_recovery([&] { models.request_reconcile("m"); });
}

// After the scale-up, one role loads only the update, and the other has no room for it.
TEST_P(RoleReadinessSim, AModelServesAgainAfterItsUpdateHasFailedInOneRole) {
  const std::string weights = serve("m", kOnEveryWorker);
  ASSERT_TRUE(eventually([&] { return is_ready_with("m", weights); }, 10s));
  models.set_placement("m", replicas(0));
  run_for(20s);
  for (WorkerPod* pod : kubelets.running())
    pod->volume().is_full = pod->is_prefill == (GetParam() % 2 == 0);
  models.update_source("m");
  models.set_placement("m", replicas(1));
  run_for(15s);

  const SteadyTime scaled = now();
  run_for(kReportLimit);
  expect_served("m", scaled, weights);
  EXPECT_TRUE(is_degraded(models.get("m")));
  EXPECT_TRUE(kinds::assess(models.get("m")).serves);
  set_disks_full(false);
  EXPECT_TRUE(eventually([&] { return is_ready_with("m", models.latest_digest("m")); }, 2min));
  expect_served("m", scaled);
}

DYNAMOD_SIM_WORKLOAD(RoleReadinessSim);

}  // namespace
}  // namespace dynamod::sim
