// What each command writes, and when it refuses.
#include "ui/rollout/edits.h"

#include <gmock/gmock.h>

#include "ui/rollout/model_fixture.h"

namespace dynamod::rollout {
namespace {

using ::testing::HasSubstr;
using Proposed = kinds::Proposal::Kind;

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

TEST(SetCanary, FilesThatMayBeNewDoNotInheritTheWeight) {
  const kinds::DynamoModel model = model_with_canary();
  EXPECT_EQ(set_canary(model, {.uri = "s3://loras/v4"}, {})->canary->weight, 0);
  EXPECT_EQ(set_canary(model, {.uri = "s3://loras/v3"}, {})->canary->weight, 0);
  EXPECT_EQ(
      set_canary(model, {.uri = "s3://loras/v3", .digest = "sha256:3333"}, {})->canary->weight, 10);
  EXPECT_EQ(set_canary(model, {.weight = 50}, {})->canary,
            (kinds::Canary{model.spec.canary->source, 50}));
}

TEST(SetCanary, ProposesTheFilesOfAUriThatTheModelAlreadyHas) {
  const kinds::DynamoModel model = model_with_canary();
  for (const auto& [change, proposes] : std::vector<std::pair<CanaryChange, bool>>{
           {{.uri = "s3://loras/v2"}, true},
           {{.uri = "s3://loras/v3"}, true},
           {{.uri = "s3://loras/v4"}, false},
           {{.uri = "s3://loras/v2", .digest = "sha256:4444"}, false},
           {{.weight = 50}, false}}) {
    const auto proposal = canary_proposal(model, change, set_canary(model, change, {}).value());
    EXPECT_EQ(proposal == kinds::Proposal{.kind = Proposed::kCanaryFiles}, proposes)
        << change.uri.value_or("");
  }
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

TEST(PromoteCanary, ProposesTheContentThatWasTested) {
  kinds::DynamoModel model = model_with_canary();
  EXPECT_EQ(promotion_proposal(model), (kinds::Proposal{Proposed::kVersion, "sha256:3333"}));
  // The status still describes the canary before these.
  model.spec.canary->source.uri = "s3://loras/v4";
  EXPECT_FALSE(promotion_proposal(model));
  model.spec.canary->source.uri = "s3://loras/v2";
  EXPECT_EQ(promotion_proposal(model), kinds::Proposal{.kind = Proposed::kFiles});
  model.spec.canary->source.digest = "sha256:4444";
  EXPECT_FALSE(promotion_proposal(model));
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
  model.status.accepted->source_hash = sha256_hex("s3://mirror/v2");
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

TEST(PlanUndo, ProposesTheDigestAndWritesOnlyTheUsersPin) {
  std::vector history = {past(1, "s3://loras/v1", true), past(2, "s3://loras/v1", true),
                         past(3, "s3://loras/v2", true)};
  history[1].data.source.digest = history[1].data.digest = "sha256:2";
  history[2].data.digest = "sha256:3";
  const Undo reused = plan_undo(ready_model(), history, 0, {}).value();
  EXPECT_EQ(reused.source, ready_model().spec.source);
  EXPECT_EQ(reused.proposal, (kinds::Proposal{Proposed::kVersion, "sha256:3"}));
  const Undo pinned = plan_undo(ready_model(), history, 2, {}).value();
  EXPECT_EQ(pinned.source.digest, "sha256:2");
  EXPECT_FALSE(pinned.proposal);
  EXPECT_FALSE(plan_undo(ready_model(), history, 1, {})->proposal);
}

TEST(PlanUndo, OnlyWithdrawsAProposalThatHasReplacedNothing) {
  const std::vector history = {past(1, "s3://loras/v1", true)};
  const kinds::Proposal serving{.kind = Proposed::kVersion, .digest = "sha256:2222"};
  kinds::DynamoModel model = ready_model();
  propose(model, Proposed::kFiles);
  EXPECT_EQ(plan_undo(model, history, 0, {})->proposal, serving);
  refuse_proposal(model, Proposed::kFiles);
  EXPECT_EQ(plan_undo(model, history, 0, {})->proposal, serving);
  EXPECT_EQ(plan_undo(model, history, 1, {})->past.revision, 1);
  refuse_proposal(model, Proposed::kCanaryFiles);
  EXPECT_EQ(plan_undo(model, history, 0, {})->past.revision, 1);
}

TEST(Edits, OnlySetServesAKeptModelAgain) {
  kinds::DynamoModel model = model_with_canary();
  EXPECT_TRUE(edit_annotations(model, std::nullopt, WallTime()).empty());
  model.metadata.annotations[std::string(kinds::kParkedAnnotation)] = "then";
  EXPECT_THAT(set_canary(model, {.weight = 5}, {}).error().message, HasSubstr("is kept"));
  EXPECT_THAT(plan_undo(model, {}, 1, {}).error().message, HasSubstr("set support URI"));
  EXPECT_TRUE(set_model(model, {.replicas = 1}));
  const json::object annotations = edit_annotations(model, std::nullopt, WallTime());
  EXPECT_TRUE(annotations.at(kinds::kParkedAnnotation).is_null());
  EXPECT_TRUE(annotations.contains(kinds::kRetryAnnotation));
  EXPECT_FALSE(annotations.contains(kinds::kReconcileAnnotation));
}

TEST(Edits, TheFilesOfAFirstOrALostVersionAreCheckedAtOnce) {
  kinds::DynamoModel model = ready_model();
  const auto asks_for_check = [&](Proposed kind) {
    return edit_annotations(model, kinds::Proposal{.kind = kind}, WallTime())
        .contains(kinds::kRetryAnnotation);
  };
  EXPECT_FALSE(asks_for_check(Proposed::kFiles));
  set_condition(model, "Ready", false, "LoadsFailing");
  EXPECT_TRUE(asks_for_check(Proposed::kFiles));
  model = ready_model();
  model.status.accepted.reset();
  EXPECT_TRUE(asks_for_check(Proposed::kFiles));
  EXPECT_FALSE(asks_for_check(Proposed::kCanaryFiles));
}

TEST(Edits, AProposalDoesNotReplaceAPendingOneForTheOtherVersion) {
  kinds::DynamoModel model = ready_model();
  EXPECT_FALSE(displaces_proposal(model, {.kind = Proposed::kCanaryFiles}));
  propose(model, Proposed::kFiles);
  EXPECT_TRUE(displaces_proposal(model, {.kind = Proposed::kCanaryFiles}));
  EXPECT_FALSE(displaces_proposal(model, {.kind = Proposed::kVersion}));
  refuse_proposal(model, Proposed::kFiles);
  EXPECT_FALSE(displaces_proposal(model, {.kind = Proposed::kCanaryFiles}));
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

}  // namespace
}  // namespace dynamod::rollout
