// How a version gets its digest, and how it changes. Each test follows one model over several
// reconciles.
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <gmock/gmock.h>

#include "controllers/model/planning/test_world.h"
#include "controllers/model/state/describe.h"
#include "controllers/model/status/report.h"
#include "kinds/model/assessment.h"
#include "kinds/model/folder_model.h"
#include "kube/condition.h"

namespace dynamod::controllers::model {
namespace {

using ProposalKind = kinds::Proposal::Kind;

std::string content_number(int number) {
  return "sha256:" + std::string(64, static_cast<char>('0' + number));
}

// The model "x" is kept on two agents, and has accepted content 1 at revision "r1".
class UpdateTest : public ::testing::Test {
 protected:
  struct Agent {
    int content = 0;  // It is 0 if the agent has no copy.
    std::string revision = {};
    std::string integrity = {};
    bool finds_digests = true;
    std::optional<FailedOperation> failed = {};
  };

  UpdateTest() { step(); }

  [[nodiscard]] EndpointBuilder endpoint_of(const std::string& pod, const Agent& agent) const {
    return worker(pod).with([&](TestEndpoint& view) {
      view.origin = "http://" + pod;
      view.traits = {.has_agent = true, .finds_digests = agent.finds_digests};
      AdapterView& adapter = view.adapters["x"];
      adapter.failed = agent.failed;
      if (agent.content == 0) return;
      adapter.listed = true;
      adapter.source = source_hash("s3://b/x");
      worker::AdapterReport& report = adapter.told.emplace();
      report.state = worker::AdapterState::kLoaded;
      report.source = source_hash("s3://b/x");
      report.uid = model_.metadata.uid;
      report.digest = content_number(agent.content);
      report.revision = agent.revision;
      report.integrity = agent.integrity;
    });
  }

  // Reconciles once, and stores what the controller would.
  void step() {
    std::vector<EndpointBuilder> endpoints;
    std::vector<WorkerView> workers;
    for (const auto& [pod, agent] : agents_) {
      endpoints.push_back(endpoint_of(pod, agent));
      workers.push_back(*endpoints.back().get().worker);
    }
    const std::optional<Applied> applied = applied_of(model_);
    world_ = world_of(ModelBuilder(model_), applied, endpoints);
    world_.workers = std::make_shared<const std::vector<WorkerView>>(workers);
    world_.source = describe_source({}, model_, applied);
    world_.source.has_resolver = true;
    world_.source.read = read_;
    world_.source.lookup = lookup_;
    world_.source.look = look_;
    world_.disk_copies = disks_;
    world_.conflict_owner = conflict_owner_;
    plan_.emplace(plan_model(world_, kPlanTime));
    auto& annotations = model_.metadata.annotations;
    if (plan_->write_applied)
      annotations[std::string(kinds::kAppliedAnnotation)] = encode_applied(*plan_->write_applied);
    if (plan_->write_seen)
      annotations[std::string(kinds::kSeenAnnotation)] = kinds::encode_seen(*plan_->write_seen);
    model_.status = report_model(world_, *plan_, kPlanTime, {}).status;
    if (std::ranges::count(plan_->agenda.resolutions, Track::kRead) == 0) read_ = {};
  }

  void propose(const kinds::Proposal& proposal) {
    model_.metadata.annotations[std::string(kinds::kReconcileAnnotation)] =
        kinds::encode_proposal(proposal, std::to_string(++requests_));
    step();
  }

  // An agent answers the one planned call.
  void answer(int content, const std::string& revision, std::optional<Failure> failure = {}) {
    ASSERT_EQ(plan_->agenda.resolves.size(), 1U);
    const ResolveCall call = plan_->agenda.resolves.front();
    (call.track == Track::kRead ? read_ : lookup_) = {
        .revision = revision,
        .digest = failure ? "" : content_number(content),
        .failure = failure,
        .since = kNow,
        .next_at = kNow + std::chrono::seconds(30),
        .asked_request = call.request,
        .answered_request = call.request};
    step();
  }

