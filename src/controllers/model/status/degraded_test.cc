// The status of a model that has lost its kept copies, with and without a spare that answers.
#include <string>

#include <gmock/gmock.h>

#include "controllers/model/planning/test_scene.h"
#include "kinds/model/assessment.h"
#include "kube/condition.h"

namespace dynamod::controllers::model {

namespace {

// The model asks for one copy and has served before, but no worker is assigned a copy now.
Scene without_kept_copy() {
  Scene scene;
  scene.model.spec.placement =
      kinds::Placement{.policy = kinds::PlacementPolicy::kReplicas, .replicas = 1};
  scene.model.status.accepted->policy = kinds::PlacementPolicy::kReplicas;
  scene.holders.clear();
  return scene;
}

DemandReport spare_of(const std::string& uri) {
  return {.pod_uid = "w-2-uid", .source = source_hash(uri)};
}

// Stores the status. Returns the reason of Degraded, and whether the views say that it serves.
std::string store_when_full(Scene& scene, bool has_loading_copy = false) {
  ModelWorld world = scene.world();
  if (has_loading_copy) world.endpoints.push_back(worker("w-0").get());
  world.history.record.emplace().served = true;
  world.placement->copies = 1;
  world.placement->shortage = Obstacle{"CapacityExceeded", "Every worker is full"};
  scene.model.status = report_model(world, decide(world, scene.now), scene.now, {}).status;
  const kube::Condition* degraded =
      kube::find_condition(scene.model.status.conditions, kinds::kDegradedCondition);
  return (degraded == nullptr ? "" : degraded->reason + " ") +
         (kinds::assess(scene.model).serves ? "serves" : "down");
}

TEST(LostCopies, OnlyAUsableSpareOfTheAcceptedVersionServes) {
  const struct {
    const char* uri;
    bool is_sick;
    const char* state;
  } cases[] = {{"s3://b/x", false, "SomeLoadsFailing serves"},
               {"s3://b/older", false, "down"},
               {"s3://b/x", true, "down"}};

  for (const auto& one : cases) {
    Scene scene = without_kept_copy();
    scene.demand = {spare_of(one.uri)};
    scene.workers[2].traits.is_sick = one.is_sick;
    EXPECT_EQ(store_when_full(scene), one.state) << &one - cases;
  }
}

TEST(LostCopies, AShortageIsNoFailureWhileAnAssignedCopyLoads) {
  Scene scene = without_kept_copy();
  scene.demand = {spare_of("s3://b/x")};
  EXPECT_EQ(store_when_full(scene, true), "serves");
}

TEST(LostCopies, TheConditionEndsWithTheLastSpareOrWithANewKeptCopy) {
  for (const bool is_kept_again : {false, true}) {
    Scene scene = without_kept_copy();
    scene.demand = {spare_of("s3://b/x")};
    ASSERT_EQ(store_when_full(scene), "SomeLoadsFailing serves");
    scene.demand.clear();
    if (is_kept_again) scene.holders = {"w-0"};
    EXPECT_EQ(store_when_full(scene), is_kept_again ? "serves" : "down");
  }
}

}  // namespace

}  // namespace dynamod::controllers::model
