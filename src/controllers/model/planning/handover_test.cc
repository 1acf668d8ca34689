// Plans and reports of placed models: when copies go, and which version is accepted.
#include <gmock/gmock.h>

#include "controllers/model/planning/copy_rules.h"
#include "controllers/model/planning/test_world.h"
#include "controllers/model/status/report.h"

namespace dynamod::controllers::model {
namespace {

constexpr const char* kFirstUri = "s3://b/first";
constexpr const char* kSpecUri = "s3://b/x";

// One letter for each worker, in lower case if the copy is not assigned to it:
//   N  the spec's source, ready for a long time     J  the same, ready just now
//   O  the older source                             E  nothing
//   t  the spec's source, on a terminating pod
ModelWorld placed_world(std::size_t copies, std::string_view workers,
                        const std::string& accepted_uri = kSpecUri) {
  ModelBuilder model = lora("x");
  std::vector<EndpointBuilder> endpoints;
  for (const char letter : workers) {
    const std::string pod = "w-" + std::to_string(endpoints.size());
    const bool is_new = std::string_view("NnJt").contains(letter);
    EndpointBuilder& endpoint = endpoints.emplace_back(pod);
    if (letter != 'E') endpoint.lists("x", is_new ? kSpecUri : kFirstUri);
    endpoint.with([letter](TestEndpoint& view) {
      view.should_hold = letter < 'a';
      view.terminating = letter == 't';
    });
    model.seen(pod, is_new ? "Loaded" : "Loading");
  }
  kinds::DynamoModel stored = model.get();
  for (std::size_t i = 0; i < workers.size(); ++i) {
    if (workers[i] != 'J') stored.status.endpoints[i].since = kWall - kHandoverDelay;
  }
  stored.spec.placement =
      kinds::Placement{kinds::PlacementPolicy::kReplicas, static_cast<std::int32_t>(copies)};
  stored.status.accepted = kinds::AcceptedVersion{"x", source_hash(accepted_uri)};
  const bool is_updating = workers.contains('O') || workers.contains('o');
  const auto from = is_updating ? std::optional<std::string>(kFirstUri) : std::nullopt;
  ModelWorld world = world_of(ModelBuilder(stored), applied_for(model, from), endpoints);
  world.placement = PlacementView{.copies = copies, .groups = {0}, .routing = Routing::kPresent};
  return world;
}

void edit_model(ModelWorld& world, auto change) {
  auto model = std::make_shared<kinds::DynamoModel>(*world.model);
  change(*model);
  world.model = std::move(model);
}

// One letter for each worker: load, reload, unload or nothing.
std::string planned_steps(const ModelWorld& world) {
  std::string steps(world.endpoints.size(), '.');
  for (const Operation& action : decide(world, kPlanTime).actions) {
    const auto index = static_cast<std::size_t>(action.pod_uid.view()[2] - '0');
    steps.at(index) = std::string_view("LRU").at(std::to_underlying(action.kind));
  }
  return steps;
}

TEST(PlanReleases, UnloadsOnlyWhatOtherCopiesReplace) {
  const struct {
    std::size_t copies;
    std::string_view workers, steps;
  } cases[] = {
      {1, "En", "L."},   {1, "Jn", ".."},     {1, "Nn", ".U"}, {1, "Nnn", ".UU"}, {1, "Enn", "L.U"},
      {2, "NEn", ".L."}, {2, "NEnn", ".L.U"}, {1, "Et", "L."}, {1, "t", "."},     {1, "Nt", ".U"},
      {1, "Etn", "LU."}, {2, "NEtt", ".L.."}, {0, "nt", "UU"},
  };

  for (const auto& one : cases)
    EXPECT_EQ(planned_steps(placed_world(one.copies, one.workers)), one.steps) << one.workers;
}

TEST(PlanReleases, DoesNotRelyOnAWorkerThatIsNextToStop) {
  const struct {
    std::string_view workers, steps;
  } cases[] = {{"NEn", ".L."}, {"NNn", "..U"}, {"NEt", ".LU"}};

  for (const auto& one : cases) {
    ModelWorld world = placed_world(1, one.workers);
    worker_of(world, 0).is_next_to_stop = true;
    EXPECT_EQ(planned_steps(world), one.steps) << one.workers;
  }
}

TEST(PlanReleases, ComesBackWhenTheNewCopyIsEstablished) {
  EXPECT_EQ(decide(placed_world(1, "Jn"), kPlanTime).agenda.recheck_at, kNow + kHandoverDelay);
}

TEST(PlanReleases, LetsAnAgentStopIfNoReplacementIsComing) {
  const auto steps = [](std::size_t copies, std::string_view workers, Duration terminating_for) {
    ModelWorld world = placed_world(copies, workers);
    worker_of(world, 0).traits.has_agent = true;
    worker_of(world, 0).terminating_since = kNow - terminating_for;
    return planned_steps(world);
  };
  EXPECT_EQ(steps(1, "t", kReplacementWait / 2), ".");
  EXPECT_EQ(steps(1, "t", kReplacementWait), "U");
  EXPECT_EQ(steps(2, "tN", kReplacementWait), "U.");
  EXPECT_EQ(steps(2, "tNE", kReplacementWait), "..L");
}

TEST(PlanReleases, LetsAnAgentStopThatAnUpdateHasReleased) {
  ModelWorld world = placed_world(1, "tE");
  worker_of(world, 0).traits.has_agent = true;
  worker_of(world, 0).terminating_since = kNow - kReplacementWait;
  EXPECT_EQ(planned_steps(world), ".L");
  worker_of(world, 0).is_next_to_stop = true;
  EXPECT_EQ(planned_steps(world), "UL");
}

TEST(PlanReleases, LeavesTheCopyOfATerminatingWorkerThatWouldUseTheBaseModel) {
  ModelWorld world = placed_world(1, "Ntt");
  worker_of(world, 1).falls_back_to_base = true;
  EXPECT_EQ(planned_steps(world), "..U");
  worker_of(world, 1).traits.has_agent = true;
  EXPECT_EQ(planned_steps(world), "..U");
  worker_of(world, 1).traits.has_gateway = true;
  EXPECT_EQ(planned_steps(world), ".UU");
}

TEST(PlanReleases, LeavesThatCopyAlsoWhileTheModelIsSuspended) {
  ModelWorld world = placed_world(1, "Ntt");
  edit_model(world, [](kinds::DynamoModel& model) { model.spec.suspend = true; });
  worker_of(world, 1).traits.has_agent = worker_of(world, 2).traits.has_agent = true;
  worker_of(world, 1).falls_back_to_base = true;
  EXPECT_EQ(planned_steps(world), "..U");
}

TEST(PlanReleases, ASuspendedModelWaitsOnlyForCopiesThatWouldGo) {
  const auto reason = [](std::string_view workers, std::size_t prefill_workers) {
    ModelWorld world = placed_world(1, workers);
    edit_model(world, [](kinds::DynamoModel& model) { model.spec.suspend = true; });
    world.placement->groups.push_back(1);
    for (std::size_t i = 0; i < prefill_workers; ++i) {
      worker_of(world, i).group = 1;
      worker_of(world, i).needs_every_copy = true;
    }
    const auto status = report_model(world, decide(world, kPlanTime), kPlanTime, {}).status;
    return kube::find_condition(status.conditions, kinds::kEndpointsReadyCondition)->reason;
  };
  EXPECT_EQ(reason("NNN", 2), "EndpointsDiscovered");
  EXPECT_EQ(reason("NNNN", 2), "Suspended");
}

TEST(PlanReleases, CountsEachRoleByItself) {
  ModelWorld world = placed_world(1, "NnEn");
  worker_of(world, 2).group = worker_of(world, 3).group = 1;
  EXPECT_EQ(planned_steps(world), ".UL.");
}

TEST(PlanReleases, KeepsEveryCopyWhileNothingRoutesToHolders) {
  ModelWorld world = placed_world(1, "Nnt");
  world.placement->routing = Routing::kMissing;
  EXPECT_EQ(planned_steps(world), "..U");
}

TEST(PlanReleases, KeepsEveryCopyUntilGatewaysCanLoadIt) {
  ModelWorld world = placed_world(0, "nn");
  edit_model(world, [](auto& m) { m.spec.placement->policy = kinds::PlacementPolicy::kOnDemand; });
  world.source.resolution.revision = "r1";
  EXPECT_EQ(planned_steps(world), "..");
  edit_model(world, [](auto& m) { m.status.accepted->revision = "r1"; });
  EXPECT_EQ(planned_steps(world), "UU");
}

TEST(DelaysReload, UpdatesOneWorkerAtATimeAfterASpare) {
  const struct {
    std::size_t copies;
    std::string_view workers;
    const char* accepted;
    std::string_view steps;
  } cases[] = {
      {1, "OE", kFirstUri, ".L"},   {1, "OJ", kSpecUri, ".."},
      {1, "ON", kFirstUri, ".."},   {1, "ON", kSpecUri, "R."},
      {2, "OON", kFirstUri, "R.."}, {1, "O", kFirstUri, "R"},
      {2, "OO", kFirstUri, "R."},   {1, "oN", kFirstUri, ".."},
      {1, "oN", kSpecUri, "U."},    {8, "OOOOOOOON", kFirstUri, "R........"},
  };

  for (const auto& one : cases) {
    EXPECT_EQ(planned_steps(placed_world(one.copies, one.workers, one.accepted)), one.steps)
        << one.workers << " " << one.accepted;
  }
}

TEST(AcceptedVersion, ChangesWhenTheNewVersionHasAsManyCopies) {
  const struct {
    std::size_t copies;
    std::string_view workers;
    bool changes;
  } cases[] = {{1, "O", false},   {1, "OE", false},   {1, "OJ", true}, {3, "OOON", false},
               {3, "OONN", true}, {1, "ooooN", true}, {1, "E", false}, {0, "", false}};

  for (const auto& one : cases) {
    const ModelWorld world = placed_world(one.copies, one.workers, kFirstUri);
    EXPECT_EQ(decide(world, kPlanTime).accepted->source_hash,
              source_hash(one.changes ? kSpecUri : kFirstUri))
        << one.workers;
  }
}

TEST(AcceptedVersion, WithVersionedNamesWaitsForACopyInEachRole) {
  for (const auto& [workers, changes] : {std::pair("NNOO", false), std::pair("NONO", true)}) {
    ModelWorld world = placed_world(2, workers, kFirstUri);
    world.placement->groups = {0, 1};
    for (std::size_t i = 0; i < world.endpoints.size(); ++i) {
      const auto worker = std::make_shared<WorkerView>(*world.endpoints[i].worker);
      worker->group = i / 2;
      worker->traits.holds_versions = true;
      world.endpoints[i].worker = worker;
    }
    EXPECT_EQ(decide(world, kPlanTime).accepted->source_hash,
              source_hash(changes ? kSpecUri : kFirstUri))
        << workers;
  }
}

TEST(AcceptedVersion, AtZeroTakesANewNameAtOnceButNoUntestedSource) {
  ModelWorld world = placed_world(0, "", kFirstUri);
  edit_model(world, [](auto& m) { m.status.accepted->model_name = "former"; });
  const auto accepted = decide(world, kPlanTime).accepted;
  EXPECT_EQ(accepted->model_name, "x");
  EXPECT_EQ(accepted->source_hash, source_hash(kFirstUri));

  edit_model(world, [](auto& m) {
    m.status.canary = {.accepted = kinds::AcceptedVersion{"x", source_hash(kSpecUri), "tested"}};
  });
  EXPECT_EQ(decide(world, kPlanTime).accepted->source_hash, source_hash(kSpecUri));
}

TEST(AcceptedVersion, GoesBackWhenOnlyTheLastGoodVersionIsLoaded) {
  const struct {
    std::string_view workers;
    bool has_failed;
    const char* accepted;
  } cases[] = {{"O", true, kFirstUri},
               {"OE", true, kFirstUri},
               {"O", false, kSpecUri},
               {"ON", true, kSpecUri},
               {"E", true, kSpecUri}};

  for (const auto& one : cases) {
    ModelWorld world = placed_world(1, one.workers);
    world.history.last_good = ModelVersion{.source = source_hash(kFirstUri), .uri = kFirstUri};
    if (one.has_failed)
      world.endpoints[0].adapters["x"].failed =
          FailedOperation{{.source = source_hash(kSpecUri)}, {}};
    EXPECT_EQ(decide(world, kPlanTime).accepted->source_hash, source_hash(one.accepted))
        << one.workers;
  }
}

TEST(AcceptedVersion, StaysForABadSpecAndGoesWithTheName) {
  const auto accepted = [](auto change) {
    ModelWorld world = placed_world(1, "N", kFirstUri);
    change(world);
    const auto version = decide(world, kPlanTime).accepted;
    return version ? version->source_hash : "none";
  };
  const std::string old = source_hash(kFirstUri);
  EXPECT_EQ(accepted([](ModelWorld& w) { w.problems.emplace_back(); }), old);
  EXPECT_EQ(accepted([](ModelWorld& w) { w.discovery_failure.emplace(); }), old);
  EXPECT_EQ(accepted([](ModelWorld& w) { w.conflict_owner = "other"; }), "none");
  EXPECT_EQ(accepted([](ModelWorld& w) {
              edit_model(w, [](auto& m) { m.metadata.deletion_timestamp = kWall; });
            }),
            "none");
}

TEST(AcceptedVersion, OfOnDemandDoesNotWaitForCopiesThatHaveNoSlot) {
  ModelWorld world = placed_world(1, "", kFirstUri);
  edit_model(world, [](auto& m) { m.spec.placement->policy = kinds::PlacementPolicy::kOnDemand; });
  world.source.resolution.revision = "r2";
  // A Dynamo worker allows no trial.
  const auto dynamo = worker("w-0").with([](TestEndpoint& one) { one.is_dynamo = true; }).get();
  world.workers = std::make_shared<const std::vector<WorkerView>>(1, *dynamo.worker);
  EXPECT_EQ(decide(world, kPlanTime).accepted,
            (kinds::AcceptedVersion{.model_name = "x",
                                    .source_hash = source_hash(kSpecUri),
                                    .revision = "r2",
                                    .policy = kinds::PlacementPolicy::kOnDemand}));
}

TEST(AcceptedVersion, KeepsAFormerNameOnlyWhileTheModelOwnsIt) {
  ModelWorld world = placed_world(1, "E");
  edit_model(world, [](auto& m) { m.status.accepted->model_name = "former"; });
  EXPECT_EQ(decide(world, kPlanTime).accepted->model_name, "x");
  world.owned_names.emplace_back("former");
  EXPECT_EQ(decide(world, kPlanTime).accepted->model_name, "former");
}

TEST(PlanResolution, LoadsNothingBeforeTheRevisionIsKnown) {
  ModelWorld world = placed_world(1, "E");
  edit_model(world, [](auto& m) {
    m.spec.placement->policy = kinds::PlacementPolicy::kOnDemand;
    m.status.accepted.reset();
  });
  const Decided first = decide(world, kPlanTime);
  EXPECT_EQ(first.agenda.resolves.size(), 1U);
  EXPECT_THAT(first.actions, ::testing::IsEmpty());
  EXPECT_EQ(first.accepted, std::nullopt);

  world.source.resolution.revision = "r1";
  const Decided second = decide(world, kPlanTime);
  EXPECT_TRUE(second.agenda.resolves.empty());
  EXPECT_EQ(planned_steps(world), "L");
  EXPECT_EQ(copy_terms(world, second.goal.versions.wanted, *world.endpoints[0].worker),
            (CopyTerms{"model-uid", "r1", true}));
  EXPECT_EQ(second.accepted->revision, "r1");
}

TEST(PlanAmendments, RepeatsALoadOnceForOtherTerms) {
  ModelWorld world = placed_world(1, "N");
  AdapterView& adapter = world.endpoints[0].adapters["x"];
  adapter.told.emplace().state = worker::AdapterState::kLoaded;
  EXPECT_EQ(planned_steps(world), ".");  // a stock worker
  worker_of(world, 0).traits.has_agent = true;
  EXPECT_EQ(planned_steps(world), "L");
  adapter.amended = CopyTerms{"model-uid", "", true};
  EXPECT_EQ(planned_steps(world), ".");
  adapter.amended.reset();
  adapter.told->uid = "model-uid";
  adapter.told->moves = true;
  EXPECT_EQ(planned_steps(world), ".");
}

}  // namespace
}  // namespace dynamod::controllers::model
