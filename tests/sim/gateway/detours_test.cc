// The only worker with an adapter has no batch slot for it, and another worker is idle. A request
// goes through a download if that is quick, and loses little if the store is slow or down.
#include <chrono>
#include <cstddef>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sim/gateway/version_cluster.h"
#include "sim/seeds.h"

namespace dynamod::sim {
namespace {

using namespace std::chrono_literals;

constexpr std::chrono::seconds kSlotTakenFor = 12s;

class DetoursSim : public VersionTest {
 protected:
  // Agents that are not strict copy no files from each other, so they depend on the store.
  DetoursSim() : VersionTest(false, {.host = 8, .batch = 1}) { probes.is_paused = true; }

  void SetUp() override {
    while (kubelets.running().size() > 1) kubelets.delete_pod(*kubelets.running().back());
    run_for(10s);
    create_on_demand(2);
    ASSERT_TRUE(settles(30s));
    for (const char* name : {"demand-0", "demand-1"})
      ASSERT_EQ(traffic.ask(*gateways[0], name), models.latest_digest(name));
    kubelets.add_pod();
    run_for(30s);
  }

  // Returns how long a request takes while another adapter has its worker's slot.
  Duration time_of_answer() {
    const auto tokens = static_cast<std::size_t>(kSlotTakenFor.count()) * kTokensPerSecond;
    traffic.send(*gateways[0], {.model = "demand-1", .tokens = tokens});
    run_for(1s);
    const SteadyTime begun = now();
    EXPECT_EQ(traffic.ask(*gateways[0], "demand-0"), models.latest_digest("demand-0"));
    const Duration took = now() - begun;
    traffic.finish();
    EXPECT_THAT(traffic.take_failures(), ::testing::IsEmpty());
    return took;
  }
};

TEST_P(DetoursSim, AQuickStoreSparesTheWaitForTheSlot) {
  EXPECT_LT(time_of_answer(), 2s);
}

TEST_P(DetoursSim, ASlowStoreLeavesTheWaitAsItWas) {
  store.is_slow = true;
  EXPECT_LT(time_of_answer(), kSlotTakenFor + 1s);
}

TEST_P(DetoursSim, SoDoesAStoreThatIsDown) {
  store.is_down = true;
  EXPECT_LT(time_of_answer(), kSlotTakenFor + 1s);
}

DYNAMOD_SIM_WORKLOAD(DetoursSim);

}  // namespace
}  // namespace dynamod::sim
