// Which agent's report describes which version, also after a restart of the operator.
#include "controllers/model/status/adapter_status.h"

#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>

#include "controllers/model/planning/test_scene.h"
#include "kinds/model/assessment.h"
#include "kinds/model/warnings.h"

namespace dynamod::controllers::model {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

lora::AdapterSummary summary_with(const std::string& message) {
  return {8, {{"IgnoredSetting", message}}};
}

EndpointBuilder holder(const std::string& pod, const std::string& uri,
                       const lora::AdapterSummary& summary) {
  return worker(pod).lists("x", uri).with([&](TestEndpoint& view) {
    auto& told = view.adapters["x"].told.emplace();
    told.source = source_hash(uri);
    told.summary = summary;
  });
}

TEST(AdapterStatus, JoinsTheReportsOfTheAcceptedVersionsCopies) {
  kinds::DynamoModelStatus status;
  status.accepted = {.model_name = "x", .source_hash = source_hash("s3://b/x")};
  const lora::AdapterSummary released{0, {{"IgnoredSetting", "a"}, {"OtherBaseModel", "b"}}};
  put_adapter_status(
      world_of(lora("x"), std::nullopt,
               {holder("w-0", "s3://b/x", summary_with("a")), holder("w-1", "s3://b/x", released),
                holder("w-2", "s3://b/next", summary_with("c"))}),
      status);
  EXPECT_THAT(kinds::warnings_of(status), ElementsAre("a", "b"));
  EXPECT_EQ(status.adapter.value_or(kinds::AdapterStatus()).rank, 8);
}

TEST(AdapterStatus, KeepsWhatAResolveFoundUntilTheRevisionChanges) {
  Scene scene;
  scene.make_on_demand();
  scene.resolution = {.revision = "r0", .summary = summary_with("a")};
  EXPECT_EQ(scene.store(), "AnswerWarning");
  EXPECT_EQ(kinds::assess(scene.model).health, kinds::Health::kReady);
  scene.resolution = {};
  EXPECT_EQ(scene.store(), "");
  EXPECT_THAT(kinds::warnings_of(scene.model), ElementsAre("a"));

  scene.resolution = {.revision = "r1", .summary = {.rank = 4}};
  kinds::DynamoModelStatus next{.accepted = scene.model.status.accepted};
  put_adapter_status(scene.world(), next);
  EXPECT_THAT(kinds::warnings_of(next), ElementsAre("a"));
  next.accepted = {.model_name = "x", .source_hash = source_hash("s3://b/x"), .revision = "r1"};
  put_adapter_status(scene.world(), next);
  EXPECT_THAT(kinds::warnings_of(next), IsEmpty());
}

TEST(AdapterStatus, FollowsACanaryThroughItsPromotion) {
  Scene scene;
  scene.make_on_demand();
  scene.model.spec.canary = kinds::Canary{.source = {"s3://b/next"}};
  scene.canary_resolution = {.revision = "r1", .summary = summary_with("a")};
  const kinds::AcceptedVersion canary{
      .model_name = "x", .source_hash = source_hash("s3://b/next"), .revision = "r1"};
  kinds::DynamoModelStatus status{.accepted = scene.model.status.accepted,
                                  .canary = kinds::CanaryStatus{.accepted = canary}};
  put_adapter_status(scene.world(), status);
  EXPECT_THAT(kinds::warnings_of(status), ElementsAre("canary: a"));

  scene.model.status = status;
  scene.model.spec.source = kinds::ModelSource{"s3://b/next"};
  scene.model.spec.canary.reset();
  scene.canary_resolution = {};
  status = {.accepted = canary};
  put_adapter_status(scene.world(), status);
  EXPECT_THAT(kinds::warnings_of(status), ElementsAre("a"));
}

}  // namespace
}  // namespace dynamod::controllers::model
