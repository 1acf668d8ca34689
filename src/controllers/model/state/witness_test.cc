// What the stored status and the annotation tell the next process of loads.
#include "controllers/model/state/witness.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controllers/model/planning/test_world.h"

namespace dynamod::controllers::model {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

// As another operator may have left them.
TEST(FindSeen, FindsAPodInAnyOrderAndNoOtherOfItsName) {
  const auto model = lora("x").seen("w-2", "Loaded").seen("w-0", "Loading").seen("w-1", "Loaded");
  const kinds::DynamoModelStatus& status = model.get().status;
  for (const char* pod : {"w-0", "w-1", "w-2"}) {
    const auto* seen = find_seen(status, *worker(pod).get().worker);
    ASSERT_NE(seen, nullptr) << pod;
    EXPECT_EQ(seen->pod_name, pod);
  }
  EXPECT_EQ(find_seen(status, *worker("w-3").get().worker), nullptr);
  const auto successor = worker("w-1").with([](auto& w) { w.pod_uid = "another"; });
  EXPECT_EQ(find_seen(status, *successor.get().worker), nullptr);
}

EndpointBuilder restarted(const std::string& pod) {
  return worker(pod).with([](auto& w) { w.container_id = "another"; });
}

ModelBuilder without_our_fields() {
  const auto model = lora("x").seen("w-0", "Loaded");
  kinds::DynamoModel pruned = model.get();
  pruned.status.endpoints[0].reason = {};
  pruned.status.endpoints[0].pod_uid = {};
  pruned.status.endpoints[0].container_id = {};
  return ModelBuilder(pruned);
}

ModelBuilder written_blindly(std::int64_t observed_generation = 0) {
  kinds::DynamoModel model = lora("x").get();
  model.status.observed_generation = observed_generation;
  model.status.conditions.push_back({.type = std::string(kinds::kEndpointsReadyCondition),
                                     .status = kube::ConditionStatus::kUnknown});
  return ModelBuilder(model);
}

TEST(AdmitsLoad, OnlyWhereTheStatusSaysThatTheEndpointRestsOrDoesNotListItNoLoadIsSent) {
  const struct {
    const char* what;
    ModelBuilder model;
    EndpointBuilder endpoint;
    bool admits;
  } cases[] = {
      {"no status yet", lora("x"), worker("w-0"), true},
      {"the CRD's default, and no view of the workers", written_blindly(-1), worker("w-0"), true},
      {"only processes that could not see the workers wrote it", written_blindly(), worker("w-0"),
       true},
      {"they were seen before, and there was none", written_blindly().generation(2).told(),
       worker("w-0"), false},
      {"loaded", lora("x").seen("w-0", "Loaded"), worker("w-0"), false},
      {"being unloaded", lora("x").seen("w-0", "Unloading"), worker("w-0"), false},
      {"loaded in an earlier container", lora("x").seen("w-0", "Loaded"), restarted("w-0"), true},
      {"loading", lora("x").seen("w-0", "Loading"), worker("w-0"), true},
      {"failed, and tried again from time to time", lora("x").seen("w-0", "SourceDenied"),
       worker("w-0"), true},
      {"a new pod", lora("x").seen("w-0", "Loaded"), worker("w-1"), false},
      {"a status without endpoints", lora("x").told(), worker("w-0"), false},
      {"another pod of that name", lora("x").seen("w-0", "Loading"),
       worker("w-0").with([](auto& w) { w.pod_uid = "another"; }), false},
      {"an older CRD keeps neither uid nor reason", without_our_fields(), worker("w-0"), true},
  };

  for (const auto& c : cases)
    EXPECT_EQ(admits_load(c.model.get().status, *c.endpoint.get().worker), c.admits) << c.what;
}

TEST(MayHaveSentLoad, TheStatusSpeaksForTheWantedNameAndTheAnnotationForTheOthers) {
  const auto model = lora("x").seen("w-0", "Loaded");
  Applied applied = applied_for(model);
  applied.names = {"x", "old", "older"};
  applied.unsure = {"older"};
  ModelWorld world = world_of(model, applied, {worker("w-0")});
  const EndpointView& endpoint = world.endpoints[0];
  EXPECT_FALSE(may_have_sent_load(world, "x", endpoint));
  EXPECT_FALSE(may_have_sent_load(world, "old", endpoint));
  EXPECT_TRUE(may_have_sent_load(world, "older", endpoint));
  world.applied->from = "a roll is unfinished";
  EXPECT_TRUE(may_have_sent_load(world, "x", endpoint));
  world.applied.reset();
  EXPECT_FALSE(may_have_sent_load(world, "x", endpoint)) << "it was never written";
}

TEST(UnsureNames, AreThoseThatTheStatusWillNotTellOf) {
  const auto model = lora("x");
  Applied applied = applied_for(model);
  applied.names = {"x", "old"};
  const auto loads = [](const std::string& name) {
    return worker("w-0").runs(Operation::Kind::kLoad, name, "s3://b/x");
  };
  const auto unsure = [&](const EndpointBuilder& endpoint) {
    return unsure_names(world_of(model, applied, {endpoint}), applied);
  };
  EXPECT_THAT(unsure(worker("w-0").lists("x").lists("old")), IsEmpty());
  EXPECT_THAT(unsure(loads("x")), IsEmpty());
  EXPECT_THAT(unsure(loads("x").with([](auto& w) { w.is_endpoint = w.should_hold = false; })),
              ElementsAre("x"));
  EXPECT_THAT(unsure(loads("old")), ElementsAre("old"));
  EXPECT_THAT(unsure(loads("old").with([](auto& w) { w.terminating = true; })), IsEmpty());
  const auto unload_waits = worker("w-0").runs(Operation::Kind::kUnload, "old").with([](auto& w) {
    w.adapters["old"].load = PendingLoad::in_flight();
  });
  EXPECT_THAT(unsure(unload_waits), ElementsAre("old"));
}

// It was out of sight when the status was written, and is back.
TEST(UnsureNames, HaveTheWantedOneUntilTheStatusListsItsPod) {
  const auto model = lora("x").seen("w-1", "Loaded");
  const Applied applied = applied_for(model);
  const auto back = worker("w-0").runs(Operation::Kind::kLoad, "x", "s3://b/x");
  EXPECT_THAT(unsure_names(world_of(model, applied, {back}), applied), ElementsAre("x"));
}

}  // namespace
}  // namespace dynamod::controllers::model
