// What each command writes, and when it refuses.
#include "ui/rollout/edits.h"

#include <gmock/gmock.h>

#include "ui/rollout/model_fixture.h"

namespace dynamod::rollout {
namespace {

using ::testing::HasSubstr;

TEST(SetCanary, KeepsTheStableSourcesCredentialsAndSigners) {
  kinds::DynamoModel model = ready_model();
  model.spec.source->secret_ref = {.name = "reader"};
  model.spec.source->verify = {.public_key = "key"};
  kinds::ModelSource expected = *model.spec.source;
  expected.uri = "s3://loras/v3";
  EXPECT_EQ(set_canary(model, {.uri = expected.uri}, {})->canary, kinds::Canary{expected});
  const auto own = set_canary(model, {.uri = expected.uri, .secret = ""}, {});
  EXPECT_FALSE(own->canary->source.secret_ref);
  EXPECT_EQ(own->source, model.spec.source);
}

TEST(SetCanary, AnotherUriDoesNotInheritTheWeight) {
  const kinds::DynamoModel model = model_with_canary();
  EXPECT_EQ(set_canary(model, {.uri = "s3://loras/v4"}, {})->canary->weight, 0);
  EXPECT_EQ(*set_canary(model, {.uri = "s3://loras/v3"}, {}), model.spec);
  EXPECT_EQ(set_canary(model, {.weight = 50}, {})->canary,
            (kinds::Canary{model.spec.canary->source, 50}));
}

TEST(SetCanary, DoesNotDropAPinSilently) {
  kinds::DynamoModel model = ready_model();
  model.spec.source->digest = "sha256:2222";
  EXPECT_THAT(set_canary(model, {.uri = "s3://loras/v3"}, {}).error().message,
              HasSubstr("--digest"));
  EXPECT_EQ(set_canary(model, {.uri = "s3://loras/v3", .digest = ""}, {})->canary->source.digest,
            "");
}

TEST(SetCanary, NeedsALoraAndAUri) {
  kinds::DynamoModel model = ready_model();
  EXPECT_THAT(set_canary(model, {.weight = 5}, {.ns = "team"}).error().message,
              HasSubstr("kubectl dynamo canary set support URI -n team"));
  model.spec.model_type = kinds::ModelType::kBase;
  EXPECT_THAT(set_canary(model, {.uri = "s3://loras/v3"}, {}).error().message,
              HasSubstr("dynamomodel/support is not a lora"));
}

TEST(PromoteCanary, MovesTheWholeSourceOfAReadyCanary) {
  kinds::DynamoModel model = model_with_canary();
  model.spec.source->digest = "sha256:2222";
  const auto promoted = promote_canary(model, Unready::kRefuse, {});
  EXPECT_EQ(promoted->source, model.spec.canary->source);
  EXPECT_FALSE(promoted->canary);

  set_condition(model, "CanaryReady", false, "SourceNotFound");
  EXPECT_THAT(promote_canary(model, Unready::kRefuse, {}).error().message,
              HasSubstr("SourceNotFound"));
  EXPECT_EQ(promote_canary(model, Unready::kPromote, {}), promoted);
  EXPECT_FALSE(promote_canary(ready_model(), Unready::kPromote, {}));
}

TEST(PlanUndo, IsTheLatestOtherSourceThatServed) {
  const std::vector history = {past(1, "s3://loras/v0", true), past(2, "s3://loras/v1", true),
                               past(3, "s3://loras/v2", true), past(4, "s3://loras/typo", false)};
  EXPECT_EQ(plan_undo(ready_model(), history, 0, {})->past.revision, 2);
  EXPECT_EQ(plan_undo(ready_model(), history, 4, {})->past.revision, 4);
  EXPECT_EQ(plan_undo(model_with_canary(), history, 1, {})->past.revision, 1);

  const auto refusal = [](const auto& model, auto revisions, int number) {
    return plan_undo(model, revisions, number, {}).error().message;
  };
  EXPECT_THAT(refusal(ready_model(), history, 9), HasSubstr("no revision 9"));
  EXPECT_THAT(refusal(ready_model(), std::span(history).last(2), 0), HasSubstr("no other content"));
  EXPECT_THAT(refusal(ready_model(), std::span(history).last(0), 0), HasSubstr("no earlier"));
  EXPECT_THAT(refusal(model_with_canary(), history, 0), HasSubstr("canary abort support"));
}

TEST(PlanUndo, SkipsRevisionsWithTheContentThatServes) {
  std::vector history = {past(1, "s3://loras/v1", true), past(2, "s3://loras/v2", true),
                         past(3, "s3://loras/v2", true), past(4, "s3://mirror/v2", true)};
  history[1].data.source.secret_ref = {"old"};
  history[2].data.source.interval = "10m";
  history[3].data.digest = "sha256:2222";
  kinds::DynamoModel model = ready_model();
  EXPECT_EQ(plan_undo(model, history, 0, {})->past.revision, 1);
  // The same files at another URI are the way back from a move that has failed.
  set_condition(model, "Ready", false, "SourceNotFound");
  EXPECT_EQ(plan_undo(model, history, 0, {})->past.revision, 4);
}

TEST(PlanUndo, RestoresTheSignersAndKeepsTodaysSecretForTheSameStore) {
  kinds::DynamoModel model = ready_model();
  model.spec.source->secret_ref = {"new"};
  model.spec.source->interval = "1m";
  const auto restored = [&model](const char* uri) {
    std::vector history = {past(1, uri, true)};
    history[0].data.source.secret_ref = {"old"};
    history[0].data.source.verify = {.public_key = "key"};
    return plan_undo(model, history, 0, {})->source;
  };
  EXPECT_EQ(restored("s3://loras/v1"),
            (kinds::ModelSource{"s3://loras/v1", {{"new"}}, "", {{"key"}}, "1m"}));
  for (const char* uri : {"s3://other/v1", "gs://loras/v1"})
    EXPECT_EQ(restored(uri).secret_ref.value().name, "old") << uri;
  model.spec.source->secret_ref.reset();
  EXPECT_FALSE(restored("s3://loras/v1").secret_ref);
  set_condition(model, "Ready", false, "SourceDenied");
  EXPECT_EQ(restored("s3://loras/v1").secret_ref.value().name, "old");
}

TEST(PlanUndo, PinsTheDigestIfTheUriHasHadOtherFilesSince) {
  std::vector history = {past(1, "s3://loras/v1", true), past(2, "s3://loras/v1", true),
                         past(3, "s3://loras/v2", true)};
  for (kinds::SourceRevision& one : history)
    one.data.digest = "sha256:" + std::to_string(one.revision);
  EXPECT_EQ(plan_undo(ready_model(), history, 0, {})->source.digest, "sha256:3");
  EXPECT_EQ(plan_undo(ready_model(), history, 1, {})->source.digest, "sha256:1");
  EXPECT_EQ(plan_undo(ready_model(), history, 2, {})->source.digest, "");
}

TEST(SetModel, DropsTheCountsThatTheNewPolicyLacks) {
  using enum kinds::PlacementPolicy;

  struct Row {
    kinds::Placement before;
    ModelChange change;
    kinds::Placement after;
  };

  for (const Row& row :
       std::vector<Row>{{{}, {.replicas = 2}, {kReplicas, 2}},
                        {{}, {.max_replicas = 3}, {kOnDemand, {}, 3}},
                        {{kOnDemand, 1, 3}, {.replicas = 2}, {kOnDemand, 2, 3}},
                        {{kOnDemand, 1, 3}, {.policy = "All"}, {}},
                        {{kOnDemand, 2, 3}, {.policy = "Replicas"}, {kReplicas, 2}},
                        {{kOnDemand, 0}, {.policy = "Replicas"}, {kReplicas}}}) {
    kinds::DynamoModel model = ready_model();
    model.spec.placement = row.before;
    EXPECT_EQ(set_model(model, row.change)->placement, row.after);
  }
}

TEST(SetModel, DropsNoPinUnasked) {
  kinds::DynamoModel model = ready_model();
  model.spec.source->digest = "sha256:1";
  EXPECT_FALSE(set_model(model, {.uri = "s3://loras/v3"}));
  EXPECT_EQ(set_model(model, {.secret = "s"})->source->digest, "sha256:1");
  EXPECT_EQ(set_model(model, {.uri = "s3://loras/v3", .digest = ""})->source->digest, "");
}

TEST(NeedsPin, IfTheUriGaveOtherFilesOrNone) {
  kinds::DynamoModel model = ready_model();
  const kinds::PastSource other{.digest = "sha256:1111"};
  EXPECT_TRUE(needs_pin(model, other));
  EXPECT_FALSE(needs_pin(model, {.digest = "sha256:2222"}));
  EXPECT_FALSE(needs_pin(model, {}));
  for (const auto& [reason, helps] : {std::pair("SourceUnavailable", true),
                                      {"InvalidAdapter", true},
                                      {"SourceDenied", false},
                                      {"NoGateway", false},
                                      {"Loading", false}}) {
    set_condition(model, "Ready", false, reason);
    EXPECT_EQ(needs_pin(model, other), helps) << reason;
  }
  set_condition(model, "Ready", false, "DigestMismatch");
  model.spec.source->digest = other.digest;
  EXPECT_FALSE(needs_pin(model, other));
}

}  // namespace
}  // namespace dynamod::rollout
