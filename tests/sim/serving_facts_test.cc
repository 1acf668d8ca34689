// What the model operator tells an update of workers: which adapters hold it up, and for how long.
#include <gmock/gmock.h>

#include "kube/decode.h"
#include "sim/placement_sim.h"

namespace dynamod::sim {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using Source = testing::FakeSource;

class ServingFactsSim : public PlacementSim {
 protected:
  // One old worker serves the models. The new one is the caller's to add.
  void serve_everywhere(std::size_t models) {
    cluster.nodes.use_flavours({WorkerFlavour{}});
    cluster.add_pods(1);
    start();
    for (std::size_t i = 0; i < models; ++i)
      cluster.apply_lora(name_of(i), {name_of(i), "s3://adapters/" + name_of(i)});
    ASSERT_CONVERGES(1min);
  }

  void add_new_pod(const std::map<std::string, Source>& sources, const PodOptions& options = {}) {
    PlayedPod& pod = cluster.nodes.add_pod("new", options);
    for (const auto& [name, source] : sources)
      pod.worker->fake().set_source("s3://adapters/" + name, source);
  }

  // Asks each second, as an update does. Returns what the new pod lacks in the end, and why.
  std::vector<std::string> missing_after(Duration time) {
    std::optional<kinds::AdapterFacts> facts;
    for (; time > 0s; time -= 1s) {
      cluster.run_for(1s);
      kinds::Pods pods;
      for (const PlayedPod* pod : cluster.nodes.living()) {
        std::vector<kube::Problem> unknown_fields;
        pods.push_back(std::make_shared<kube::Pod>(kube::from_json<kube::Pod>(
            cluster.api.find("pods", kNamespace, pod->name).value(), unknown_fields)));
      }
      facts = cluster.op().models()->serving_facts().adapters(pods);
    }
    std::vector<std::string> missing;
    for (const kinds::ServedAdapter& adapter : facts.value().adapters) {
      constexpr std::array kCauses = {"loading", "source", "worker"};
      for (const auto& [pod, copy] : adapter.missing)
        missing.push_back(adapter.name + " " + kCauses.at(static_cast<std::size_t>(copy.cause)));
    }
    return missing;
  }
};

TEST_P(ServingFactsSim, AWorkersRefusalLastsUntilTheModelIsSuspended) {
  serve_everywhere(2);
  add_new_pod({{"m-0", {.rank = 4096}}});
  EXPECT_THAT(missing_after(7min), ElementsAre("m-0 worker"));
  cluster.api.patch("dynamomodels", kNamespace, "m-0",
                    json::object{{"spec", json::object{{"suspend", true}}}});
  cluster.invariants.note_spec("m-0");
  EXPECT_THAT(missing_after(2s), IsEmpty());
}

TEST_P(ServingFactsSim, AModelsOwnSourceHoldsAnUpdateForFiveMinutes) {
  serve_everywhere(3);
  add_new_pod({{"m-0", {Source::Kind::kMissing}}, {"m-1", {Source::Kind::kDenied}}});
  EXPECT_THAT(missing_after(4min + 50s), ElementsAre("m-0 source", "m-1 source"));
  EXPECT_THAT(missing_after(30s), IsEmpty());
}

TEST_P(ServingFactsSim, AWorkerThatCanReadNoSourceIsAtFaultItself) {
  serve_everywhere(2);
  add_new_pod({{"m-0", {Source::Kind::kDenied}}, {"m-1", {Source::Kind::kDenied}}});
  EXPECT_THAT(missing_after(7min), ElementsAre("m-0 worker", "m-1 worker"));
}

TEST_P(ServingFactsSim, LoadsThatMakeProgressHaveNoLimit) {
  serve_everywhere(40);
  add_new_pod({}, loading_for(4min));
  EXPECT_THAT(missing_after(11min), ::testing::SizeIs(8));
  EXPECT_THAT(missing_after(2min), IsEmpty());
}

TEST_P(ServingFactsSim, ADownloadThatHangsCountsAsAFailingSource) {
  serve_everywhere(1);
  add_new_pod({}, loading_for(50min));
  EXPECT_THAT(missing_after(4min + 50s), ElementsAre("m-0 loading"));
  EXPECT_THAT(missing_after(30s), IsEmpty());
}

TEST_P(ServingFactsSim, SeveralDownloadsThatHangAreTheWorkersFault) {
  serve_everywhere(2);
  add_new_pod({}, loading_for(50min));
  EXPECT_THAT(missing_after(6min), ElementsAre("m-0 worker", "m-1 worker"));
}

TEST_P(ServingFactsSim, DamagedFilesAreTheModelsFaultUnlessTheSettingsDiffer) {
  serve_everywhere(1);
  PodOptions options;
  options.command.emplace_back(cluster.toss() ? "--max-num-seqs=8" : "--lora-target-modules=q");
  add_new_pod({{"m-0", {Source::Kind::kDamaged}}}, options);
  EXPECT_THAT(missing_after(1min),
              ElementsAre(options.command.back().contains("lora") ? "m-0 worker" : "m-0 source"));
}

TEST_P(ServingFactsSim, AnOldWorkerThatCrashesLoadsAgainWhatTheNewOneRefuses) {
  constexpr std::size_t kModels = 24;
  cluster.add_pods(1, {.labels = {{"pod-template-hash", "old"}}});
  start();
  declare_many(kModels, "Replicas", 1);
  cluster.run_for(10s);
  std::map<std::string, Source> sources;
  for (std::size_t i = 0; i < kModels; ++i) sources[name_of(i)] = {.rank = 4096};
  add_new_pod(sources, {.labels = {{"pod-template-hash", "new"}}});
  const std::vector<std::string> refused = missing_after(10s);
  ASSERT_THAT(refused, ::testing::Not(IsEmpty()));

  cluster.nodes.set_readiness("w-0", Readiness::kNotReady);
  cluster.nodes.restart_container("w-0");
  EXPECT_THAT(missing_after(2min), ::testing::IsSupersetOf(refused));
  cluster.nodes.set_readiness("w-0", Readiness::kReady);
  EXPECT_THAT(missing_after(1min), ::testing::IsSupersetOf(refused));
  EXPECT_EQ(cluster.nodes.pod("w-0").adapters().size(), kModels);
}

DYNAMOD_SIM_WORKLOAD(ServingFactsSim);

}  // namespace
}  // namespace dynamod::sim
