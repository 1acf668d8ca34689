// The rules of planning, one test each.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controllers/model/planning/model_plan.h"
#include "controllers/model/planning/test_world.h"

namespace dynamod::controllers::model {
namespace {

using lora::EndpointReason;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;
using namespace std::chrono_literals;

const std::string kOld = "s3://b/old";
const std::string kNew = "s3://b/new";

// --- models that have reached no worker ---

EndpointBuilder silent_worker(const std::string& pod) {
  return worker(pod).with([](TestEndpoint& view) {
    view.listed_once = false;
    view.contact = Failure{EndpointReason::kUnreachable, "connection refused"};
  });
}

TEST(PlanModel, RecordsThatNothingWasSentUntilTheFirstLoad) {
  const auto fresh = lora("x").without_finalizer();
  const auto first = decide(world_of(fresh, {}, {silent_worker("w-0")}), kPlanTime);
  ASSERT_TRUE(first.write_applied->unsent);
  for (const auto& answering : {worker("w-0"), worker("w-0").lists("x")}) {
    const auto next = decide(world_of(lora("x"), first.write_applied, {answering}), kPlanTime);
    EXPECT_FALSE(next.write_applied->unsent);
  }
  const auto taken_over = decide(world_of(lora("x"), {}, {silent_worker("w-0")}), kPlanTime);
  EXPECT_FALSE(taken_over.write_applied->unsent);
}

TEST(PlanModel, WaitsOnlyForSilentWorkersThatMayHaveGotALoad) {
  struct Case {
    bool unsent, predates_process, known_since_creation, has_answered, waits;
  };

  constexpr Case kCases[] = {{false, true, false, false, true},
                             {true, true, false, true, false},
                             {false, false, false, false, false},
                             {false, true, true, false, false},
                             {false, false, true, true, true}};
  for (const Case& c : kCases) {
    const auto model = lora("x").deleted_at(kWall);
    ModelWorld world = world_of(model, applied_for(model), {silent_worker("w-0")});
    world.applied->unsent = c.unsent;
    world.known_since_creation = c.known_since_creation;
    worker_of(world, 0).predates_process = c.predates_process;
    worker_of(world, 0).has_answered = c.has_answered;
    const Decided plan = decide(world, kPlanTime);
    EXPECT_EQ(plan.finalizer == FinalizerChange::kKeep, c.waits) << &c - kCases;
    EXPECT_FALSE(plan.deletion.gave_up);
  }
}

// --- loading ---

TEST(PlanModel, LoadsOnEveryWorkerThatDoesNotListTheAdapter) {
  const auto model = lora("acme/x");
  const auto plan =
      decide(world_of(model, applied_for(model), {worker("w-0"), worker("w-1").lists("acme/x")}),
             kPlanTime);
  EXPECT_THAT(plan.actions, ElementsAre(load("w-0", "acme/x", "s3://b/x")));
  EXPECT_TRUE(plan.shown[1].ready);
}

TEST(PlanModel, WritesTheAnnotationAndTheFinalizerBeforeTheFirstLoad) {
  const auto model = lora("x").without_finalizer();
  const auto plan = decide(world_of(model, std::nullopt, {worker("w-0")}), kPlanTime);
  EXPECT_EQ(plan.write_applied, applied_for(model));
  EXPECT_EQ(plan.finalizer, FinalizerChange::kAdd);
  EXPECT_THAT(plan.actions, ElementsAre(load("w-0", "x", "s3://b/x")));
}

TEST(PlanModel, CallsNoWorkerBeforeItsContainersAreReadyAndItsListIsKnown) {
  const auto model = lora("x");
  const auto not_ready = worker("w-0").with([](auto& w) { w.callable = false; });
  const auto not_listed = worker("w-1").with([](auto& w) { w.listed_once = false; });
  const auto plan = decide(world_of(model, applied_for(model), {not_ready, not_listed}), kPlanTime);
  EXPECT_THAT(plan.actions, IsEmpty());
  EXPECT_EQ(plan.shown[0].reason, EndpointReason::kPodNotReady);
  EXPECT_EQ(plan.shown[1].reason, EndpointReason::kWorkerStarting);
}

TEST(PlanModel, AsksNothingOfAWorkerThatDoesNotAnswer) {
  const auto model = lora("x");
  const auto hung = worker("w-0").with(
      [](auto& w) { w.contact = Failure{EndpointReason::kTimeout, "no answer"}; });
  const auto plan = decide(world_of(model, applied_for(model), {hung}), kPlanTime);
  EXPECT_THAT(plan.actions, IsEmpty());
  EXPECT_EQ(plan.shown[0].reason, EndpointReason::kTimeout);
}

TEST(PlanModel, SendsOneLoadWhileNothingChanges) {
  const auto model = lora("x");
  const auto busy = worker("w-0").runs(Operation::Kind::kLoad, "x", "s3://b/x");
  const auto plan = decide(world_of(model, applied_for(model), {busy}), kPlanTime);
  EXPECT_THAT(plan.actions, IsEmpty());
  EXPECT_EQ(plan.shown[0].reason, EndpointReason::kLoading);
}

TEST(PlanModel, ShowsTheProgressThatOurAgentTells) {
  const auto model = lora("x");
  const auto fetching =
      worker("w-0").runs(Operation::Kind::kLoad, "x", "s3://b/x").with([](auto& w) {
        w.adapters["x"].told = worker::AdapterReport{.name = "x",
                                                     .uri = "",
                                                     .revision = "",
                                                     .digest = "",
                                                     .state = worker::AdapterState::kFetching,
                                                     .bytes_done = 3,
                                                     .bytes_total = 8,
                                                     .bytes_per_second = 1'230'000'000,
                                                     .message = ""};
      });
  const auto plan = decide(world_of(model, applied_for(model), {fetching}), kPlanTime);
  EXPECT_EQ(plan.shown[0].message, "Loading 37 % 1.2 GB/s");
}

TEST(PlanModel, SaysThatALoadWaitsForASleepingEngine) {
  const ModelBuilder model = lora("x");
  const auto held = worker("w-0").runs(Operation::Kind::kLoad, "x", "s3://b/x").with([](auto& w) {
    w.adapters["x"].told.emplace().message = "the engine is asleep";
  });
  const auto queued = worker("w-1").runs(Operation::Kind::kLoad, "x", "s3://b/x").with([](auto& w) {
    w.traits.is_paused = true;
  });
  const auto plan = decide(world_of(model, applied_for(model), {held, queued}), kPlanTime);
  EXPECT_EQ(plan.shown[0].message, "Loading: the engine is asleep");
  EXPECT_EQ(plan.shown[1].message,
            "Loading: waits for the worker, whose engine is paused or asleep");
}

TEST(PlanModel, SaysWhatIsKnownOfAnEffect) {
  ModelBuilder model = lora("x");
  const auto told = [](const std::string& message) {
    return worker("w-0").lists("x", "s3://b/x").with([&](auto& w) {
      worker::AdapterReport& report = w.adapters["x"].told.emplace();
      report.state = worker::AdapterState::kLoaded;
      report.message = message;
    });
  };
  const auto message_of = [&model](const auto& endpoint) {
    const auto plan = decide(world_of(model, applied_for(model), {endpoint}), kPlanTime);
    EXPECT_TRUE(plan.shown[0].ready);
    return plan.shown[0].message;
  };
  EXPECT_EQ(message_of(told("proven: it differs")), "");  // nobody asked
  model.annotated("dynamod.dev/probe", "true");
  EXPECT_EQ(message_of(told("proven: it differs")), "proven: it differs");
  EXPECT_THAT(message_of(told("")), HasSubstr("before proof was asked for"));
  EXPECT_THAT(message_of(worker("w-0").lists("x", "s3://b/x")), HasSubstr("dynamod's agent"));
}

TEST(PlanModel, RetriesAFailedLoadWhenItsTimeHasCome) {
  const auto model = lora("x");
  const auto world = world_of(model, applied_for(model),
                              {worker("w-0").failed(Operation::Kind::kLoad, "x", "s3://b/x",
                                                    EndpointReason::kLoadFailed, 20s)});
  auto plan = decide(world, kPlanTime);
  EXPECT_THAT(plan.actions, IsEmpty());
  EXPECT_EQ(plan.agenda.recheck_at, kNow + 20s);
  EXPECT_EQ(plan.shown[0].message, "it said no");

  plan = decide(world, {kNow + 20s, kWall + 20s});
  EXPECT_THAT(plan.actions, ElementsAre(load("w-0", "x", "s3://b/x")));
}

TEST(PlanModel, ForgetsAFailureOfAnotherSource) {
  const auto model = lora("x").from(kNew).generation(2);
  const auto plan = decide(world_of(model, applied_for(model),
                                    {worker("w-0").failed(Operation::Kind::kLoad, "x", kOld,
                                                          EndpointReason::kLoadFailed)}),
                           kPlanTime);
  EXPECT_THAT(plan.actions, ElementsAre(load("w-0", "x", kNew)));
}

TEST(PlanModel, LoadsNothingOnPodsThatDoNotCount) {
  const auto model = lora("x");
  const auto leaving = worker("w-0").with([](auto& w) { w.is_endpoint = w.should_hold = false; });
  const auto plan = decide(world_of(model, applied_for(model), {leaving}), kPlanTime);
  EXPECT_THAT(plan.actions, IsEmpty());
}

TEST(PlanModel, TracksBaseModelsWithoutCallsAndWithoutAFinalizer) {
  const auto model = lora("x").tracked().without_finalizer();
  const auto plan =
      decide(world_of(model, std::nullopt,
                      {worker("w-0"), worker("w-1").with([](auto& w) { w.pod_ready = false; })}),
             kPlanTime);
  EXPECT_THAT(plan.actions, IsEmpty());
  EXPECT_EQ(plan.finalizer, FinalizerChange::kKeep);
  EXPECT_FALSE(plan.write_applied);
  EXPECT_TRUE(plan.shown[0].ready);
  EXPECT_FALSE(plan.shown[1].ready);
}

TEST(PlanModel, DoesNothingOnStaleData) {
  const auto model = lora("x");
  auto world = world_of(model, applied_for(model), {worker("w-0")});
  world.discovery_failure = DiscoveryFailure{"cannot watch pods"};
  EXPECT_THAT(decide(world, kPlanTime).actions, IsEmpty());
}

// --- what a listed adapter is ---

struct SourceCase {
  const char* what;
  std::optional<Applied> applied;
  std::int64_t generation;
  EndpointBuilder endpoint;
  Loaded loaded;
};

TEST(PlanModel, KnowsWhatAListedAdapterIs) {
  const auto model = lora("x").from(kNew);
  const auto rolling = applied_for(model, kOld);
  const std::vector<SourceCase> cases = {
      {"ours, by our own load", applied_for(model), 1, worker("w").lists("x", kNew),
       Loaded::kWanted},
      {"ours, by the annotation", applied_for(model), 1, worker("w").lists("x"), Loaded::kWanted},
      {"another source, by our own load", applied_for(model), 2, worker("w").lists("x", kOld),
       Loaded::kOther},
      {"in a roll nobody can tell", rolling, 2, worker("w").lists("x"), Loaded::kOther},
      {"in a roll our own load tells", rolling, 2, worker("w").lists("x", kNew), Loaded::kWanted},
      {"taken over, never edited", std::nullopt, 1, worker("w").lists("x"), Loaded::kWanted},
      {"taken over, edited once", std::nullopt, 2, worker("w").lists("x"), Loaded::kOther},
      {"taken over, edited once, and loaded by us", std::nullopt, 2, worker("w").lists("x", kNew),
       Loaded::kWanted},
      {"left by a deleted model", applied_for(model), 1,
       worker("w").lists("x").with([](auto& w) { w.adapters["x"].owed = true; }), Loaded::kOther},
      {"left by a deleted model, loaded anew by us", applied_for(model), 1,
       worker("w").lists("x", kNew).with([](auto& w) { w.adapters["x"].owed = true; }),
       Loaded::kWanted},
  };
  for (const auto& c : cases) {
    auto edited = model;
    const auto plan =
        decide(world_of(edited.generation(c.generation), c.applied, {c.endpoint}), kPlanTime);
    EXPECT_EQ(plan.shown[0].loaded, c.loaded) << c.what;
  }
}

TEST(PlanModel, WhatWasThereBeforeAnUntouchedObjectIsAnothers) {
  const auto model = lora("x").without_finalizer();
  const auto plan =
      decide(world_of(model, std::nullopt, {worker("w-0").lists("x"), worker("w-1")}), kPlanTime);
  EXPECT_EQ(plan.shown[0].loaded, Loaded::kOther);
  EXPECT_EQ(plan.write_applied->from, "");
  EXPECT_THAT(plan.actions, ElementsAre(load("w-1", "x", "s3://b/x")));
}

TEST(PlanModel, BelievesTheLastStatusInARollForTheSameContainerOnly) {
  const auto seen = lora("x").from(kNew).generation(2).seen("w-0", "Loaded", kNew);
  const auto applied = applied_for(seen, kOld);
  auto plan = decide(world_of(seen, applied, {worker("w-0").lists("x")}), kPlanTime);
  EXPECT_EQ(plan.shown[0].loaded, Loaded::kWanted);

  const auto restarted = worker("w-0").lists("x").with([](auto& w) { w.container_id = "another"; });
  plan = decide(world_of(seen, applied, {restarted}), kPlanTime);
  EXPECT_EQ(plan.shown[0].loaded, Loaded::kOther);
}

// The roll to kOld was taken back: what the status said before it may not be so any more.
TEST(PlanModel, BelievesNoStatusOfAnOlderGenerationInARoll) {
  const auto seen = lora("x").from(kNew).seen("w-0", "Loaded", kNew);
  const auto back = ModelBuilder(seen).generation(3);
  const auto plan =
      decide(world_of(back, applied_for(back, kOld), {worker("w-0").lists("x")}), kPlanTime);
  EXPECT_EQ(plan.shown[0].loaded, Loaded::kOther);
}

// --- the witness of loads ---

TEST(PlanModel, ALoadWaitsUntilTheStoredStatusAdmitsIt) {
  const auto ready = lora("x").seen("w-0", "Loaded");
  auto plan = decide(world_of(ready, applied_for(ready), {worker("w-0")}), kPlanTime);
  EXPECT_THAT(plan.actions, IsEmpty());
  EXPECT_TRUE(plan.awaits_witness);
  EXPECT_EQ(plan.shown[0].reason, EndpointReason::kLoading);

  const auto loading = lora("x").seen("w-0", "Loading");
  plan = decide(world_of(loading, applied_for(loading), {worker("w-0")}), kPlanTime);
  EXPECT_THAT(plan.actions, ElementsAre(load("w-0", "x", "s3://b/x")));
  EXPECT_FALSE(plan.awaits_witness);
}

// The annotation is written before, and with `from` nothing is trusted.
TEST(PlanModel, ARollNeedsNoOtherWitnessThanItsAnnotation) {
  const auto model = lora("x").from(kNew).generation(2).seen("w-0", "Loaded", kOld);
  const auto plan = decide(
      world_of(model, applied_for(model, kOld), {worker("w-0").lists("x", kOld)}), kPlanTime);
  EXPECT_THAT(plan.actions, ElementsAre(reload("w-0", "x", kNew)));
}

TEST(PlanModel, ARenameRemembersThatALoadOfTheOldNameMayEndLater) {
  const auto model = lora("new").generation(2);
  const auto loading = worker("w-0").runs(Operation::Kind::kLoad, "old", "s3://b/x");
  auto plan = decide(world_of(model, applied_for(lora("old")), {loading}), kPlanTime);
  EXPECT_THAT(plan.write_applied->names, ElementsAre("new", "old"));
  EXPECT_THAT(plan.write_applied->unsure, ElementsAre("old"));

  const auto steady = worker("w-0").lists("old");
  plan = decide(world_of(model, applied_for(lora("old")), {steady}), kPlanTime);
  EXPECT_THAT(plan.write_applied->unsure, IsEmpty());
}

// --- rolls ---

ModelWorld rolling_world(std::vector<EndpointBuilder> endpoints) {
  const auto model = lora("x").from(kNew).generation(2);
  return world_of(model, applied_for(model, kOld), std::move(endpoints));
}

TEST(PlanModel, AChangedSourceIsWrittenDownBeforeAnythingIsReloaded) {
  const auto before = lora("x").from(kOld);
  const auto model = lora("x").from(kNew).generation(2);
  const auto plan =
      decide(world_of(model, applied_for(before), {worker("w-0").lists("x", kOld)}), kPlanTime);
  ASSERT_TRUE(plan.write_applied);
  EXPECT_EQ(*plan.write_applied, applied_for(model, kOld));
  EXPECT_THAT(plan.actions, ElementsAre(reload("w-0", "x", kNew)));
}

TEST(PlanModel, RollsAQuarterOfTheEndpointsAtATime) {
  std::vector<EndpointBuilder> workers;
  for (int i = 0; i < 8; ++i) workers.push_back(worker("w-" + std::to_string(i)).lists("x", kOld));
  EXPECT_THAT(decide(rolling_world(workers), kPlanTime).actions,
              ElementsAre(reload("w-0", "x", kNew), reload("w-1", "x", kNew)));

  workers[0] = worker("w-0").lists("x", kNew);
  workers[1].runs(Operation::Kind::kReload, "x", kNew);
  EXPECT_THAT(decide(rolling_world(workers), kPlanTime).actions,
              ElementsAre(reload("w-2", "x", kNew)));
}

TEST(PlanModel, RollsEndpointsThatServeNothingFirstAndOutsideTheBudget) {
  const auto world = rolling_world({worker("w-0").lists("x", kOld), worker("w-1"), worker("w-2")});
  EXPECT_THAT(decide(world, kPlanTime).actions,
              UnorderedElementsAre(load("w-1", "x", kNew), load("w-2", "x", kNew)));
}

// Its worker may hang in the load, and it serves nothing anyway.
TEST(PlanModel, ARollWaitsFiveMinutesForALoad) {
  const auto model = lora("x").from(kNew).generation(2).seen("w-0", "Loading");
  const auto loading = worker("w-0").runs(Operation::Kind::kLoad, "x", kOld);
  const auto world =
      world_of(model, applied_for(model, kOld), {loading, worker("w-1").lists("x", kOld)});
  auto plan = decide(world, {kNow + 1min, kWall + 1min});
  EXPECT_THAT(plan.actions, IsEmpty());
  EXPECT_EQ(plan.agenda.recheck_at, kNow + 5min);
  plan = decide(world, {kNow + 5min, kWall + 5min});
  EXPECT_THAT(plan.actions, ElementsAre(reload("w-1", "x", kNew)));
}

TEST(PlanModel, ARollPausesOnAFailureOfItsOwnSource) {
  const auto world = rolling_world(
      {worker("w-0").failed(Operation::Kind::kReload, "x", kNew, EndpointReason::kRankTooHigh),
       worker("w-1").lists("x", kOld), worker("w-2").lists("x", kOld)});
  const auto plan = decide(world, kPlanTime);
  EXPECT_THAT(plan.actions, IsEmpty());
  EXPECT_THAT(plan.ready_message,
              HasSubstr("0 of 3 updated, paused: w-0: RankTooHigh: it said no; "));
}

TEST(PlanModel, ANewSourceReplacesAPausedRoll) {
  const auto model = lora("x").from("s3://b/third").generation(3);
  const auto failed =
      worker("w-0").failed(Operation::Kind::kReload, "x", kNew, EndpointReason::kRankTooHigh);
  const auto plan = decide(world_of(model, applied_for(lora("x").from(kNew), kOld),
                                    {failed, worker("w-1").lists("x", kOld)}),
                           kPlanTime);
  EXPECT_THAT(plan.actions, ElementsAre(load("w-0", "x", "s3://b/third")));
  EXPECT_EQ(plan.write_applied->from, source_hash(kNew));
}

TEST(PlanModel, ANewSourceInheritsNeitherTheFailureNorTheBackoffOfTheLastOne) {
  const auto model = lora("x").from("s3://b/third").generation(3);
  const auto failed = worker("w-0").lists("x", kOld).failed(Operation::Kind::kReload, "x", kNew,
                                                            EndpointReason::kSourceNotFound);
  const auto plan =
      decide(world_of(model, applied_for(lora("x").from(kNew), kOld), {failed}), kPlanTime);
  EXPECT_THAT(plan.actions, ElementsAre(reload("w-0", "x", "s3://b/third")));
  EXPECT_EQ(plan.shown[0].reason, EndpointReason::kReloading);
}

// An unload that waits for the requests that use the adapter: it is sent again, and is no failure.
TEST(PlanModel, AnUnansweredUnloadHoldsItsShareOfARollWithoutPausingIt) {
  std::vector<EndpointBuilder> workers;
  for (int i = 0; i < 8; ++i) workers.push_back(worker("w-" + std::to_string(i)).lists("x", kOld));
  workers[0] = worker("w-0")
                   .lists("x")
                   .failed(Operation::Kind::kReload, "x", kNew, EndpointReason::kTimeout, 20s)
                   .with([](auto& w) { w.adapters["x"].unload_may_run = true; });
  const auto plan = decide(rolling_world(workers), kPlanTime);
  EXPECT_THAT(plan.actions, ElementsAre(reload("w-1", "x", kNew)));
  EXPECT_THAT(plan.ready_message, HasSubstr("0 of 8 updated; "));
  EXPECT_EQ(plan.agenda.recheck_at, kNow + 20s);

  const PlanTime later{kNow + 20s, kWall + 20s};
  EXPECT_THAT(decide(rolling_world(workers), later).actions,
              ElementsAre(reload("w-0", "x", kNew), reload("w-1", "x", kNew)));
}

TEST(PlanModel, AReloadThatDidNotReachTheWorkerWaitsForItsRetry) {
  const auto refused = worker("w-0").lists("x", kOld).failed(Operation::Kind::kReload, "x", kNew,
                                                             EndpointReason::kUnreachable, 1s);
  const auto plan = decide(rolling_world({refused}), kPlanTime);
  EXPECT_THAT(plan.actions, IsEmpty());
  EXPECT_EQ(plan.agenda.recheck_at, kNow + 1s);
}

// It may go at any moment: renamed away and back while the worker did not answer the unload.
TEST(PlanModel, WhatAnUnansweredUnloadMayTakeIsNotReadyAndIsLoadedAfresh) {
  const auto model = lora("x");
  const auto drained =
      worker("w-0").lists("x").with([](auto& w) { w.adapters["x"].unload_may_run = true; });
  const auto plan = decide(world_of(model, applied_for(model), {drained}), kPlanTime);
  EXPECT_FALSE(plan.shown[0].ready);
  EXPECT_THAT(plan.shown[0].message, HasSubstr("may still happen"));
  EXPECT_THAT(plan.actions, ElementsAre(reload("w-0", "x", "s3://b/x")));
}

TEST(PlanModel, UnreachablePodsNeitherCountNorBlockARoll) {
  const auto hung = worker("w-0").lists("x", kOld).with(
      [](auto& w) { w.contact = Failure{EndpointReason::kTimeout, "t"}; });
  const auto plan = decide(rolling_world({hung, worker("w-1").lists("x", kOld)}), kPlanTime);
  EXPECT_THAT(plan.actions, ElementsAre(reload("w-1", "x", kNew)));
  EXPECT_THAT(plan.ready_message, HasSubstr("0 of 1 updated"));
}

TEST(PlanModel, ForgetsTheOldSourceWhenEveryWorkerIsSettled) {
  const auto model = lora("x").from(kNew).generation(2);
  auto plan = decide(
      rolling_world({worker("w-0").lists("x", kNew), worker("w-1").lists("x", kNew)}), kPlanTime);
  EXPECT_EQ(plan.write_applied, applied_for(model));

  const auto unknown =
      worker("w-1").with([](auto& w) { w.contact = Failure{EndpointReason::kTimeout, "t"}; });
  plan = decide(rolling_world({worker("w-0").lists("x", kNew), unknown}), kPlanTime);
  EXPECT_FALSE(plan.write_applied);
}

// --- names ---

TEST(PlanModel, ARenameUnloadsTheOldNameEverywhereAndThenForgetsIt) {
  const auto model = lora("new").generation(2);
  Applied applied = applied_for(lora("old"));
  auto plan = decide(world_of(model, applied, {worker("w-0").lists("old")}), kPlanTime);
  EXPECT_THAT(plan.actions,
              UnorderedElementsAre(load("w-0", "new", "s3://b/x"), unload("w-0", "old")));
  EXPECT_THAT(plan.write_applied->names, ElementsAre("new", "old"));

  applied.names = {"new", "old"};
  plan = decide(world_of(model, applied, {worker("w-0").lists("new")}), kPlanTime);
  EXPECT_THAT(plan.actions, IsEmpty());
  EXPECT_THAT(plan.write_applied->names, ElementsAre("new"));
}

// Dynamo's discovery has one entry for both: it would go with the old name.
TEST(PlanModel, ARenameToATwinLoadsWhereTheOldNameIsGone) {
  const auto model = lora("My/X").generation(2);
  Applied applied = applied_for(model);
  applied.names = {"My/X", "my_x"};
  ModelWorld world =
      world_of(model, applied,
               {worker("w-0").lists("my_x"), worker("w-1").runs(Operation::Kind::kUnload, "my_x"),
                worker("w-2").with(
                    [](auto& w) { w.adapters["my_x"].load = PendingLoad::unanswered(kNow + 1h); }),
                worker("w-3")});
  for (std::size_t i = 0; i < 4; ++i) worker_of(world, i).is_dynamo = true;
  const auto plan = decide(world, kPlanTime);
  EXPECT_THAT(plan.actions,
              UnorderedElementsAre(unload("w-0", "my_x"), load("w-3", "My/X", "s3://b/x")));
  EXPECT_EQ(plan.shown[0].reason, EndpointReason::kReloading);
  EXPECT_THAT(plan.shown[0].message, HasSubstr("waits until my_x, its former name"));
}

TEST(PlanModel, OnPlainEnginesARenameToATwinIsAnOrdinaryOne) {
  kinds::DynamoModel model = lora("法律-v1").generation(2).get();
  model.status.accepted = {.model_name = "客服-v1", .source_hash = source_hash("s3://b/x")};
  ModelWorld world =
      world_of(ModelBuilder(model), applied_for(lora("客服-v1")), {worker("w-0").lists("客服-v1")});
  world.may_have_dynamo = false;
  EXPECT_THAT(decide(world, kPlanTime).actions, ElementsAre(load("w-0", "法律-v1", "s3://b/x")));
}

TEST(PlanModel, ANewDigestIsARolloutAlsoWhenANameIsTakenBack) {
  const auto model = lora("x").generation(3);
  ModelWorld world = world_of(model, applied_for(model), {worker("w-0").lists("x")});
  world.applied->names = world.owned_names = {"y", "x"};
  EXPECT_EQ(decide(world, kPlanTime).write_applied->from, "");
  world.source.version.integrity = "of the new digest";
  EXPECT_EQ(decide(world, kPlanTime).write_applied->from, source_hash("s3://b/x"));
}

TEST(PlanModel, KeepsAnOldNameWhileAWorkerCannotBeAsked) {
  const auto model = lora("new").generation(2);
  Applied applied = applied_for(model);
  applied.names = {"new", "old"};
  const auto away = worker("w-0").with([](auto& w) { w.callable = false; });
  EXPECT_FALSE(decide(world_of(model, applied, {away}), kPlanTime).write_applied);
}

TEST(PlanModel, ANameThatBelongsToAnotherObjectIsNotTouched) {
  const auto model = lora("x");
  auto world = world_of(model, std::nullopt, {worker("w-0").lists("x")});
  world.conflict_owner = "older";
  const auto plan = decide(world, kPlanTime);
  EXPECT_THAT(plan.actions, IsEmpty());
  EXPECT_FALSE(plan.write_applied);
  EXPECT_EQ(plan.shown[0].reason, EndpointReason::kNameConflict);
}

TEST(PlanModel, ALoserTakesOffWhatItStillOwnsUnderAnOlderName) {
  const auto model = lora("taken").generation(2);
  auto world =
      world_of(model, applied_for(lora("mine")), {worker("w-0").lists("mine").lists("taken")});
  world.conflict_owner = "older";
  EXPECT_THAT(decide(world, kPlanTime).actions, ElementsAre(unload("w-0", "mine")));
}

TEST(PlanModel, WaitsForADebtUnderATwinOfItsName) {
  const auto model = lora("a/b");
  const std::string twin = "a_b";
  const auto owing = worker("w-0").with([&](auto& w) { w.blocking_debt = &twin; });
  const auto plan = decide(world_of(model, applied_for(model), {owing}), kPlanTime);
  EXPECT_THAT(plan.actions, IsEmpty());
  EXPECT_EQ(plan.shown[0].reason, EndpointReason::kNameConflict);
}

// --- prefill ---

TEST(PlanModel, APrefillWorkerWithoutHandlersIsCoveredByASiblingThatServes) {
  const auto model = lora("x");
  const auto prefill = [](const std::string& pod, const std::string& group) {
    return worker(pod).with([&](auto& w) { w.prefill_group = group; });
  };
  const auto disabled = [&](const std::string& pod, const std::string& group) {
    return prefill(pod, group).with([](auto& w) {
      w.contact = Failure{EndpointReason::kLoraDisabled, "no handler"};
    });
  };
  const auto plan =
      decide(world_of(model, applied_for(model),
                      {prefill("p-0", "graph:a").lists("x"), disabled("p-1", "graph:a"),
                       disabled("p-2", "graph:b"),
                       disabled("p-3", "graph:a").with([](auto& w) { w.pod_ready = false; })}),
             kPlanTime);
  EXPECT_EQ(plan.shown[1].reason, EndpointReason::kCoveredByPeer);
  EXPECT_TRUE(plan.shown[1].covered);
  EXPECT_EQ(plan.shown[2].reason, EndpointReason::kLoraDisabled);
  EXPECT_EQ(plan.shown[3].reason, EndpointReason::kLoraDisabled);
}

// --- deletion ---

ModelWorld deleted_world(std::vector<EndpointBuilder> endpoints) {
  const auto model = lora("x").deleted_at(kWall);
  return world_of(model, applied_for(lora("x")), std::move(endpoints));
}

TEST(PlanModel, UnloadsBeforeDroppingTheFinalizer) {
  auto plan = decide(deleted_world({worker("w-0").lists("x"), worker("w-1")}), kPlanTime);
  EXPECT_THAT(plan.actions, ElementsAre(unload("w-0", "x")));
  EXPECT_EQ(plan.finalizer, FinalizerChange::kKeep);
  EXPECT_THAT(plan.deletion.debts, ElementsAre(Debt{"w-0", "w-0-uid", {"x"}}));

  plan = decide(deleted_world({worker("w-0"), worker("w-1")}), kPlanTime);
  EXPECT_EQ(plan.finalizer, FinalizerChange::kRemove);
  EXPECT_THAT(plan.deletion.debts, IsEmpty());
}

TEST(PlanModel, ADeletedModelWithoutWorkersGoesAtOnce) {
  EXPECT_EQ(decide(deleted_world({}), kPlanTime).finalizer, FinalizerChange::kRemove);
}

TEST(PlanModel, AnAbsentAdapterIsNotGoneWhileALoadMayStillRun) {
  const auto plan = decide(deleted_world({worker("w-0").with([](auto& w) {
                             w.adapters["x"].load = PendingLoad::unanswered(kNow + 1h);
                           })}),
                           kPlanTime);
  EXPECT_EQ(plan.finalizer, FinalizerChange::kKeep);
  EXPECT_EQ(plan.shown[0].reason, EndpointReason::kLoading);
}

TEST(PlanModel, AWorkerWithoutLoraHoldsNothingBack) {
  const auto disabled = worker("w-0").with(
      [](auto& w) { w.contact = Failure{EndpointReason::kLoraDisabled, "no routes"}; });
  EXPECT_EQ(decide(deleted_world({disabled}), kPlanTime).finalizer, FinalizerChange::kRemove);
}

TEST(PlanModel, AnUnloadFollowsALoadThatIsInFlight) {
  const auto plan = decide(
      deleted_world({worker("w-0").runs(Operation::Kind::kLoad, "x", "s3://b/x")}), kPlanTime);
  EXPECT_THAT(plan.actions, ElementsAre(unload("w-0", "x")));
}

TEST(PlanModel, APodThatEndsNeedsNoUnload) {
  const auto gone = worker("w-0").lists("x").with([](auto& w) {
    w.terminating = true;
    w.callable = false;
  });
  EXPECT_EQ(decide(deleted_world({gone}), kPlanTime).finalizer, FinalizerChange::kRemove);
}

// It waits for a node, perhaps for ever.
TEST(PlanModel, APodThatNeverStartedNeedsNoUnload) {
  const auto pending = worker("w-0").with([](auto& w) {
    w.container_id = {};
    w.callable = false;
  });
  EXPECT_EQ(decide(deleted_world({pending}), kPlanTime).finalizer, FinalizerChange::kRemove);
}

TEST(PlanModel, AnEngineKeepsItsCopyWhileItsAgentRestarts) {
  const auto restarting = worker("w-0").lists("x").with([](auto& w) {
    w.container_id = {};
    w.callable = false;
    w.has_started_agent = true;
  });
  EXPECT_EQ(decide(deleted_world({restarting}), kPlanTime).finalizer, FinalizerChange::kKeep);
  EXPECT_EQ(decide(deleted_world({restarting}), {kNow + 5min, kWall + 5min}).deletion.debts.size(),
            1U);
}

TEST(PlanModel, GivesUpAfterFiveMinutesAndLeavesADebt) {
  const auto hung = worker("w-0").lists("x").with(
      [](auto& w) { w.contact = Failure{EndpointReason::kTimeout, "t"}; });
  auto plan = decide(deleted_world({hung}), kPlanTime);
  EXPECT_EQ(plan.finalizer, FinalizerChange::kKeep);
  EXPECT_EQ(plan.agenda.recheck_at, kNow + 5min);

  plan = decide(deleted_world({hung}), {kNow + 5min, kWall + 5min});
  EXPECT_EQ(plan.finalizer, FinalizerChange::kRemove);
  EXPECT_TRUE(plan.deletion.gave_up);
  EXPECT_THAT(plan.deletion.debts, ElementsAre(Debt{"w-0", "w-0-uid", {"x"}}));
}

TEST(PlanModel, DeletingTheLoserOfAConflictTouchesNothing) {
  auto world = deleted_world({worker("w-0").lists("x")});
  world.owned_names.clear();
  const auto plan = decide(world, kPlanTime);
  EXPECT_THAT(plan.actions, IsEmpty());
  EXPECT_EQ(plan.finalizer, FinalizerChange::kRemove);
}

TEST(PlanModel, NothingIsUnloadedOnStaleData) {
  auto world = deleted_world({worker("w-0").lists("x")});
  world.discovery_failure = DiscoveryFailure{"cannot watch pods"};
  const auto plan = decide(world, kPlanTime);
  EXPECT_THAT(plan.actions, IsEmpty());
  EXPECT_EQ(plan.finalizer, FinalizerChange::kKeep);
}

// The debts are those of the last look, and none of them may hold the object.
TEST(PlanModel, ADeletionIsGivenUpOnStaleDataToo) {
  for (const bool is_listed : {true, false}) {
    auto world = deleted_world({is_listed ? worker("w-0").lists("x") : worker("w-0")});
    world.discovery_failure = DiscoveryFailure{"cannot watch pods"};
    auto plan = decide(world, kPlanTime);
    EXPECT_EQ(plan.finalizer, FinalizerChange::kKeep) << "what is absent may have come since";
    EXPECT_EQ(plan.agenda.recheck_at, kNow + 5min);

    plan = decide(world, {kNow + 5min, kWall + 5min});
    EXPECT_THAT(plan.actions, IsEmpty());
    EXPECT_EQ(plan.finalizer, FinalizerChange::kRemove);
    EXPECT_TRUE(plan.deletion.gave_up);
    EXPECT_EQ(plan.deletion.debts.size(), is_listed ? 1 : 0);
  }
}

TEST(PlanModel, LeavesOtherFinalizersAlone) {
  const auto model = lora("x").deleted_at(kWall).without_finalizer();
  EXPECT_EQ(decide(world_of(model, std::nullopt, {}), kPlanTime).finalizer, FinalizerChange::kKeep);
}

}  // namespace
}  // namespace dynamod::controllers::model
