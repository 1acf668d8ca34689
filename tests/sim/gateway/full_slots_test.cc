// Long requests occupy every host slot. Only a request that is still waiting may take a busy
// adapter out of service: neither a client that has left, nor the trial load of an update.
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sim/gateway/environment.h"
#include "sim/gateway/models.h"
#include "sim/gateway/source.h"
#include "sim/gateway/version_cluster.h"
#include "sim/seeds.h"

namespace dynamod::sim {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kSlotsOfAWorker = 2;
constexpr std::uint64_t kSlotRounds = 3;  // DYNAMOD_SIM_ROUNDS changes it
constexpr Duration kReopenLimit = 3s;     // after the last waiting client has left

class FullSlotsSim : public VersionTest {
 protected:
  FullSlotsSim() : VersionTest(true, {.host = kSlotsOfAWorker, .batch = kSlotsOfAWorker}) {
    probes.is_paused = true;  // they would wait for slots
  }

  // Leaves `workers` workers, and creates two more OnDemand models than they have slots.
  void start(std::size_t workers) {
    while (kubelets.running().size() > workers) kubelets.delete_pod(*kubelets.running().back());
    run_for(10s);
    create_on_demand((workers * kSlotsOfAWorker) + 2);
    ASSERT_TRUE(settles(30s));
    for (const std::string& name : models.live_names()) weights[name] = models.latest_digest(name);
  }

  GatewayProcess& any_gateway() { return *gateways[environment.below(gateways.size())]; }

  std::string any_model() { return fmt::format("demand-{}", environment.below(weights.size())); }

  void occupy(const std::string& name, std::chrono::seconds time) {
    ASSERT_EQ(traffic.ask(any_gateway(), name), weights.at(name));
    run_for(1s);  // every gateway learns of the copy
    const auto tokens = static_cast<std::size_t>(time.count()) * kTokensPerSecond;
    traffic.send(any_gateway(), {.model = name, .tokens = tokens});
    run_for(1s);
    busy.insert(name);
  }

  // A request for the old version of an updated model may have to wait for the new one.
  void update(const std::string& name, Content content) {
    models.update_source(name, content);
    if (content == Content::kGood) {
      weights[name] = models.latest_digest(name);
      busy.erase(name);
    }
  }

  void expect_busy_models_answer() {
    for (const std::string& name : busy) {
      const SteadyTime begun = now();
      ASSERT_EQ(traffic.ask(any_gateway(), name), weights.at(name));
      ASSERT_LT(now() - begun, 2s) << "a request for " << name << " was held";
    }
  }

  void expect_good_sources_not_degraded() {
    for (const auto& [name, digest] : weights) {
      const bool is_good =
          store.current(models.get(name).spec.source->uri) == store.with_digest(digest);
      ASSERT_FALSE(is_good && is_degraded(models.get(name))) << name;
    }
  }

  // The long requests end without an error, and then every model has its latest good weights.
  void expect_recovery() {
    traffic.finish();
    busy.clear();
    EXPECT_THAT(traffic.take_failures(), ::testing::IsEmpty());
    run_for(kReportLimit);
    for (const auto& [name, digest] : weights) ASSERT_EQ(traffic.ask(any_gateway(), name), digest);
  }

  // The requests outlast the 5 minutes for which a load may wait for a slot.
  void expect_harmless_update(const std::string& name) {
    start(1);
    occupy("demand-0", 6min);
    occupy("demand-1", 6min);
    update(name, Content::kGood);
    for (const SteadyTime end = now() + 330s; now() < end && !HasFailure(); run_for(10s)) {
      expect_busy_models_answer();
      expect_good_sources_not_degraded();
    }
    if (!HasFailure()) expect_recovery();
  }

  std::map<std::string, std::string> weights;  // of each model's latest good source
  std::set<std::string> busy;                  // models whose accepted version has a long request
};

TEST_P(FullSlotsSim, AClientThatHasLeftClosesNoAdapter) {
  start(1);
  occupy("demand-0", 1min);
  occupy("demand-1", 1min);
  traffic.send_and_leave(any_gateway(), {.model = "demand-2"}, 3s);
  run_for(3s + kReopenLimit);
  expect_busy_models_answer();
  expect_recovery();
}

TEST_P(FullSlotsSim, ARequestWaitsForASlotBeyondItsHoldAndDelaysNoShortAnswer) {
  start(1);
  occupy("demand-0", 90s);
  occupy("demand-1", 90s);
  traffic.send(any_gateway(), {.model = "demand-2"});
  for (const SteadyTime end = now() + 70s; now() < end && !HasFailure(); run_for(5s))
    expect_busy_models_answer();
  expect_recovery();
}

TEST_P(FullSlotsSim, AnUpdateOfABusyModelClosesNoOtherAdapter) {
  expect_harmless_update("demand-0");
}

TEST_P(FullSlotsSim, AnUpdateOfAnUnloadedModelClosesNoAdapter) {
  expect_harmless_update("demand-2");
}

TEST_P(FullSlotsSim, RandomClientsAndUpdatesCloseNoAdapter) {
  constexpr Duration kPatienceMax = 8s;
  const std::size_t workers = 1 + environment.below(3);
  start(workers);
  for (auto left = number_from_env("DYNAMOD_SIM_ROUNDS", kSlotRounds); left > 0 && !HasFailure();
       --left) {
    while (busy.size() < workers * kSlotsOfAWorker && !HasFailure()) {
      if (const std::string name = any_model(); !busy.contains(name)) occupy(name, 90s);
    }
    std::set<std::string> updated;
    for (std::size_t actions = 2 + environment.below(5); actions > 0; --actions) {
      const std::string name = any_model();
      if (environment.chance(30) && updated.insert(name).second) {
        update(name, environment.chance(30) ? Content::kMissing : Content::kGood);
      } else {
        traffic.send_and_leave(any_gateway(), {.model = name},
                               environment.between(0s, kPatienceMax));
      }
      run_for(environment.between(0s, 3s));
    }
    run_for(kPatienceMax + kReopenLimit);
    expect_busy_models_answer();
    expect_good_sources_not_degraded();
    expect_recovery();
  }
}

DYNAMOD_SIM_WORKLOAD(FullSlotsSim);

}  // namespace
}  // namespace dynamod::sim
