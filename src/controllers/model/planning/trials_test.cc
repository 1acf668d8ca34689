// The trial of an update and the check of an accepted version, from answers to the status.
#include <gmock/gmock.h>

#include "controllers/model/planning/plan_parts.h"
#include "controllers/model/planning/test_scene.h"
#include "kinds/model/assessment.h"

namespace dynamod::controllers::model {

namespace {

using lora::EndpointReason;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using Lack = worker::EnsureOutcome::Lack;

// One letter for the answer of each worker that is asked: Loaded, Failed (the source has changed),
// No output, Busy, no Slot, Disk full.
void answer_in_turn(Scene& scene, Track track, std::string_view answers) {
  const std::map<char, worker::EnsureOutcome> outcomes{
      {'L', {.kind = Ensured::kLoaded}},
      {'F', {.kind = Ensured::kFailed, .reason = EndpointReason::kSourceChanged}},
      {'N', {.kind = Ensured::kNoOutput}},
      {'B', {.reason = EndpointReason::kCapacityExceeded}},
      {'S', {.reason = EndpointReason::kCapacityExceeded, .lacks = Lack::kHostSlot}},
      {'D', {.reason = EndpointReason::kCapacityExceeded, .lacks = Lack::kDiskSpace}}};
  for (const char letter : answers)
    scene.answer(track, scene.calls(track).at(0), outcomes.at(letter));
}

// The reasons of Ready and Degraded, and whether the views say that it serves.
std::string state_of(const Scene& scene) {
  std::string text;
  for (const std::string_view type : {kinds::kReadyCondition, kinds::kDegradedCondition}) {
    if (const kube::Condition* found = kube::find_condition(scene.model.status.conditions, type))
      text += found->reason + " ";
  }
  return text + (kinds::assess(scene.model).serves ? "serves" : "down");
}

Scene updated_on_demand() {
  Scene scene;
  scene.make_on_demand();
  scene.model.spec.source->uri = "s3://b/v2";
  ++scene.model.metadata.generation;
  scene.resolution = {.revision = "r2", .since = kNow};
  return scene;
}

Scene reported_as_failing(bool is_on_demand) {
  Scene scene;
  if (is_on_demand) {
    scene.make_on_demand();
    scene.model.status.accepted->digest = "sha256:" + std::string(64, '1');
  }
  scene.store();
  scene.demand.push_back({.pod_uid = "w-0-uid",
                          .source = source_hash("s3://b/x"),
                          .revision = scene.model.status.accepted->revision,
                          .failure = EndpointReason::kLoadFailed});
  return scene;
}

TEST(UpdateTrial, GatewaysSwitchOnlyAfterALoadOrWithoutASlot) {
  const struct {
    std::string_view answers;
    std::string_view revision;
    std::string_view state;
  } cases[] = {{"L", "r2", "OnDemand serves"},
               {"FBL", "r2", "OnDemand serves"},
               {"SSS", "r2", "OnDemand serves"},
               {"F", "r0", "Loading serves"},
               {"BBB", "r0", "Loading serves"},
               {"FFF", "r0", "SourceChanged UpdateFailed serves"},
               {"SSD", "r0", "CapacityExceeded UpdateFailed serves"}};

  for (const auto& one : cases) {
    Scene scene = updated_on_demand();
    answer_in_turn(scene, Track::kWanted, one.answers);
    scene.wait(kResolveQuietFor);
    scene.store();
    EXPECT_EQ(scene.model.status.accepted->revision, one.revision) << one.answers;
    EXPECT_EQ(state_of(scene), one.state) << one.answers;
  }
}

TEST(UpdateTrial, AFailureIsRetriedWithANewResolve) {
  Scene scene = updated_on_demand();
  answer_in_turn(scene, Track::kWanted, "FFF");
  EXPECT_THAT(scene.calls(Track::kWanted), IsEmpty());
  EXPECT_TRUE(scene.plan().agenda.resolves.empty());
  scene.wait(std::chrono::seconds(30));
  EXPECT_EQ(scene.calls(Track::kWanted).size(), 3U);
  EXPECT_EQ(scene.plan().agenda.resolves.size(), 1U);
}

TEST(UpdateTrial, EndsAtMostTwoEnginesForEachEdit) {
  Scene scene = updated_on_demand();
  answer_in_turn(scene, Track::kWanted, "BB");
  scene.trials[Track::kWanted].attempt = scene.plan().agenda.trials.at(0).attempt;
  scene.trials[Track::kWanted].deaths = 2;
  EXPECT_THAT(scene.calls(Track::kWanted), IsEmpty());
  EXPECT_EQ(scene.plan().update.state, UpdateTrial::State::kFailed);
  ++scene.model.metadata.generation;
  EXPECT_EQ(scene.calls(Track::kWanted).size(), 1U);
}

TEST(UpdateTrial, AsksOnlyAgents) {
  Scene scene = updated_on_demand();
  scene.model.spec.source->secret_ref = kinds::SourceSecretRef{"team"};
  scene.workers[1].traits.has_agent = scene.workers[2].traits.has_agent = false;
  EXPECT_THAT(scene.calls(Track::kWanted), ElementsAre("w-0"));
}

TEST(UpdateTrial, IsLeftOutBesideDynamoAndForAFirstVersion) {
  Scene dynamo = updated_on_demand();
  dynamo.workers[1].is_dynamo = true;
  EXPECT_EQ(dynamo.plan().accepted->revision, "r0") << "with versioned names it has a trial";
  dynamo.workers[1].traits.holds_versions = false;
  EXPECT_EQ(dynamo.plan().accepted->revision, "r2");
  Scene first = updated_on_demand();
  first.model.status.accepted.reset();
  EXPECT_EQ(first.plan().accepted->revision, "r2");
}

TEST(Check, OnlyTheOperatorsOwnCallsChangeACondition) {
  const struct {
    bool is_on_demand;
    std::string_view answers;
    std::string_view state;
  } cases[] = {{true, "", "OnDemand serves"},
               {true, "L", "OnDemand serves"},
               {true, "F", "OnDemand serves"},
               {true, "BBB", "OnDemand serves"},
               {true, "DL", "OnDemand serves"},
               {true, "NL", "OnDemand serves"},
               {true, "FL", "OnDemand SomeLoadsFailing serves"},
               {true, "FFF", "LoadsFailing LoadsFailing down"},
               {true, "DDD", "LoadsFailing LoadsFailing down"},
               {true, "NNN", "RequestsFailing RequestsFailing down"},
               {false, "NL", "EndpointsDiscovered serves"},
               {false, "NN", "RequestsFailing RequestsFailing down"}};

  for (const auto& one : cases) {
    Scene scene = reported_as_failing(one.is_on_demand);
    answer_in_turn(scene, Track::kAccepted, one.answers);
    scene.store();
    EXPECT_EQ(state_of(scene), one.state) << one.answers;
    EXPECT_TRUE(scene.model.status.accepted) << one.answers;
  }
}

TEST(Check, AVersionThatWasNeverLoadedFailsOnlyIfThePresentFilesDo) {
  const Failure invalid{EndpointReason::kInvalidAdapter, "the weights are cut"};
  const Resolution found{.revision = "r2", .digest = "sha256:" + std::string(64, '2')};

  const struct {
    Resolution read;
    bool is_degraded;
  } cases[] = {{{}, false}, {found, false}, {{.failure = invalid}, true}};

  for (const auto& one : cases) {
    Scene scene = reported_as_failing(true);
    scene.model.status.accepted->digest.clear();
    answer_in_turn(scene, Track::kAccepted, "FFF");
    ModelWorld world = scene.world();
    Resolution& read = world.source.read = one.read;
    read.since = kNow;
    read.asked_request = read.answered_request =
        lost_request(from_status(*scene.model.status.accepted));
    const ModelReport report = report_model(world, decide(world, scene.now), scene.now, {});
    EXPECT_EQ(kube::is_condition_true(report.status.conditions, kinds::kDegradedCondition),
              one.is_degraded)
        << &one - cases;
  }
}

TEST(Check, OnlyAWorkerOfTheSameRoleCanReplaceOneThatFails) {
  for (const auto& [answers, state] : {std::pair("FF", "LoadsFailing LoadsFailing down"),
                                       std::pair("FL", "OnDemand SomeLoadsFailing serves")}) {
    Scene scene = reported_as_failing(true);
    scene.workers[0].is_prefill = scene.workers[2].is_prefill = true;
    answer_in_turn(scene, Track::kAccepted, answers);
    scene.store();
    EXPECT_EQ(state_of(scene), state);
  }
}

TEST(Check, StartsWithoutRequestsWhenNoKeptCopyCanBeStored) {
  for (const auto& [answers, state] : {std::pair("DL", CheckResult::State::kPassing),
                                       std::pair("DDD", CheckResult::State::kLoadsFailing)}) {
    Scene scene = reported_as_failing(true);
    scene.demand.clear();
    EXPECT_THAT(scene.calls(Track::kAccepted), IsEmpty());
    scene.model.status.endpoints = {{.reason = "CapacityExceeded", .pod_uid = "w-0-uid"}};
    answer_in_turn(scene, Track::kAccepted, answers);
    EXPECT_EQ(scene.plan().check.state, state) << answers;
  }
}

TEST(Check, AFailureIsWrittenOnceOutlastsARestartAndEndsWithALoad) {
  Scene scene = reported_as_failing(true);
  answer_in_turn(scene, Track::kAccepted, "FFF");
  EXPECT_EQ(scene.store(), "LoadsFailing");
  const kinds::DynamoModelStatus failing = scene.model.status;

  scene.wait(kCheckPeriod);
  answer_in_turn(scene, Track::kAccepted, "FFF");
  EXPECT_EQ(scene.store(), "");
  scene.trials.clear();
  scene.demand.clear();
  EXPECT_EQ(scene.store(), "");
  EXPECT_EQ(scene.model.status, failing);

  answer_in_turn(scene, Track::kAccepted, "L");
  scene.store();
  EXPECT_EQ(state_of(scene), "OnDemand serves");
  EXPECT_TRUE(scene.plan().agenda.trials.empty());
}

TEST(Check, ACopyAvoidsAnEngineThatFailsItsRequests) {
  Scene scene = reported_as_failing(false);
  answer_in_turn(scene, Track::kAccepted, "NL");
  EXPECT_THAT(failing_engines(scene.world()), ElementsAre("w-0-uid"));
}

TEST(Degraded, ASickEngineCountsOnlyWhenItHasTheLastCopy) {
  Scene scene;
  scene.workers[0].traits.is_sick = true;
  scene.store();
  EXPECT_EQ(state_of(scene), "EndpointsDiscovered serves");
  scene.workers[1].traits.is_sick = true;
  scene.store();
  EXPECT_EQ(state_of(scene), "RequestsFailing RequestsFailing down");
}

TEST(NewSecret, IsUsedOnlyAfterItHasReadTheSourceAndSwapsNoWeights) {
  Scene scene;
  scene.make_on_demand();
  scene.model.spec.source->secret_ref = kinds::SourceSecretRef{"next"};
  EXPECT_EQ(scene.plan().agenda.resolves.at(0).version.secret(), "next");

  scene.resolution = {.failure = Failure{EndpointReason::kSourceDenied, "no"}, .since = kNow};
  scene.store();
  EXPECT_EQ(scene.model.status.accepted->secret_name, "");
  EXPECT_TRUE(kube::is_condition_true(scene.model.status.conditions, kinds::kDegradedCondition));

  scene.resolution = {.revision = "overwritten", .since = kNow};
  scene.store();
  EXPECT_EQ(scene.model.status.accepted->secret_name, "next");
  EXPECT_EQ(scene.model.status.accepted->revision, "r0");
  EXPECT_EQ(state_of(scene), "OnDemand serves");
}

TEST(NewSecret, WaitsForItsCheckWhileThereIsNoWorker) {
  Scene scene;
  scene.holders.clear();
  scene.model.spec.source->secret_ref = kinds::SourceSecretRef{"next"};
  EXPECT_EQ(scene.plan().accepted->secret_name, "");
}

TEST(Deletion, AModelThatOnlyAnotherFinalizerKeepsHasAVerdictForEachWorker) {
  Scene scene;
  scene.applied = applied_for(ModelBuilder(scene.model));
  scene.model.metadata.deletion_timestamp = kWall;
  scene.model.metadata.finalizers = {"foregroundDeletion"};
  EXPECT_EQ(scene.plan().shown.size(), 2U);
}

TEST(NewPlacement, KeepsTheRevisionThatServesAndWaitsForACopy) {
  Scene to_demand;
  to_demand.store();
  for (kinds::ModelEndpoint& endpoint : to_demand.model.status.endpoints) {
    endpoint.revision = "held";
    endpoint.digest = "sha256:1";
  }
  to_demand.applied = applied_for(ModelBuilder(to_demand.model));
  to_demand.model.spec.placement = kinds::Placement{.policy = kinds::PlacementPolicy::kOnDemand};
  ++to_demand.model.metadata.generation;
  EXPECT_TRUE(to_demand.plan().agenda.resolves.empty());
  EXPECT_EQ(to_demand.plan().accepted->revision, "held");
  EXPECT_EQ(to_demand.plan().accepted->policy, kinds::PlacementPolicy::kOnDemand);

  Scene to_all;
  to_all.make_on_demand();
  to_all.model.spec.placement.reset();
  EXPECT_EQ(to_all.plan().goal.versions.wanted.revision, "r0");
  EXPECT_EQ(to_all.plan().accepted->policy, kinds::PlacementPolicy::kOnDemand);
  to_all.holders = {"w-0"};
  EXPECT_EQ(to_all.plan().accepted->policy, kinds::PlacementPolicy::kAll);
  EXPECT_EQ(to_all.plan().accepted->revision, "r0");
  to_all.model.spec.suspend = true;
  EXPECT_EQ(to_all.plan().accepted->policy, kinds::PlacementPolicy::kOnDemand);
}

TEST(UpdateTrial, WaitsUntilTheFrontendListsTheVersionOfAPair) {
  Scene scene = updated_on_demand();
  scene.workers[1].is_prefill = true;
  const auto list = [&](worker::ServedNames names) {
    scene.frontends = {{"f", "", true, std::make_shared<worker::ServedNames>(std::move(names))}};
  };
  list({"x@old"});
  const worker::EnsureOutcome loaded{.kind = Ensured::kLoaded,
                                     .digest = "sha256:" + std::string(64, 'a')};
  for (int role = 0; role < 2; ++role)
    scene.answer(Track::kWanted, scene.calls(Track::kWanted).at(0), loaded);
  EXPECT_TRUE(scene.trials[Track::kWanted].copies.contains("w-1-uid"));
  EXPECT_EQ(scene.plan().accepted->revision, "r0");
  scene.wait(std::chrono::seconds(20));
  scene.store();
  EXPECT_TRUE(state_of(scene).ends_with("UpdateFailed serves"));
  list({"x@old", "x@" + std::string(16, 'a')});
  EXPECT_EQ(scene.plan().accepted->revision, "r2");
}

}  // namespace

}  // namespace dynamod::controllers::model
