// Adapters that are only copied to a folder, asked for through two gateways.
#include <chrono>
#include <cstddef>
#include <string>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/system/clock.h"
#include "kinds/model/following.h"
#include "sim/gateway/gateway_process.h"
#include "sim/gateway/models.h"
#include "sim/gateway/source.h"
#include "sim/gateway/traffic.h"
#include "sim/graph/graph_cluster.h"
#include "sim/seeds.h"

namespace dynamod::sim {
namespace {

using namespace std::chrono_literals;
using ::testing::AnyOf;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::SizeIs;

class FolderSim : public GraphTest {
 protected:
  // Returns the digest of the new adapter, which has answered.
  std::string serve(const std::string& name) {
    std::string weights = models.copy_to_folder(name);
    EXPECT_EQ(ask(name), weights);
    return weights;
  }

  void expect_answers(const std::string& name, const std::string& weights, Duration time) {
    for (const SteadyTime end = now() + time; now() < end && !HasFailure(); pass(3s))
      EXPECT_EQ(ask(name), weights);
  }

  // No request fails until the new weights have arrived, and they stay.
  void expect_rollout(const std::string& name, const std::string& from, const std::string& to) {
    const SteadyTime end = now() + kFolderLimit;
    for (std::string answer = ask(name); answer != to; answer = ask(name)) {
      ASSERT_EQ(answer, from);
      ASSERT_LT(now(), end);
      pass(environment.between(0s, 3s));
    }
    pass(1s);
    expect_answers(name, to, 10s);
  }
};

TEST_P(FolderSim, FirstRequestsThroughTwoGatewaysCreateOneObject) {
  for (const char* name : {"team/a", "team/b/deeper", "team/C-1.0"}) {
    models.copy_to_folder(name);
    for (int request = 0; request < 20; ++request) {
      send(name);
      pass(environment.between(0ms, 20ms));
    }
    EXPECT_THAT(finish_requests(), IsEmpty());
    EXPECT_THAT(objects_of(name), SizeIs(1));
    EXPECT_THAT(call("/v1/models", kClientKey).body, HasSubstr(name));
  }
  EXPECT_THAT(objects_of(), SizeIs(3));
}

TEST_P(FolderSim, WrongNamesGetAQuick404AndCreateNothing) {
  models.create("declared", kOnDemandOnly);
  ASSERT_TRUE(serves(30s));
  pass(10s);
  const std::size_t writes = api_writes;
  for (const char* name : {"team/missing", "team/", "team/../declared/0", "team//a", "other/a"}) {
    const SteadyTime asked_at = now();
    EXPECT_THAT(ask(name), HasSubstr(": 404 ")) << name;
    EXPECT_LT(now() - asked_at, 1s) << name;
  }
  EXPECT_EQ(api_writes, writes);

  const std::string weights = models.copy_to_folder("team/missing");
  pass(10s);
  EXPECT_EQ(ask("team/missing"), weights);
}

TEST_P(FolderSim, AFloodOfWrongNamesCausesFewReadsAndDelaysNoOtherRequest) {
  constexpr std::size_t kFlood = 2000;
  const std::string weights = serve("team/a");
  const std::size_t reads = store.reads;
  for (std::size_t number = 0; number < kFlood; ++number) {
    traffic.send(any_gateway(), {.model = fmt::format("team/wrong-{}", number)});
    if (number % 1000 == 999) pass(100ms);
  }
  const SteadyTime asked_at = now();
  EXPECT_EQ(ask("team/a"), weights);
  EXPECT_LT(now() - asked_at, 2s);
  EXPECT_THAT(finish_requests(), SizeIs(kFlood));
  EXPECT_LT(store.reads - reads, kFlood / 2);
  EXPECT_THAT(objects_of(), SizeIs(1));
}

TEST_P(FolderSim, OverwrittenFilesRollOutAndBadOnesLeaveTheOldVersion) {
  const std::string first = serve("team/a");
  rules.models_stay_ready = false;
  const std::string second = models.copy_to_folder("team/a");
  expect_rollout("team/a", first, second);
  models.copy_to_folder("team/a",
                        environment.chance(50) ? Content::kNotFinite : Content::kRefusedByEngine);
  expect_answers("team/a", second, kFolderLimit);
  expect_rollout("team/a", second, models.copy_to_folder("team/a"));
}

TEST_P(FolderSim, ABadAdapterGivesItsCauseUntilItIsRepaired) {
  rules.models_stay_ready = false;
  models.copy_to_folder("team/a", Content::kNotFinite);
  EXPECT_THAT(ask("team/a"), HasSubstr("not finite"));
  const std::string weights = models.copy_to_folder("team/a");
  pass(kFolderLimit);
  EXPECT_EQ(ask("team/a"), weights);
}

TEST_P(FolderSim, ADeletedFolderStopsAnsweringAndMayReturn) {
  serve("team/a");
  rules.models_stay_ready = false;
  models.delete_from_folder("team/a");
  if (environment.chance(50)) restart_operator();
  for (const SteadyTime end = now() + kFolderLimit; now() < end; pass(10s)) (void)ask("team/a");
  for (GatewayProcess* gateway : running_gateways())
    EXPECT_THAT(traffic.ask(*gateway, "team/a"), HasSubstr(": 404 "));
  EXPECT_THAT(objects_of(), SizeIs(1));
  EXPECT_THAT(call("/v1/models", kClientKey).body, Not(HasSubstr("team/a")));

  // The deleted weights do not stand in for bad new ones.
  models.copy_to_folder("team/a", Content::kNotFinite);
  pass(10s);
  EXPECT_THAT(ask("team/a"), HasSubstr("not finite"));
  const std::string weights = models.copy_to_folder("team/a");
  pass(10s);
  EXPECT_EQ(ask("team/a"), weights);
}

TEST_P(FolderSim, QuietModelsAreRarelyReadAndARequestGetsWhatTheNightHasLeft) {
  const std::string good = serve("team/spoiled");
  serve("team/retrained");
  serve("team/deleted");
  rules.models_stay_ready = false;
  pass(kinds::kQuietAfter + 1min);
  if (environment.chance(50)) restart_operator();
  const std::size_t reads = store.reads;
  pass(3min);
  EXPECT_LE(store.reads - reads, 3);

  models.copy_to_folder("team/spoiled", Content::kNotFinite);
  const std::string retrained = models.copy_to_folder("team/retrained");
  models.delete_from_folder("team/deleted");
  pass(15s);
  EXPECT_EQ(ask("team/spoiled"), good);
  EXPECT_THAT(ask("team/deleted"), HasSubstr(": 404 "));
  EXPECT_EQ(ask("team/retrained"), retrained);
}

TEST_P(FolderSim, AStoreThatIsDownIsNotTakenForADeletion) {
  const std::string old_weights = serve("team/old");
  const std::string new_weights = models.copy_to_folder("team/new");
  store.is_down = true;
  EXPECT_THAT(ask("team/new"), HasSubstr(": 503 "));
  expect_answers("team/old", old_weights, 2 * kFolderLimit);
  EXPECT_THAT(objects_of(), SizeIs(1));
  store.is_down = false;
  pass(10s);
  EXPECT_EQ(ask("team/new"), new_weights);
}

TEST_P(FolderSim, OnlyFirstRequestsNeedTheApiServer) {
  const std::string old_weights = serve("team/old");
  const std::string new_weights = models.copy_to_folder("team/new");
  begin_api_outage();
  EXPECT_THAT(ask("team/new"), HasSubstr(": 503 "));
  expect_answers("team/old", old_weights, 1min);
  end_api_outage();
  EXPECT_THAT(ask("team/new"), AnyOf(new_weights, HasSubstr(": 503 ")));
  pass(kControlPlaneRecovery);
  EXPECT_EQ(ask("team/new"), new_weights);
  EXPECT_THAT(objects_of(), SizeIs(2));
}

TEST_P(FolderSim, ADeclaredModelWinsWhetherItComesFirstOrLater) {
  models.copy_to_folder("team/first");
  models.create("team/first", kOnDemandOnly);
  ASSERT_TRUE(serves(30s));
  expect_answers("team/first", models.latest_digest("team/first"), 10s);
  EXPECT_THAT(objects_of("team/first"), SizeIs(1));

  const std::string in_folder = serve("team/later");
  rules.models_stay_ready = false;
  models.create("team/later", environment.chance(50) ? kOnDemandOnly : kOnEveryWorker);
  expect_rollout("team/later", in_folder, models.latest_digest("team/later"));

  models.remove("team/later");
  pass(30s);
  EXPECT_EQ(ask("team/later"), in_folder);
}

DYNAMOD_SIM_WORKLOAD(FolderSim);

}  // namespace
}  // namespace dynamod::sim
