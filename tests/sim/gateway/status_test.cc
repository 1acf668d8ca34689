// Lasting outages of many kinds, so that the guarantee of status_check.h applies. Every other
// simulation checks it too, whenever its faults last long enough.
#include <array>

#include "sim/gateway/cluster.h"

namespace dynamod::sim {
namespace {

using namespace std::chrono_literals;

class StatusSim : public ClusterTest {
 protected:
  void SetUp() override {
    models.create("one", replicas(1));
    ASSERT_TRUE(settles(30s));
  }

  std::string attention() { return environment.loop.await(status.attention()); }

  void ail_all(Ailment ailment) {
    for (WorkerPod* pod : kubelets.running()) pod->engine().routes().set(ailment);
  }

  // Two requests a second.
  void ask_for(Duration time, Question question, Duration patience = 150s) {
    for (Duration passed = {}; passed < time; passed += 500ms, run_for(500ms)) {
      const std::vector<GatewayProcess*> all = running_gateways();
      traffic.send_and_leave(*all[environment.below(all.size())], question, patience);
    }
  }

  void expect_named(Duration patience = 150s) {
    ask_for(65s, {"one", environment.chance(50)}, patience);
    EXPECT_THAT(status.checked(), ::testing::Contains("one"));
  }
};

TEST_P(StatusSim, ABusyFleetIsCalmAlsoWithLongAnswers) {
  traffic.start({"one", kBaseModel}, 10);
  for (int round = 0; round < 10; ++round) {
    traffic.send(*running_gateways().front(), {.model = "one", .tokens = 40 * kTokensPerSecond});
    run_for(6s);
    ASSERT_EQ(attention(), "Nothing needs attention.") << round;
  }
}

TEST_P(StatusSim, NamesAModelOnSickEngines) {
  constexpr std::array kAilments{Ailment::kErrors, Ailment::kQueueFull, Ailment::kHung};
  ail_all(kAilments.at(environment.below(kAilments.size())));
  expect_named();
}

TEST_P(StatusSim, NamesAModelWhoseClientsGiveUpAndIsCalmAfterwards) {
  expect_named(100ms);
  ask_for(40s, {"one"});
  EXPECT_EQ(attention(), "Nothing needs attention.");
}

TEST_P(StatusSim, NamesAModelWhoseWorkersAreCutOff) {
  for (const GatewayProcess* gateway : running_gateways()) {
    for (const WorkerPod* pod : kubelets.running())
      environment.partition(gateway->name(), pod->address());
  }
  expect_named();
  heal();
}

TEST_P(StatusSim, NamesAModelThatLosesItsHolderWithoutAnOperator) {
  for (const auto& one : operators) one->kill();
  for (WorkerPod* pod : kubelets.running()) kubelets.lose_pod(*pod);
  kubelets.add_pod();
  expect_named();
}

TEST_P(StatusSim, NamesAModelThatTheGatewaysDoNotKnow) {
  for (GatewayProcess* gateway : running_gateways()) freeze_view(*gateway);
  models.create("late", kOnEveryWorker);
  ask_for(40s, {"late"});
  EXPECT_THAT(status.checked(), ::testing::Contains("late"));
  heal();
}

DYNAMOD_SIM_WORKLOAD(StatusSim);

}  // namespace
}  // namespace dynamod::sim
