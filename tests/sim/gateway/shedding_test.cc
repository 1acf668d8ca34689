// Clients that give up, with and without an overload. The seed and the test choose where the queue
// is: in the agents, in front of Dynamo, or only under overload, as with --no-fair-queue.
#include <string>
#include <string_view>

#include "sim/gateway/tenant_load.h"

namespace dynamod::sim {
namespace {

using namespace std::chrono_literals;

ClusterOptions queue_options(std::uint64_t seed, std::size_t sequences) {
  const std::string_view test = ::testing::UnitTest::GetInstance()->current_test_info()->name();
  const std::uint64_t choice = seed + test.find('/');
  return {.fleet = choice % 2 == 0 ? Fleet::kPlain : Fleet::kAggregated,
          .has_fair_queue = choice % 4 < 2,
          .sequences = sequences};
}

class SheddingSim : public LoadTest {
 protected:
  SheddingSim() : LoadTest(queue_options(GetParam(), 2)) {}

  [[nodiscard]] Client impatient() {
    return {.tenant = "loud",
            .patience = environment.between(5s, 6s),
            .streams = environment.chance(50)};
  }

  void expect_full_engines(Duration warm_up) {
    run_for(warm_up);
    const std::size_t before = answered();
    run_for(20s);
    EXPECT_GE(static_cast<double>(answered() - before), 0.85 * capacity() * 20);
  }
};

TEST_P(SheddingSim, MostOfTheCapacityReachesAFloodThatGivesUp) {
  const Client client = impatient();
  offer(client, 10 * capacity(), (4 * client.patience) + 20s);
  offer({"quiet"}, 0.2, (4 * client.patience) + 20s);
  expect_full_engines(4 * client.patience);
  finish();
  EXPECT_GT(seen["loud"].refused, 0);
  EXPECT_LT(seen["loud"].slowest_refusal, 1s);
  EXPECT_EQ(seen["loud"].failed + seen["quiet"].lost(), 0);

  run_for(2s);
  seen.clear();
  offer({"loud"}, 10 * capacity(), 1s);
  finish();
  EXPECT_EQ(seen["loud"].lost(), 0) << "clients that wait are not shed";
}

TEST_P(SheddingSim, MostOfTheCapacityReachesSdksThatRetry) {
  Client client = impatient();
  client.retries = 2;
  offer(client, 2 * capacity(), (5 * client.patience) + 20s);
  expect_full_engines(5 * client.patience);
  EXPECT_EQ(seen["loud"].failed, 0);
}

TEST_P(SheddingSim, PatientClientsAmongImpatientOnesAreAllAnswered) {
  const Client client = impatient();
  offer(client, 5 * capacity(), 30s);
  offer({.tenant = "loud", .streams = client.streams, .group = "patient"}, capacity() / 2, 30s);
  finish();
  EXPECT_GT(seen["patient"].answered, 60);
  EXPECT_EQ(seen["patient"].lost(), 0);
}

TEST_P(SheddingSim, AProgramThatJoinsARefusedTenantIsAnswered) {
  const Client client = impatient();
  offer(client, 7 * capacity(), (5 * client.patience) + 10s);
  run_for(5 * client.patience);
  seen.clear();
  offer({.tenant = "loud", .streams = client.streams, .group = "job", .user_agent = "job"},
        capacity() / 2, 10s);
  finish();
  EXPECT_GT(seen["loud"].refused, 0);
  EXPECT_GT(seen["job"].answered, 15);
  EXPECT_EQ(seen["job"].lost(), 0);
}

DYNAMOD_SIM_WORKLOAD(SheddingSim);

// The order of arrival serves all of these, so none may lose an answer.
class CancellingSim : public LoadTest {
 protected:
  CancellingSim() : LoadTest(queue_options(GetParam(), 8)) {}

  [[nodiscard]] Client steady() {
    return {.tenant = "loud", .patience = 6s, .streams = environment.chance(50), .group = "steady"};
  }

  void expect_no_loss() {
    finish();
    EXPECT_GT(seen["steady"].answered, 20);
    EXPECT_EQ(seen["steady"].lost(), 0);
    EXPECT_EQ(seen["loud"].refused + seen["loud"].failed, 0);
  }
};

TEST_P(CancellingSim, AStoppedScriptCostsNobodyAnAnswer) {
  offer(steady(), 4, 15s);
  run_for(environment.between(0s, 2s));
  send({"loud", environment.between(300ms, 3s)}, 8 + static_cast<int>(environment.below(100)));
  expect_no_loss();
}

TEST_P(CancellingSim, EditorsCostNobodyAnAnswer) {
  offer(steady(), 4, 15s);
  const Duration longest = environment.chance(50) ? 200ms : 900ms;
  offer({.tenant = "loud", .patience = 200ms, .patience_max = longest}, 15, 15s);
  expect_no_loss();
}

TEST_P(CancellingSim, CancelledGroupsCostATrainerNoOtherRollout) {
  Client trainer = steady();
  trainer.patience = 10s;
  keep_open(trainer, 48, 12s);
  for (int group = 0; group < 3; ++group) {
    run_for(environment.between(2s, 4s));
    cancel(25);
  }
  expect_no_loss();
}

TEST_P(CancellingSim, ASlowLoadLeavesNoLimitBehind) {
  create_on_demand(1);
  ASSERT_TRUE(settles(30s));
  store.is_slow = true;
  Client client = steady();
  client.model = "demand-0";
  client.group = "loud";
  const SteadyTime end = environment.loop.now() + 3min;
  while (seen["loud"].answered == 0 && environment.loop.now() < end) {
    send(client, 1);
    run_for(500ms);
  }
  EXPECT_GT(seen["loud"].abandoned, 50);
  client.group = "steady";
  offer(client, 4, 10s);
  expect_no_loss();
}

TEST_P(CancellingSim, APauseOfTheEnginesLeavesNoLimitBehind) {
  offer({.tenant = "loud", .group = "steady"}, 1, 20s);
  Client client = steady();
  client.group = "loud";
  const Duration pause = environment.between(8s, 15s);
  offer(client, 8, 2s + pause + 3s);
  run_for(2s);
  for (WorkerPod* pod : kubelets.running()) pod->engine().routes().set(Ailment::kHung);
  run_for(pause);
  heal();
  run_for(3s);
  EXPECT_GT(seen["loud"].abandoned, 0);
  client.group = "steady";
  offer(client, 8, 8s);
  expect_no_loss();
}

DYNAMOD_SIM_WORKLOAD(CancellingSim);

}  // namespace
}  // namespace dynamod::sim
