// The size of an OnDemand model's status, with the longest names and messages.
#include <gmock/gmock.h>

#include "controllers/model/planning/test_world.h"
#include "controllers/model/status/report.h"
#include "kinds/model/dynamo_model_validation.h"
#include "kube/encode.h"

namespace dynamod::controllers::model {
namespace {

// JSON doubles every quote.
ModelWorld longest_world(char filler) {
  kinds::DynamoModel model = lora("x" + std::string(kinds::kModelNameMax - 1, filler))
                                 .on(std::string(kinds::kBaseModelNameMax, filler))
                                 .generation(1'000'000)
                                 .get();
  model.metadata.uid = std::string(36, 'u');
  model.spec.placement = kinds::Placement{.policy = kinds::PlacementPolicy::kOnDemand};
  model.status.accepted = kinds::AcceptedVersion{.model_name = model.spec.model_name,
                                                 .source_hash = std::string(64, 'a'),
                                                 .revision = std::string(128, 'b')};
  ModelWorld world = world_of(ModelBuilder(std::move(model)), std::nullopt, {});
  world.placement.emplace();
  return world;
}

ModelReport checked_report(const ModelWorld& world) {
  ModelReport report = report_model(world, plan_model(world, kPlanTime), kPlanTime, {});
  EXPECT_LT(encode_json(kube::to_json(report.status)).size(), 2000U);
  return report;
}

TEST(OnDemandStatus, StaysUnder2kBWithoutWorkersOrInAConflict) {
  for (const char filler : {'x', '"'}) {
    ModelWorld world = longest_world(filler);
    checked_report(world);
    world.conflict_owner = std::string(253, 'o');
    checked_report(world);
  }
}

TEST(OnDemandStatus, ReadyAndTheEventKeepALongResolveError) {
  const std::string error(512, 'e');
  ModelWorld world = longest_world('x');
  world.placement->groups = {0};
  world.source.resolution.failure = Failure{lora::EndpointReason::kSourceNotFound, error};
  const ModelReport report = checked_report(world);
  EXPECT_THAT(kube::find_condition(report.status.conditions, kinds::kReadyCondition)->message,
              ::testing::EndsWith(error));
  ASSERT_EQ(report.events.size(), 1U);
  EXPECT_THAT(report.events[0].message, ::testing::EndsWith(error));
}

}  // namespace
}  // namespace dynamod::controllers::model
