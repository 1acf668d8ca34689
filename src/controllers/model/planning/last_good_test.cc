// Which version is the last good one, who gets it, and when the new one is tried again.
#include <gtest/gtest.h>

#include "controllers/model/planning/test_world.h"
#include "controllers/model/planning/tracking.h"
#include "controllers/model/status/report.h"
#include "kinds/model/assessment.h"
#include "kube/condition.h"

namespace dynamod::controllers::model {
namespace {

constexpr const char* kGoodUri = "s3://b/good";
constexpr const char* kBadUri = "s3://b/x";

ModelWorld failed_update(std::vector<EndpointBuilder> workers,
                         const ModelBuilder& model = lora("x")) {
  ModelWorld world = world_of(model, applied_for(model, kGoodUri), std::move(workers));
  world.history.last_good = ModelVersion{.source = source_hash(kGoodUri), .uri = kGoodUri};
  return world;
}

EndpointBuilder refusing(const std::string& pod) {
  return worker(pod).failed(Operation::Kind::kReload, "x", kBadUri,
                            lora::EndpointReason::kSourceNotFound);
}

// It failed `attempts` times, last `ago`, and has the last good version back.
EndpointBuilder restored(const std::string& pod, Duration ago, unsigned attempts = 1) {
  return refusing(pod).lists("x", kGoodUri).with([&](TestEndpoint& view) {
    FailedOperation& failed = *view.adapters["x"].failed;
    failed.at = kNow - ago;
    failed.retry_at = failed.at + std::chrono::seconds(30);
    failed.attempts = attempts;
    failed.is_restored = true;
  });
}

// "w-0 good, w-1 x"
std::string loads_text(const ModelWorld& world) {
  std::string text;
  for (const Operation& action : decide(world, kPlanTime).actions) {
    EXPECT_EQ(action.falls_back, action.uri == kGoodUri);
    text += (text.empty() ? "" : ", ") + action.pod_uid.str().substr(0, 3) + " " +
            action.uri.str().substr(7);
  }
  return text;
}

TEST(LastGoodVersion, PassesValidationAndThePolicyLikeASpec) {
  const std::string pin = "sha256:" + std::string(64, '1');
  const kinds::SourcePolicy policy{.cluster = {.allow = std::vector<std::string>{"s3://b/"}}};
  const std::pair<kinds::ModelSource, bool> cases[] = {
      {{.uri = kGoodUri}, true},
      {{.uri = "file:///etc"}, false},
      {{.uri = "s3://b/../other"}, false},
      {{.uri = kGoodUri, .digest = "nonsense"}, false},
      {{.uri = kBadUri}, false},  // it would load unchecked what has just failed its check
      {{.uri = kBadUri, .digest = pin}, true}};
  for (const auto& [source, is_used] : cases) {
    const auto version = last_good_version(failed_update({}), {.last_good = source}, policy);
    ASSERT_EQ(version.has_value(), is_used) << source.uri << " " << source.digest;
    if (!version) continue;
    EXPECT_EQ(version->terms->allowed, *policy.cluster.allow);
    EXPECT_EQ(version->terms->digest, source.digest);
  }
}

TEST(PlanLastGood, ChoosesWhatEachWorkerLoads) {
  using std::chrono::minutes;
  const auto updated = [](const char* pod) { return worker(pod).lists("x", kBadUri); };
  const EndpointBuilder fails_both = refusing("w-0").with([](TestEndpoint& view) {
    view.adapters["x"].failed_fallback =
        FailedOperation{{.source = source_hash(kGoodUri)}, {}, kNow + minutes(1)};
  });
  const std::pair<std::vector<EndpointBuilder>, std::string> cases[] = {
      {{worker("w-0")}, "w-0 x"},
      {{refusing("w-0"), worker("w-1"), worker("w-2").lists("x", kGoodUri)}, "w-0 good, w-1 good"},
      {{refusing("w-0"), worker("w-1"), updated("w-2")}, "w-0 good, w-1 x"},
      {{fails_both}, ""},
      {{restored("w-0", minutes(4))}, ""},
      {{restored("w-0", minutes(5))}, "w-0 x"},
      {{restored("w-0", minutes(9), 2)}, ""},
      {{restored("w-0", minutes(30), 50)}, "w-0 x"},
      {{restored("w-0", minutes(5)), restored("w-1", minutes(5))}, "w-0 x"},
      {{restored("w-0", minutes(5)), refusing("w-1")}, "w-1 good"},
      {{restored("w-0", minutes(1)), updated("w-1")}, "w-0 x"},
  };
  for (const auto& one : cases)
    EXPECT_EQ(loads_text(failed_update(one.first)), one.second) << "case " << &one - cases;
}

TEST(PlanLastGood, ASpareIsLeftToTheNewSource) {
  ModelWorld world = failed_update({refusing("w-0"), refusing("w-1")});
  world.placement = PlacementView{.copies = 1, .groups = {0}};
  EXPECT_EQ(loads_text(world), "w-0 good");
}

TEST(PlanLastGood, ReturnsToAWorkerThatNeedsEveryCopy) {
  const auto needs_all = [](TestEndpoint& one) { one.needs_every_copy = true; };
  ModelWorld world = failed_update({refusing("w-0"), refusing("w-1").with(needs_all)});
  world.placement = PlacementView{.copies = 1, .groups = {0}};
  EXPECT_THAT(loads_text(world), ::testing::HasSubstr("w-1 good"));
}

TEST(PlanLastGood, LeavesNothingThatTheNextProcessWouldTakeForTheWantedSource) {
  ModelWorld settled = failed_update({refusing("w-0")});
  settled.applied->from.reset();
  EXPECT_EQ(decide(settled, kPlanTime).write_applied.value().from, source_hash(kGoodUri));

  const ModelWorld claimed =
      failed_update({refusing("w-0")}, lora("x").seen("w-0", "Loaded", kBadUri));
  EXPECT_EQ(loads_text(claimed), "");
  EXPECT_TRUE(decide(claimed, kPlanTime).awaits_witness);
}

TEST(PlanLastGood, TheStatusSaysLoadingAsSoonAsTheLoadIsPlanned) {
  const ModelWorld world = failed_update({refusing("w-0")});
  ASSERT_EQ(loads_text(world), "w-0 good");
  const auto status = report_model(world, decide(world, kPlanTime), kPlanTime, {}).status;
  EXPECT_EQ(status.endpoints.at(0).reason, "Loading");
}

TEST(PlanLastGood, TheStatusCallsTheCopyOutdatedAndNamesItsSource) {
  const ModelWorld world = failed_update({restored("w-0", Duration::zero())});
  const auto status = report_model(world, decide(world, kPlanTime), kPlanTime, {}).status;
  EXPECT_EQ(status.ready_endpoints, 0);
  EXPECT_EQ(status.outdated_endpoints, 1);
  EXPECT_EQ(status.endpoints.at(0).source, kGoodUri);
  EXPECT_EQ(status.endpoints.at(0).reason, "SourceNotFound");
  EXPECT_EQ(status.endpoints.at(0).message, "it said no; the last good version is served");
}

TEST(PlanLastGood, BehindAGatewayOnlyACopyOfTheAcceptedVersionServes) {
  struct Case {
    const char* held_uri;
    bool has_gateway;
    bool is_suspended;
    std::string degraded;
  };

  const Case cases[] = {{kGoodUri, true, false, "UpdateFailed"},
                        {kGoodUri, true, true, ""},
                        {"s3://b/older", false, false, "UpdateFailed"},
                        {"s3://b/older", true, false, "LoadsFailing"},
                        {"s3://b/older", true, true, "LoadsFailing"}};
  for (const Case& one : cases) {
    kinds::DynamoModel model = lora("x").get();
    model.spec.suspend = one.is_suspended;
    model.status.accepted = {.model_name = "x", .source_hash = source_hash(kGoodUri)};
    const EndpointBuilder holder =
        refusing("w-0").lists("x", one.held_uri).with([&](TestEndpoint& view) {
          view.traits.has_gateway = one.has_gateway;
        });
    ModelWorld world = failed_update({holder}, ModelBuilder(model));
    world.history.record = HistoryRecord{.last_good = kinds::ModelSource{.uri = kGoodUri}};
    const auto status = report_model(world, decide(world, kPlanTime), kPlanTime, {}).status;
    const auto* degraded = kube::find_condition(status.conditions, kinds::kDegradedCondition);
    EXPECT_EQ(degraded == nullptr ? "" : degraded->reason, one.degraded) << &one - cases;
    EXPECT_EQ(kinds::assess(model, status).serves, one.degraded != "LoadsFailing") << &one - cases;
  }
}

EndpointBuilder in_role(EndpointBuilder endpoint, std::uint64_t group) {
  return endpoint.with([group](TestEndpoint& view) {
    view.group = group;
    view.traits.holds_versions = view.traits.has_gateway = true;
  });
}

ModelBuilder accepting_good() {
  kinds::DynamoModel model = lora("x").get();
  model.status.accepted = {.model_name = "x", .source_hash = source_hash(kGoodUri)};
  return ModelBuilder(model);
}

TEST(PlanLastGood, EachRoleKeepsTheAcceptedVersionWhileAnotherLacksTheNewOne) {
  const EndpointBuilder updated = worker("w-1").lists("x", kBadUri);
  const EndpointBuilder failing = refusing("w-1").lists("x", kGoodUri);
  const EndpointBuilder waiting = worker("w-1").lists("x", kGoodUri);
  const EndpointBuilder loading =
      worker("w-1").lists("x", kGoodUri).runs(Operation::Kind::kReload, "x", kBadUri);
  const auto spare = [](const std::string& source) {
    return std::vector{DemandReport{.pod_uid = "w-0-uid", .source = source}};
  };

  const struct {
    EndpointBuilder other_role;
    std::vector<DemandReport> spares;
    bool returns;
  } cases[] = {{failing, {}, true},
               {loading, {}, true},
               {failing, spare(source_hash("s3://b/older")), true},
               {failing, spare(source_hash(kGoodUri)), false},
               {waiting, {}, false},
               {updated, {}, false}};

  for (const auto& one : cases) {
    ModelWorld world =
        failed_update({in_role(worker("w-0").lists("x", kBadUri), 1), in_role(one.other_role, 2)},
                      accepting_good());
    world.demand = one.spares;
    EXPECT_EQ(loads_text(world).contains("w-0 good"), one.returns) << &one - cases;
  }
}

TEST(PlanLastGood, APublishedModelWithKeptCopiesPausesWhenOneRoleFails) {
  const ModelBuilder model = accepting_good()
                                 .annotated(std::string(kinds::kPublisherAnnotation), "trainer")
                                 .seen("w-0", "Loaded");
  const EndpointBuilder first = in_role(worker("w-0").lists("x", kGoodUri), 1);
  for (const std::uint64_t group : {1U, 2U}) {
    ModelWorld world =
        failed_update({first, in_role(refusing("w-1").lists("x", kGoodUri), group)}, model);
    world.placement = PlacementView{.copies = 1, .groups = {1}, .replaces_in_place = true};
    if (group == 2) world.placement->groups.push_back(group);
    EXPECT_EQ(loads_text(world).contains("w-0 x"), group == 1);
  }
}

TEST(PlanLastGood, AnUpdateThatIsTakenBackReportsAFailedLookup) {
  const EndpointBuilder downloading =
      worker("w-0")
          .lists("x", kBadUri)
          .runs(Operation::Kind::kReload, "x", kGoodUri)
          .with([](TestEndpoint& view) { view.traits.has_agent = true; });
  ModelWorld world = world_of(lora("x"), applied_for(lora("x"), kGoodUri), {downloading});
  world.applied->digest = world.source.lookup.asked_request = "sha256:1";
  world.source.lookup.failure = {lora::EndpointReason::kSourceUnavailable, "no answer"};
  const Decided plan = decide(world, kPlanTime);
  EXPECT_EQ(plan.endpoints.at(0).blocker, Blocker::kUnresolved);
  EXPECT_EQ(plan.shown.at(0).reason, lora::EndpointReason::kSourceUnavailable);
}

}  // namespace
}  // namespace dynamod::controllers::model
