// A canary's life under every placement policy, with real operators, agents and gateways.
#include <algorithm>
#include <string>
#include <vector>

#include "kube/condition.h"
#include "sim/gateway/cluster.h"

namespace dynamod::sim {
namespace {

using namespace std::chrono_literals;
using ::testing::IsEmpty;

class CanarySim : public ClusterTest {
 protected:
  void SetUp() override {
    create_kept();
    create_on_demand(1);
    ASSERT_TRUE(settles(30s));
  }

  [[nodiscard]] kinds::DynamoModelStatus status_of(const std::string& name) const {
    return models.stored(name)->status;
  }

  // Runs until CanaryReady of every model has this reason; "" for no such condition.
  [[nodiscard]] bool canaries_reach(const std::string& reason, Duration limit) {
    const auto has_reason = [&](const std::string& name) {
      const kinds::DynamoModel model = *models.stored(name);
      const auto* found =
          kube::find_condition(model.status.conditions, kinds::kCanaryReadyCondition);
      return model.status.observed_generation == model.metadata.generation &&
             (found == nullptr ? "" : found->reason) == reason;
    };
    const SteadyTime end = environment.loop.now() + limit;
    while (!std::ranges::all_of(models.live_names(), has_reason)) {
      if (environment.loop.now() >= end) return false;
      run_for(500ms);
    }
    run_for(3s);  // for the other copies, the events and the gateways
    return true;
  }

  // An OnDemand model gains its digest some time after the first request for its stable version.
  void expect_latest_digests() {
    const auto has_digest = [&](const std::string& name) {
      return status_of(name).accepted->digest == "sha256:" + models.latest_digest(name);
    };
    const auto have_digests = [&] { return std::ranges::all_of(models.live_names(), has_digest); };
    for (int i = 0; i < 30 && !have_digests(); ++i) run_for(1s);
    EXPECT_TRUE(have_digests());
  }

  void patch_canaries(const json::value& canary) {
    for (const std::string& name : models.live_names())
      models.patch_spec(name, json::object{{"canary", canary}});
  }

  [[nodiscard]] std::size_t engine_loads() const {
    std::size_t count = 0;
    for (const WorkerPod* pod : kubelets.running()) count += pod->engine().mock().counts().loads;
    return count;
  }

  [[nodiscard]] std::string answer_for(const std::string& name) {
    return traffic.ask(*running_gateways().front(), name);
  }
};

TEST_P(CanarySim, OutlastsALeaderAndIsPromotedWithoutAFailedRequest) {
  models.remove("kept");  // otherwise one worker may need more copies than it has slots
  ASSERT_TRUE(settles(30s));
  traffic.start(models.live_names(), 2);
  for (const std::string& name : models.live_names()) models.start_canary(name, 10);
  ASSERT_TRUE(canaries_reach("Loaded", 20s));
  EXPECT_EQ(status_of("all").canary->ready_endpoints, 3);
  EXPECT_EQ(status_of("demand-0").canary->total_endpoints, 1);

  expect_latest_digests();
  const auto before = environment.api.all("dynamomodels");
  leader()->stop();
  ASSERT_TRUE(environment.loop.run_until([this] { return leader() != nullptr; }, 30s));
  run_for(5s);
  EXPECT_EQ(environment.api.all("dynamomodels"), before);

  patch_canaries(json::object{{"weight", 100}});
  ASSERT_TRUE(canaries_reach("Loaded", 5s));
  for (const std::string& name : models.live_names()) {
    EXPECT_EQ("sha256:" + answer_for(name), status_of(name).canary->digest) << name;
    models.promote_canary(name);
  }
  EXPECT_TRUE(canaries_reach("", 30s));
  EXPECT_TRUE(settles(10s));
  traffic.finish();
  EXPECT_THAT(traffic.take_failures(), IsEmpty());
  expect_latest_weights();
}

TEST_P(CanarySim, PromotesTheTestedContentAndLoadsNothing) {
  models.remove("kept");  // so that every canary has a slot, wherever the copies are
  ASSERT_TRUE(settles(30s));
  std::vector<std::string> uris;
  for (const std::string& name : models.live_names()) uris.push_back(models.start_canary(name, 0));
  ASSERT_TRUE(canaries_reach("Loaded", 20s));
  const std::size_t loads = engine_loads();
  std::vector<std::string> tested;
  for (const std::string& uri : uris) {
    tested.push_back(store.current(uri)->digest);
    store.upload(uri);
  }
  for (const std::string& name : models.live_names()) models.promote_canary(name);
  EXPECT_TRUE(settles(30s));
  EXPECT_EQ(engine_loads(), loads);
  for (std::size_t i = 0; i < tested.size(); ++i) {
    const std::string name = models.live_names()[i];
    EXPECT_FALSE(status_of(name).canary) << name;
    EXPECT_EQ(answer_for(name), tested[i]) << name;
  }
}

TEST_P(CanarySim, AMissingSourceIsRetriedANewWorkerLoadsItAndAnAbortEndsIt) {
  std::vector<std::string> uris;
  for (const std::string& name : models.live_names())
    uris.push_back(models.start_canary(name, 100, false));
  ASSERT_TRUE(canaries_reach("SourceNotFound", 5s));
  EXPECT_EQ(models.unsettled(), "");
  expect_latest_weights();

  for (const std::string& uri : uris) store.upload(uri);
  ASSERT_TRUE(canaries_reach("Loaded", 35s));
  kubelets.add_pod();
  run_for(8s);
  EXPECT_EQ(status_of("all").canary->ready_endpoints, 4);

  patch_canaries(nullptr);
  ASSERT_TRUE(canaries_reach("", 5s));
  expect_latest_weights();
}

TEST_P(CanarySim, ARequestMovesItToNewContentOnceTheModelIsResumed) {
  const std::string uri = models.start_canary("all", 100);
  run_for(5s);
  const std::string first = store.current(uri)->digest;
  models.patch_spec("all", json::object{{"suspend", true}});
  store.upload(uri);
  const json::object annotations{{kinds::kReconcileAnnotation, "1"}};
  environment.api.patch("dynamomodels", kNamespace, "all",
                        json::object{{"metadata", json::object{{"annotations", annotations}}}});
  run_for(3s);
  EXPECT_EQ(answer_for("all"), first);
  models.patch_spec("all", json::object{{"suspend", nullptr}});
  run_for(5s);
  EXPECT_EQ(answer_for("all"), store.current(uri)->digest);
}

DYNAMOD_SIM_WORKLOAD(CanarySim);

}  // namespace
}  // namespace dynamod::sim
