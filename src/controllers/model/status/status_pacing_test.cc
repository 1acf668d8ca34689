// Which status changes wait, and when they are written.
#include "controllers/model/status/status_pacing.h"

#include <functional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "controllers/model/planning/test_world.h"
#include "controllers/model/state/witness.h"
#include "kube/encode.h"

namespace dynamod::controllers::model {
namespace {

using namespace std::chrono_literals;

kinds::DynamoModelStatus fleet_status(int ready, int total) {
  kinds::DynamoModelStatus status;
  status.observed_generation = 1;
  status.ready_endpoints = ready;
  status.total_endpoints = total;
  for (int i = 0; i < total; ++i) {
    kinds::ModelEndpoint& endpoint = status.endpoints.emplace_back();
    endpoint.address = "http://10.0.1." + std::to_string(i) + ":9090";
    endpoint.pod_name = "w-" + std::to_string(i);
    endpoint.pod_uid = std::string(36, 'u');
    endpoint.container_id = std::string(77, 'c');
    endpoint.source = "s3://bucket/adapter";
    endpoint.ready = i < ready;
    endpoint.reason = i < ready ? "Loaded" : "PodNotReady";
    endpoint.since = kWall;
  }
  kube::Condition& condition = status.conditions.emplace_back();
  condition.type = kinds::kReadyCondition;
  condition.status = ready == total ? kube::ConditionStatus::kTrue : kube::ConditionStatus::kFalse;
  condition.reason = ready == total ? "EndpointsDiscovered" : "NotReady";
  return status;
}

TEST(IsPaced, OnlySmallChangesOfLargeStatusesWait) {
  using Status = kinds::DynamoModelStatus;
  using Edit = std::function<void(kinds::DynamoModel&, Status&)>;

  const struct {
    const char* what;
    Edit edit;
    bool paced;
  } cases[] = {
      {"one pod is unready", [](auto&, auto&) {}, true},
      {"it is ready again", [](auto& model, auto& next) { std::swap(model.status, next); }, true},
      {"49 of 200 are unready", [](auto&, auto& next) { next = fleet_status(151, 200); }, true},
      {"a quarter is unready", [](auto&, auto& next) { next = fleet_status(150, 200); }, false},
      {"a small status",
       [](auto& model, auto& next) {
         model.status = fleet_status(31, 31);
         next = fleet_status(30, 31);
       },
       false},
      {"the first status", [](auto& model, auto&) { model.status = Status(); }, false},
      {"a spec change", [](auto&, auto& next) { next.observed_generation = 2; }, false},
      {"a deletion", [](auto& model, auto&) { model.metadata.deletion_timestamp = kWall; }, false},
      {"an accepted version", [](auto&, auto& next) { next.accepted = kinds::AcceptedVersion(); },
       false},
      {"another reason", [](auto&, auto& next) { next.conditions[0].reason = "NameConflict"; },
       false},
      {"another condition", [](auto&, auto& next) { next.conditions.emplace_back(); }, false},
  };

  for (const auto& one : cases) {
    kinds::DynamoModel model;
    model.status = fleet_status(200, 200);
    Status next = fleet_status(199, 200);
    one.edit(model, next);
    EXPECT_EQ(is_paced(model, next), one.paced) << one.what;
  }
}

TEST(StoredBytes, IsCloseToTheSizeOfTheJson) {
  const auto status = fleet_status(200, 200);
  const auto actual = static_cast<double>(encode_json(kube::to_json(status)).size());
  EXPECT_NEAR(static_cast<double>(stored_bytes(status)), actual, actual * 0.15);
}

TEST(ByteBudget, AllowsABurstAndThenTheRate) {
  ByteBudget budget({.bytes_per_second = 100, .burst_bytes = 200});
  EXPECT_EQ(budget.reserve(200, kNow), kNow);
  EXPECT_EQ(budget.reserve(100, kNow), kNow + 1s);
  EXPECT_EQ(budget.reserve(500, kNow), kNow + 6s);
  EXPECT_EQ(budget.reserve(200, kNow + 1h), kNow + 1h);
  EXPECT_EQ(budget.reserve(100, kNow + 1h), kNow + 1h + 1s) << "an idle hour saves one burst";
}

// Each budget has a burst of one status. It refills in about 100 s, or 1 s when quiet.
class StatusPacerTest : public ::testing::Test {
 protected:
  StatusPacerTest() { EXPECT_EQ(pacer.due(tickets[0], status, kNow), kNow); }

  kinds::DynamoModelStatus status = fleet_status(199, 200);
  std::size_t bytes = stored_bytes(status);
  StatusPacer pacer{{.changing = {bytes / 100, bytes}, .quiet = {bytes, bytes}}};
  std::vector<StatusPacer::Ticket> tickets{3};
};

TEST_F(StatusPacerTest, WritesAtTheHigherRateOnceNothingChanges) {
  EXPECT_EQ(pacer.due(tickets[1], status, kNow), kNow + 20s);
  EXPECT_EQ(pacer.due(tickets[2], status, kNow), kNow + 20s);
  status.endpoints.back().since = kWall + 20s;  // is no change
  EXPECT_EQ(pacer.due(tickets[1], status, kNow + 20s), kNow + 20s);
  EXPECT_LT(pacer.due(tickets[2], status, kNow + 20s), kNow + 22s);
  EXPECT_GT(pacer.due(tickets[2], status, kNow + 20s), kNow + 20s);
}

TEST_F(StatusPacerTest, WritesAtTheLowerRateIfChangesNeverEnd) {
  int second = 0;
  for (; second < 1000; ++second) {
    const SteadyTime now = kNow + std::chrono::seconds(second);
    if (pacer.due(tickets[1], fleet_status(199 - (second % 2), 200), now) <= now) break;
  }
  EXPECT_NEAR(second, 100, 2);
}

TEST_F(StatusPacerTest, AModelThatFlapsReservesOnce) {
  for (int i = 0; i < 50; ++i) {
    (void)pacer.due(tickets[1], status, kNow);
    StatusPacer::finish(tickets[1], kNow);
  }
  (void)pacer.due(tickets[2], status, kNow);
  EXPECT_LT(tickets[2].changing_at, kNow + 205s);
}

TEST(AdmitsLoad, ALargeStatusAdmitsLoadsOnPodsThatItDoesNotList) {
  const auto successor = worker("w-0").with([](auto& w) { w.pod_uid = "another"; });
  for (const EndpointView& pod : {worker("new").get(), successor.get()}) {
    EXPECT_FALSE(admits_load(fleet_status(31, 31), *pod.worker));
    EXPECT_TRUE(admits_load(fleet_status(32, 32), *pod.worker));
  }
}

}  // namespace
}  // namespace dynamod::controllers::model