  // The agents carry out their loads until there are none.
  void roll_out() {
    for (int round = 0; round < 6; ++round) {
      for (const Operation& load : plan_->actions) {
        const std::string uid = load.pod_uid.str();
        const std::string digest = load.terms.digest.str();
        ASSERT_FALSE(digest.empty());
        Agent& agent = agents_.at(uid.substr(0, uid.rfind('-')));
        agent = {digest.back() - '0', load.terms.revision.str(),
                 lora::integrity_hash({.digest = digest}), agent.finds_digests};
      }
      step();
    }
  }

  void follow() {
    model_.spec.source->interval = "1m";
    look_at("r1");
  }

  void look_at(const std::string& revision) {
    look_ = {.state = SourceState::kSame, .revision = revision};
    step();
  }

  // The workers are replaced, and the new one finds other files at the source.
  void lose_copies() {
    const kinds::AcceptedVersion& accepted = *model_.status.accepted;
    agents_ = {{"w-9", {}}};
    agents_["w-9"].failed =
        FailedOperation{{.source = accepted.source_hash,
                         .terms = {.revision = accepted.revision, .digest = accepted.digest}},
                        {lora::EndpointReason::kSourceChanged, "it has moved on"},
                        kNow + std::chrono::seconds(30)};
    step();
  }

  // The source is deleted, and the agents unload their copies.
  void lose_source() {
    follow();
    look_.state = SourceState::kGone;
    agents_ = {{"w-0", {}}, {"w-1", {}}};
    step();
    ASSERT_EQ(kinds::assess(model_).reason, "SourceGone");
  }

  // The proposal makes the follower look, and it finds this revision.
  void propose_returned_files(const std::string& revision) {
    look_.is_pending = true;
    propose({ProposalKind::kFiles});
    EXPECT_TRUE(kinds::has_pending_request(model_));
    look_at(revision);
    EXPECT_TRUE(kinds::has_pending_request(model_));
  }

  void update_and_roll_back() {
    propose({ProposalKind::kFiles});
    answer(2, "r2");
    roll_out();
    propose({ProposalKind::kVersion, content_number(1)});
    answer(1, "r1");
    roll_out();
  }

  [[nodiscard]] const std::string& accepted_digest() const {
    return model_.status.accepted->digest;
  }

  [[nodiscard]] bool has_condition(std::string_view type) const {
    return kube::is_condition_true(model_.status.conditions, type);
  }

