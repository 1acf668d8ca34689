// Engines that fail, are busy, slow or hung, or flap, under traffic. While one healthy worker can
// serve a model, they must cost no request.
#include <algorithm>
#include <string>
#include <vector>

#include "sim/gateway/cluster.h"

namespace dynamod::sim {
namespace {

using namespace std::chrono_literals;

class SickEngineSim : public ClusterTest {
 protected:
  void SetUp() override {
    create_on_demand(4);
    models.create("all", kOnEveryWorker);
    ASSERT_TRUE(settles(30s));
    victim = environment.below(3);
  }

  // The victim, or a worker that follows it.
  AilingRoutes& worker(std::size_t offset = 0) {
    return kubelets.running().at((victim + offset) % 3)->engine().routes();
  }

  void start_traffic() {
    std::vector<std::string> names = models.live_names();
    names.insert(names.begin(), kBaseModel);
    traffic.start(names, 4);
    run_for(environment.between(0s, 3s));
  }

  void expect_no_failure() {
    traffic.finish();
    EXPECT_THAT(traffic.take_failures(), ::testing::IsEmpty());
    EXPECT_GT(traffic.answered(), 0U);
  }

  // Each gateway sends requests to each worker.
  void expect_all_in_use() {
    for (GatewayProcess* gateway : running_gateways()) {
      for (std::size_t i = 0; i < 3; ++i) worker(i).take_arrivals();
      for (int i = 0; i < 6; ++i) traffic.send(*gateway, {kBaseModel});
      expect_no_failure();
      for (std::size_t i = 0; i < 3; ++i) EXPECT_GT(worker(i).take_arrivals(), 0U) << i;
      run_for(1s);
    }
  }

  void expect_recovery() {
    for (std::size_t i = 0; i < 3; ++i) worker(i).set(Ailment::kNone);
    expect_no_failure();
    run_for(gateway::kOpenTimeMax);
    expect_all_in_use();
  }

  std::size_t victim = 0;
};

TEST_P(SickEngineSim, OneOrTwoSickEnginesCostNoRequest) {
  using enum Ailment;
  const std::vector ailments{kErrors, kErrors, kQueueFull, kSlow, kNoLoads};
  start_traffic();
  worker().set(ailments[environment.below(ailments.size())]);
  if (environment.chance(50)) worker(1).set(ailments[environment.below(ailments.size())]);
  run_for(20s);
  expect_recovery();
}

TEST_P(SickEngineSim, AFlappingEngineCostsNoRequest) {
  using enum Ailment;
  const std::vector ailments{kErrors, kErrors, kQueueFull, kHung};
  start_traffic();
  for (int flap = 0; flap < 5; ++flap) {
    worker().set(ailments[environment.below(ailments.size())]);
    run_for(environment.between(100ms, 8s));
    worker().set(kNone);
    run_for(environment.between(100ms, 3s));
  }
  expect_recovery();
}

TEST_P(SickEngineSim, AHungEngineGetsNoNewRequestAndItsOwnMove) {
  start_traffic();
  worker().set(Ailment::kHung);
  worker().take_arrivals();
  ASSERT_TRUE(environment.loop.run_until([this] { return worker().take_arrivals() > 0; }, 1min));
  run_for(11s);  // its running answers take up to 3 s more
  worker().take_arrivals();
  run_for(10s);
  expect_no_failure();
  EXPECT_EQ(worker().take_arrivals(), 0U);
  expect_recovery();
}

TEST_P(SickEngineSim, ALongPrefillIsComputedOnce) {
  for (std::size_t i = 0; i < 3; ++i) worker(i).set(Ailment::kHung);
  traffic.send(*gateways.front(), {"demand-0", environment.chance(50)});
  run_for(environment.between(40s, 110s));
  EXPECT_EQ(worker(0).take_arrivals() + worker(1).take_arrivals() + worker(2).take_arrivals(), 1U);
  expect_recovery();
}

TEST_P(SickEngineSim, APoisonRequestLeavesAnEngineThatServes) {
  const std::vector<std::string> names{kBaseModel, "all", "demand-0"};
  traffic.send(*gateways.front(), {.model = names[environment.below(3)],
                                   .is_streamed = environment.chance(50),
                                   .mark = kPoisonMark});
  traffic.finish();
  EXPECT_THAT(traffic.take_failures(),
              ::testing::ElementsAre(::testing::HasSubstr("not sent again")));
  EXPECT_EQ(std::ranges::count_if(kubelets.running(), &WorkerPod::has_engine), 1);
  start_traffic();
  run_for(3s);
  expect_no_failure();
}

TEST_P(SickEngineSim, AnAdapterWhoseLoadEndsEnginesLeavesOneThatServes) {
  for (std::size_t i = 0; i < 3; ++i) worker(i).set(Ailment::kFatalLoads);
  traffic.send(*gateways.front(), {"demand-0", environment.chance(50)});
  traffic.finish();
  EXPECT_THAT(traffic.take_failures(),
              ::testing::ElementsAre(::testing::HasSubstr("not sent again")));
  EXPECT_EQ(std::ranges::count_if(kubelets.running(), &WorkerPod::has_engine), 1);
  traffic.start({kBaseModel, "all"}, 4);
  run_for(3s);
  expect_no_failure();
}

TEST_P(SickEngineSim, ABadClientEjectsNoWorker) {
  for (int i = 0; i < 12; ++i) {
    traffic.send(*gateways.front(), {.model = environment.chance(50) ? kBaseModel : "demand-0",
                                     .mark = kBadRequestMark});
    run_for(environment.between(0ms, 100ms));
  }
  traffic.finish();
  const std::vector<std::string> failures = traffic.take_failures();
  EXPECT_EQ(failures.size(), 12U);
  EXPECT_THAT(failures, ::testing::Each(::testing::HasSubstr("device-side assert")));
  run_for(500ms);
  expect_all_in_use();
}

DYNAMOD_SIM_WORKLOAD(SickEngineSim);

}  // namespace
}  // namespace dynamod::sim
