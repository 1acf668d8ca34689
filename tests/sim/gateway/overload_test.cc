// What one tenant's flood costs another.
#include <string>
#include <vector>

#include "sim/gateway/tenant_load.h"

namespace dynamod::sim {
namespace {

using namespace std::chrono_literals;

class OverloadSim : public LoadTest {
 protected:
  std::size_t take_arrivals() {
    std::size_t count = 0;
    for (WorkerPod* pod : kubelets.running()) count += pod->engine().routes().take_arrivals();
    return count;
  }

  std::uint64_t billed_input(const std::string& tenant) {
    std::uint64_t tokens = 0;
    for (GatewayProcess* gateway : running_gateways())
      tokens += gateway->keys().accounts().of_tenant(tenant)->totals.input_tokens;
    return tokens;
  }
};

TEST_P(OverloadSim, NobodyPaysForWhatNoEngineSaw) {
  // The agents learn their engines' size meanwhile.
  send({"loud"}, 150);
  run_for(10s);
  (void)take_arrivals();
  send({"quiet", 500ms}, 100);
  run_for(600ms);
  const std::size_t arrived = take_arrivals();
  ASSERT_LT(arrived, 50);
  EXPECT_LE(billed_input("quiet"), arrived * (kPromptTokens + 10));
}

TEST_P(OverloadSim, OneTenantsFailuresCostNoOtherARetry) {
  offer({.tenant = "loud", .mark = kBadRequestMark}, 60, 10s);
  run_for(6s);
  const std::vector<WorkerPod*> pods = kubelets.running();
  pods[environment.below(pods.size())]->engine().routes().set(Ailment::kErrors);
  offer({"quiet"}, 3, 4s);
  finish();
  EXPECT_GT(seen["quiet"].answered, 0);
  EXPECT_EQ(seen["quiet"].failed + seen["quiet"].refused, 0);
  heal();
}

DYNAMOD_SIM_WORKLOAD(OverloadSim);

}  // namespace
}  // namespace dynamod::sim