  kinds::DynamoModel model_ = lora("x").get();
  std::map<std::string, Agent> agents_ = {{"w-0", {1, "r1"}}, {"w-1", {1, "r1"}}};
  Resolution read_;
  Resolution lookup_;
  SourceLook look_;
  std::vector<DiskCopy> disks_;
  decltype(ModelWorld::conflict_owner) conflict_owner_;
  ModelWorld world_;
  std::optional<ModelPlan> plan_;
  int requests_ = 0;
};

TEST_F(UpdateTest, TheFirstLoadGivesTheDigestThatLaterLoadsRequire) {
  EXPECT_EQ(accepted_digest(), content_number(1));
  EXPECT_THAT(plan_->actions, ::testing::IsEmpty());
  EXPECT_THAT(plan_->agenda.resolves, ::testing::IsEmpty());
  agents_ = {{"w-2", {}}};
  step();
  step();
  ASSERT_EQ(plan_->actions.size(), 1U);
  EXPECT_EQ(plan_->actions[0].terms.digest, content_number(1));
}

TEST_F(UpdateTest, WorkersThatAnOlderReleaseLeftSplitConvergeOnTheOldestCopy) {
  agents_["w-0"] = {2, "r2"};
  model_.status.accepted->digest = model_.status.accepted->revision = "";
  model_.status.endpoints[0].digest = content_number(2);
  model_.status.endpoints[1].since = kWall - std::chrono::hours(1);
  step();
  EXPECT_EQ(accepted_digest(), content_number(1));
  step();  // The status must first admit the load.
  ASSERT_EQ(plan_->actions.size(), 1U);
  EXPECT_EQ(plan_->actions[0].pod_uid, "w-0-uid");
}

TEST_F(UpdateTest, GatewaysGetTheDigestOnlyWhenOlderAgentsFindTheirCopiesByIt) {
  model_.status.accepted->digest = model_.status.accepted->revision = "";
  agents_["w-1"].finds_digests = false;
  step();
  EXPECT_EQ(accepted_digest(), "");
  ASSERT_EQ(plan_->actions.size(), 1U);
  EXPECT_TRUE(plan_->actions[0].amends);
  roll_out();
  EXPECT_EQ(accepted_digest(), content_number(1));
}

TEST_F(UpdateTest, ProposedFilesAreReadRecordedAndRolledOut) {
  propose({ProposalKind::kFiles});
  EXPECT_TRUE(kinds::has_pending_request(model_));
  answer(2, "r2");
  EXPECT_EQ(plan_->replaced, (kinds::PastSource{*model_.spec.source, content_number(1), true}));
  EXPECT_FALSE(kinds::has_pending_request(model_));
  EXPECT_TRUE(kinds::is_update_pending(model_));
  EXPECT_EQ(accepted_digest(), content_number(1));
  roll_out();
  EXPECT_EQ(accepted_digest(), content_number(2));
  EXPECT_FALSE(kinds::is_update_pending(model_));
  EXPECT_EQ(plan_->replaced, std::nullopt);
}

TEST_F(UpdateTest, TheSameContentUnderANewRevisionIsNoUpdate) {
  const kinds::AcceptedVersion before = *model_.status.accepted;
  propose({ProposalKind::kFiles});
  answer(1, "r2");
  EXPECT_EQ(model_.status.accepted, before);
  EXPECT_EQ(plan_->replaced, std::nullopt);
  EXPECT_THAT(plan_->actions, ::testing::IsEmpty());
  EXPECT_EQ(kinds::last_seen(model_).revision, "r2");
}

TEST_F(UpdateTest, ARefusalStaysUntilTheNextProposal) {
  propose({ProposalKind::kFiles});
  answer(0, "", Failure{lora::EndpointReason::kInvalidAdapter, "NaN"});
  step();
  step();
  EXPECT_TRUE(has_condition(kinds::kFetchFailedCondition));
  EXPECT_TRUE(has_condition(kinds::kReadyCondition));
  propose({ProposalKind::kVersion, content_number(1)});
  EXPECT_FALSE(has_condition(kinds::kFetchFailedCondition));
  EXPECT_THAT(plan_->agenda.resolves, ::testing::IsEmpty());
  EXPECT_THAT(plan_->actions, ::testing::IsEmpty());
}

TEST_F(UpdateTest, ARefusalEndsWhenAnotherVersionIsAccepted) {
  propose({ProposalKind::kFiles});
  answer(2, "r2");
  propose({ProposalKind::kFiles});
  answer(0, "", Failure{lora::EndpointReason::kInvalidAdapter, "NaN"});
  step();
  ASSERT_TRUE(has_condition(kinds::kFetchFailedCondition));
  roll_out();
  EXPECT_EQ(accepted_digest(), content_number(2));
  EXPECT_FALSE(has_condition(kinds::kFetchFailedCondition));
}

TEST_F(UpdateTest, ARefusalEndsWhenAFirstVersionIsLoaded) {
  model_ = lora("x").get();
  agents_ = {{"w-0", {}}};
  step();
  propose({ProposalKind::kFiles});
  answer(0, "", Failure{lora::EndpointReason::kInvalidAdapter, "NaN"});
  step();
  step();
  ASSERT_TRUE(has_condition(kinds::kFetchFailedCondition));
  agents_ = {{"w-0", {2, "r2"}}};
  step();
  EXPECT_EQ(accepted_digest(), content_number(2));
  EXPECT_FALSE(has_condition(kinds::kFetchFailedCondition));
}

TEST_F(UpdateTest, AFoldersDeletedDirectoryKeepsItsConditionUntilItIsSeenAgain) {
  model_.metadata.labels[std::string(kinds::kFromFolderLabel)] = "true";
  lose_source();
  EXPECT_TRUE(has_condition(kinds::kFetchFailedCondition));
  look_ = {};  // The operator restarts.
  step();
  EXPECT_TRUE(has_condition(kinds::kFetchFailedCondition));
}

TEST_F(UpdateTest, AProposalForASourceThatIsStillGoneIsAnsweredAfterALook) {
  lose_source();
  look_.is_pending = true;
  propose({ProposalKind::kFiles});
  EXPECT_TRUE(kinds::has_pending_request(model_));
  look_.is_pending = false;
  step();
  EXPECT_FALSE(kinds::has_pending_request(model_));
  EXPECT_EQ(kinds::assess(model_).reason, "SourceGone");
}

TEST_F(UpdateTest, OtherFilesAtASourceThatWasGoneShowAsProgressAndServeOnlyWhenAccepted) {
  lose_source();
  propose_returned_files("r2");
  answer(2, "r2");
  EXPECT_FALSE(kinds::has_pending_request(model_));
  EXPECT_TRUE(model_.status.gone);
  EXPECT_EQ(kinds::assess(model_).health, kinds::Health::kProgressing);
  step();
  roll_out();
  EXPECT_EQ(accepted_digest(), content_number(2));
  EXPECT_FALSE(model_.status.gone);
}

TEST_F(UpdateTest, TheAnswerToAProposalOfTheDeletedContentEndsItsAbsence) {
  lose_source();
  propose_returned_files("r1 written again");
  answer(1, "r1 written again");
  EXPECT_FALSE(kinds::has_pending_request(model_));
  EXPECT_FALSE(model_.status.gone);
}

TEST_F(UpdateTest, AnotherUriInPlaceOfOneThatIsGoneShowsAsProgress) {
  lose_source();
  model_.spec.source->uri = "s3://b/y";
  ++model_.metadata.generation;
  look_ = {};
  propose({ProposalKind::kFiles});
  EXPECT_TRUE(model_.status.gone);
  EXPECT_EQ(kinds::assess(model_).health, kinds::Health::kProgressing);
}

TEST_F(UpdateTest, ARetryRepeatsALoadAndReadsNothing) {
  agents_["w-1"] = {};
  agents_["w-1"].failed = FailedOperation{{.source = source_hash("s3://b/x")},
                                          {lora::EndpointReason::kLoadFailed, "no memory"},
                                          kNow + std::chrono::seconds(30)};
  step();
  EXPECT_THAT(plan_->actions, ::testing::IsEmpty());
  model_.metadata.annotations[std::string(kinds::kRetryAnnotation)] = "now";
  step();
  ASSERT_EQ(plan_->actions.size(), 1U);
  EXPECT_EQ(plan_->actions[0].terms.digest, content_number(1));
  EXPECT_THAT(plan_->agenda.resolves, ::testing::IsEmpty());
  EXPECT_FALSE(kinds::has_pending_request(model_));
}

TEST_F(UpdateTest, ARollbackLastsUntilTheSourceHasOtherContent) {
  follow();
  look_at("r2");
  answer(2, "r2");
  roll_out();
  propose({ProposalKind::kVersion, content_number(1)});
  answer(1, "r1");
  roll_out();
  EXPECT_EQ(accepted_digest(), content_number(1));
  EXPECT_EQ(model_.status.declined_revision, "r2");
  EXPECT_THAT(plan_->agenda.resolves, ::testing::IsEmpty());

  look_at("r2 written again");
  answer(2, "r2 written again");
  roll_out();
  EXPECT_EQ(accepted_digest(), content_number(1));

  look_at("r3");
  answer(3, "r3");
  roll_out();
  EXPECT_EQ(accepted_digest(), content_number(3));
  EXPECT_THAT(kinds::seen_of(model_), ::testing::IsEmpty());
}

TEST_F(UpdateTest, ARollbackDeclinesFilesThatTheFollowerHasNotSeenYet) {
  follow();
  look_at("r2");
  answer(2, "r2");
  roll_out();
  propose({ProposalKind::kVersion, content_number(1)});
  look_.revision = "r3";
  answer(1, "r1");
  roll_out();
  EXPECT_EQ(accepted_digest(), content_number(1));
  EXPECT_EQ(model_.status.declined_revision, "r3");
  EXPECT_THAT(plan_->agenda.resolves, ::testing::IsEmpty());
}

TEST_F(UpdateTest, TheFollowerDoesNotOvertakeARollback) {
  follow();
  look_at("r2");
  answer(2, "r2");
  roll_out();
  propose({ProposalKind::kVersion, content_number(1)});
  answer(1, "r1");
  look_at("r3");
  EXPECT_THAT(plan_->agenda.resolves, ::testing::IsEmpty());
  roll_out();
  EXPECT_EQ(accepted_digest(), content_number(1));

  answer(3, "r3");
  EXPECT_EQ(plan_->replaced.value().digest, content_number(1));
}

TEST_F(UpdateTest, ARollbackThatFailsDoesNotHoldTheFollowerUp) {
  follow();
  propose({ProposalKind::kVersion, content_number(7)});
  answer(0, "", Failure{lora::EndpointReason::kDigestMismatch, "it has other files"});
  look_at("r2");
  answer(2, "r2");
  roll_out();
  EXPECT_EQ(accepted_digest(), content_number(2));
}

TEST_F(UpdateTest, FilesThatChangeAfterTheFollowersLookAreNotTaken) {
  follow();
  look_at("r2");
  answer(3, "r3");
  EXPECT_FALSE(kinds::is_update_pending(model_));
  EXPECT_FALSE(has_condition(kinds::kFetchFailedCondition));
}

TEST_F(UpdateTest, ADigestThatNobodyHasFailsAndLoadsNothing) {
  propose({ProposalKind::kVersion, content_number(7)});
  answer(0, "", Failure{lora::EndpointReason::kDigestMismatch, "it has other files"});
  EXPECT_THAT(plan_->actions, ::testing::IsEmpty());
  EXPECT_EQ(accepted_digest(), content_number(1));
  EXPECT_TRUE(has_condition(kinds::kDegradedCondition));
  EXPECT_EQ(kinds::assess(model_).reason, "DigestMismatch");
}

TEST_F(UpdateTest, AManifestTakesThePresentFilesWhenItsVersionIsLost) {
  lose_copies();
  answer(2, "r2");
  EXPECT_TRUE(plan_->goal.versions.replaces_lost);
  EXPECT_EQ(plan_->replaced.value().digest, content_number(1));
  roll_out();
  EXPECT_EQ(accepted_digest(), content_number(2));
}

TEST_F(UpdateTest, FilesThatWereRolledBackDoNotReplaceALostVersion) {
  update_and_roll_back();
  lose_copies();
  answer(2, "r2");
  EXPECT_FALSE(kinds::is_update_pending(model_));
  EXPECT_FALSE(has_condition(kinds::kReadyCondition));
}

TEST_F(UpdateTest, NothingReplacesAVersionThatIsOnADiskOrMustFail) {
  disks_ = {{"w-9-uid", content_number(1)}};
  lose_copies();
  EXPECT_THAT(plan_->agenda.resolves, ::testing::IsEmpty());
  disks_.clear();
  model_.metadata.annotations[std::string(kinds::kIfLostAnnotation)] = kinds::kIfLostFails;
  step();
  EXPECT_THAT(plan_->agenda.resolves, ::testing::IsEmpty());
}

TEST_F(UpdateTest, AVersionOutlastsANameConflict) {
  conflict_owner_.emplace();
  agents_ = {{"w-0", {}}};
  step();
  ASSERT_FALSE(model_.status.accepted);
  conflict_owner_.reset();
  step();
  ASSERT_EQ(plan_->actions.size(), 1U);
  EXPECT_EQ(plan_->actions[0].terms.digest, content_number(1));
}

TEST_F(UpdateTest, AParkedModelGivesUpItsCopiesAndKeepsItsVersion) {
  model_.metadata.annotations[std::string(kinds::kParkedAnnotation)] = "2026-01-01T00:00:00Z";
  step();
  ASSERT_EQ(plan_->actions.size(), 2U);
  EXPECT_EQ(plan_->actions[0].kind, Operation::Kind::kUnload);
  agents_ = {{"w-0", {}}, {"w-1", {}}};
  step();
  EXPECT_THAT(applied_of(model_).value().names, ::testing::IsEmpty());
  EXPECT_EQ(kinds::assess(model_).reason, "Kept");

  model_.metadata.annotations.erase(std::string(kinds::kParkedAnnotation));
  roll_out();
  EXPECT_EQ(agents_.at("w-1").content, 1);
  EXPECT_TRUE(has_condition(kinds::kReadyCondition));
}

}  // namespace
}  // namespace dynamod::controllers::model
