// Edits, rollbacks and deletions that meet a fault or each other. None takes away a version that
// was serving.
#include <array>

#include <fmt/format.h>

#include "sim/gateway/version_cluster.h"

namespace dynamod::sim {
namespace {

using namespace std::chrono_literals;

class EditSim : public VersionTest {
 protected:
  void serve_each_policy() {
    first["all"] = serve("all", kOnEveryWorker);
    first["replicas"] = serve("replicas", replicas(1));
    first["demand"] = serve("demand", kOnDemandOnly);
  }

  void expect_ready_with_latest(const std::string& name, Duration limit) {
    EXPECT_TRUE(eventually([&] { return is_ready_with(name, models.latest_digest(name)); }, limit))
        << name;
  }

  void expect_undo_after(const std::function<void(const std::string& name)>& fault) {
    serve_each_policy();
    const SteadyTime begun = now();
    for (const auto& [name, weights] : first) models.update_source(name);
    for (const auto& [name, weights] : first) expect_ready_with_latest(name, 30s);
    for (const auto& [name, weights] : first) {
      fault(name);
      const auto past = undo(name);
      ASSERT_TRUE(past) << past.error().message;
      EXPECT_TRUE(eventually([&] { return is_ready_with(name, weights); }, 10s)) << name;
      expect_served(name, begun);
    }
  }

  void expect_deletion(const std::string& name) {
    models.remove(name);
    EXPECT_TRUE(eventually([&] { return environment.api.all("dynamomodels").empty(); }, 1min));
    run_for(5s);
    expect_deleted_models_nowhere();
  }

  std::map<std::string, std::string> first;  // the weights of each model
};

TEST_P(EditSim, AnOnDemandUpdateToBadWeightsTakesNoTraffic) {
  const std::string weights = serve("m", kOnDemandOnly);
  const SteadyTime begun = now();
  for (const Content content : {Content::kNotFinite, Content::kRefusedByEngine}) {
    models.update_source("m", content);
    run_for(10s);
    EXPECT_TRUE(eventually([&] { return is_degraded(models.get("m")); }, 20s));
  }
  ASSERT_TRUE(undo("m"));
  EXPECT_TRUE(eventually([&] { return is_ready_with("m", weights); }, 10s));
  expect_served("m", begun, weights);
}

TEST_P(EditSim, TheOldVersionServesDuringASlowDownload) {
  serve("m", kOnDemandOnly);
  const SteadyTime begun = now();
  store.is_slow = true;
  models.update_source("m");
  expect_ready_with_latest("m", kSlowDownloadTime + kReportLimit);
  expect_served("m", begun);
}

TEST_P(EditSim, TheNextEditDoesNotWaitForASupersededDownload) {
  serve_each_policy();
  store.is_slow = true;
  for (const auto& [name, weights] : first) models.update_source(name);
  run_for(3s);
  store.is_slow = false;
  for (const auto& [name, weights] : first) models.update_source(name);
  for (const auto& [name, weights] : first) expect_ready_with_latest(name, 15s);
}

TEST_P(EditSim, AnUndoNeedsNoStore) {
  expect_undo_after([&](const std::string& /*name*/) { store.is_down = true; });
}

TEST_P(EditSim, AnUndoReturnsToOverwrittenFiles) {
  expect_undo_after(
      [&](const std::string& name) { store.upload(store.with_digest(first.at(name))->uri); });
}

TEST_P(EditSim, NewWorkersGetTheLastGoodVersionAfterAChangeToOnDemand) {
  const std::string weights = serve("m", kOnEveryWorker);
  const SteadyTime begun = now();
  models.update_source("m", Content::kMissing);
  run_for(5s);
  models.set_placement("m", kOnDemandOnly);
  run_for(5s);
  replace_workers();
  run_for(10s);
  expect_served("m", begun, weights);
}

TEST_P(EditSim, KeptCopiesSurviveAWorkerRolloutInAnOutage) {
  create_kept();
  for (const std::string& name : models.live_names()) expect_ready_with_latest(name, 30s);
  const SteadyTime begun = now();
  store.is_down = true;
  replace_workers();
  run_for(10s);
  for (const std::string& name : models.live_names()) expect_served(name, begun);
}

TEST_P(EditSim, AChangeOfPlacementReleasesNoOverwrittenFiles) {
  constexpr std::array kPolicies = {kOnEveryWorker, replicas(1), kOnDemandOnly};
  std::map<std::string, kinds::Placement> targets;
  for (std::size_t from = 0; from < kPolicies.size(); ++from) {
    for (std::size_t step = 1; step < kPolicies.size(); ++step) {
      const std::size_t to = (from + step) % kPolicies.size();
      const std::string name = fmt::format("from-{}-to-{}", from, to);
      models.create(name, kPolicies.at(from));
      first[name] = models.latest_digest(name);
      targets[name] = kPolicies.at(to);
    }
  }
  for (const auto& [name, weights] : first) expect_ready_with_latest(name, 30s);
  const SteadyTime begun = now();
  for (const auto& [name, placement] : targets) {
    models.overwrite_source(name);
    models.set_placement(name, placement);
  }
  run_for(25s);
  for (const auto& [name, weights] : first) {
    expect_served(name, begun, weights);
    EXPECT_THAT(models.history(name), ::testing::IsEmpty()) << name;
  }
}

TEST_P(EditSim, ReplacedFilesDoNotReturnWithAChangeOfPlacement) {
  serve_each_policy();
  models.set_placement("demand", replicas(1));
  run_for(5s);
  for (const auto& [name, weights] : first) {
    models.overwrite_source(name);
    models.request_reconcile(name);
    expect_ready_with_latest(name, 30s);
  }
  run_for(2s);
  const SteadyTime begun = now();
  models.set_placement("all", replicas(1));
  run_for(25s);
  for (const auto& [name, weights] : first) expect_served(name, begun, models.latest_digest(name));
}

TEST_P(EditSim, ARenameWithABadSourceKeepsTheOldVersion) {
  serve_each_policy();
  const SteadyTime begun = now();
  for (const std::string& name : models.live_names()) {
    models.edit(name, [&](kinds::DynamoModelSpec& spec) {
      spec.model_name += "-renamed";
      spec.source->uri = models.upload_new_source(name, Content::kMissing);
    });
  }
  run_for(25s);
  for (const auto& [name, weights] : first) expect_served(name, begun, weights);
}

TEST_P(EditSim, ADeletionEndsAfterTheOperatorWasKilledDuringALoad) {
  store.is_slow = true;
  models.create("m", kOnEveryWorker);
  run_for(3s);
  ASSERT_GT(store.downloads, 0U);
  kill_operator();
  expect_deletion("m");
  run_for(kSlowDownloadTime);
  expect_deleted_models_nowhere();
}

TEST_P(EditSim, ADeletionUnloadsACanaryThatWasRenamedAndPromoted) {
  serve("m", kOnEveryWorker);
  const SteadyTime begun = now();
  models.start_canary("m", 50);
  run_for(5s);
  models.edit("m", [](kinds::DynamoModelSpec& spec) { spec.model_name = "renamed"; });
  run_for(5s);
  models.promote_canary("m");
  expect_ready_with_latest("m", 30s);
  expect_served("m", begun);
  expect_deletion("m");
}

DYNAMOD_SIM_WORKLOAD(EditSim);

}  // namespace
}  // namespace dynamod::sim
