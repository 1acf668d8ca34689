// Tables for the pure parts of idling. tests/sim/idle_models_test.cc follows whole cycles.
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "controllers/model/idle/idle_bases.h"
#include "controllers/model/idle/model_needs.h"
#include "controllers/model/planning/test_scene.h"
#include "controllers/model/planning/test_world.h"
#include "controllers/model/state/world.h"
#include "controllers/model/status/report.h"
#include "controllers/model/watch/caches.h"
#include "controllers/model/workers/members.h"
#include "kinds/model/assessment.h"
#include "kinds/model/dynamo_model.h"
#include "kinds/model/placement.h"
#include "kinds/model/proposal.h"
#include "kinds/names.h"
#include "kinds/worker/idle_state.h"
#include "kinds/worker/serving_facts.h"
#include "kube/condition.h"
#include "kube/pod.h"

namespace dynamod::controllers::model {
namespace {

using kinds::IdleState;

TEST(CombinedIdleState, FollowsTheGraphThatAnswersSoonest) {
  const struct {
    std::vector<std::pair<const char*, const char*>> components;  // Each has a graph and a state.
    std::vector<const char*> pod_graphs;
    IdleState expected;
  } rows[] = {
      {{}, {}, IdleState::kAwake},
      {{{"a", ""}}, {}, IdleState::kAwake},
      {{{"a", "Idle"}, {"a", ""}}, {"a"}, IdleState::kIdle},
      {{{"a", "Idle"}, {"a", "Starting"}}, {}, IdleState::kWaking},
      {{{"a", "WakeFailed"}, {"a", "Waking"}}, {}, IdleState::kWakeFailed},
      {{{"a", "WakeFailed"}, {"b", "Idle"}}, {"a"}, IdleState::kIdle},
      {{{"a", "Idle"}, {"b", "Waking"}}, {"b"}, IdleState::kWaking},
      {{{"a", "Idle"}, {"b", ""}}, {}, IdleState::kIdle},
      {{{"a", "Idle"}, {"b", ""}}, {"b"}, IdleState::kAwake},
      {{{"a", "Idle"}}, {""}, IdleState::kAwake},
  };

  for (const auto& row : rows) {
    std::vector<ModelUserPtr> components;
    for (const auto& [graph, state] : row.components) {
      ModelUser user;
      user.metadata.labels.emplace(kinds::kGraphDeploymentLabel, graph);
      user.metadata.annotations.emplace(kinds::kIdleStateAnnotation, state);
      components.push_back(std::make_shared<ModelUser>(user));
    }
    std::vector<PodPtr> pods;
    for (const char* graph : row.pod_graphs) {
      kube::Pod pod;
      pod.metadata.labels.emplace(kinds::kGraphDeploymentLabel, graph);
      pods.push_back(std::make_shared<kube::Pod>(pod));
    }
    EXPECT_EQ(combined_idle_state(components, pods), row.expected) << "row " << &row - rows;
  }
}

using IdleEdit = std::function<void(kinds::DynamoModel&)>;

IdleEdit with_condition(const char* type, bool holds, const char* reason) {
  return [=](kinds::DynamoModel& model) {
    const auto status = holds ? kube::ConditionStatus::kTrue : kube::ConditionStatus::kFalse;
    kube::set_condition(model.status.conditions,
                        {type, status, model.metadata.generation, kWall, reason, ""}, kWall);
  };
}

void make_cold(kinds::DynamoModel& model) {
  model.spec.placement = kinds::Placement{.policy = kinds::PlacementPolicy::kOnDemand};
  model.status.accepted->revision = "r1";
}

void suspend_it(kinds::DynamoModel& model) {
  model.spec.suspend = true;
}

void add_canary(kinds::DynamoModel& model) {
  model.spec.canary.emplace().source.uri = "s3://b/y";
}

// The model is ready before the edits.
ModelPtr edited_model(const std::vector<IdleEdit>& edits) {
  kinds::DynamoModel model = Scene().model;
  with_condition("Ready", true, "EndpointsDiscovered")(model);
  for (const IdleEdit& edit : edits) edit(model);
  return std::make_shared<kinds::DynamoModel>(model);
}

std::string needs_text(const kinds::ModelNeeds& needs) {
  constexpr const char* kKept[] = {"published ", "suspended ", "last-good "};
  return fmt::format("{}{}{}{}", needs.edited.empty() ? "" : "edited ",
                     needs.loading.empty() ? "" : "loading ",
                     needs.only_in_cache.empty() ? "" : kKept[std::to_underlying(needs.kept)],
                     needs.is_never_reloaded ? "never-reloaded " : "");
}

TEST(NeedsTracker, ReadsTheStoredStatus) {
  const IdleEdit waking = with_condition("Ready", true, "Waking");
  const auto copies = [](int ready, int total) {
    return [=](kinds::DynamoModel& model) {
      model.status.ready_endpoints = ready;
      model.status.total_endpoints = total;
    };
  };
  const auto annotated = [](std::string_view key) {
    return [=](kinds::DynamoModel& model) { model.metadata.annotations.emplace(key, "x"); };
  };
  // The model has accepted content 1, and its source had this content last.
  const auto source_had = [](const char* uri, char content) {
    return [=](kinds::DynamoModel& model) {
      const auto digest = [](char digit) { return "sha256:" + std::string(64, digit); };
      model.spec.source->uri = uri;
      model.status.accepted->source_hash = source_hash(uri);
      model.status.accepted->digest = digest('1');
      model.metadata.annotations.emplace(
          kinds::kSeenAnnotation, kinds::encode_seen({{source_hash(uri), "r2", digest(content)}}));
    };
  };

  const struct {
    std::vector<IdleEdit> edits;
    const char* expected;
    NeedsScene scene = {};
  } rows[] = {
      {{}, ""},
      {{[](auto& model) { ++model.metadata.generation; }}, "loading "},
      {{with_condition("Ready", false, "Loading")}, "loading "},
      {{with_condition("Ready", false, "SourceNotFound")}, ""},
      {{with_condition("Ready", false, "Waking")}, "edited loading "},
      {{annotated(kinds::kReconcileAnnotation)}, "edited loading "},
      {{with_condition("Ready", true, "Idle")}, "", {.state = IdleState::kIdle}},
      {{with_condition("Ready", true, "Idle")}, "loading ", {.state = IdleState::kWaking}},
      {{waking, copies(1, 2)}, "", {.state = IdleState::kWaking, .ready_workers = 1}},
      {{waking, copies(1, 2)}, "loading ", {.state = IdleState::kWaking, .ready_workers = 2}},
      {{waking, make_cold}, "loading ", {.state = IdleState::kWaking}},
      {{waking, make_cold}, "", {.state = IdleState::kWaking, .loads_on_demand = true}},
      {{annotated(kinds::kPublisherAnnotation)}, "published "},
      {{annotated(kinds::kUsedAtAnnotation), make_cold}, ""},
      {{suspend_it}, "suspended never-reloaded "},
      {{suspend_it, make_cold, annotated(kinds::kReconcileAnnotation)}, "suspended "},
      {{suspend_it, with_condition("Ready", false, "NoEndpoints")}, ""},
      {{make_cold, with_condition("Degraded", true, "UpdateFailed")}, "last-good "},
      {{make_cold, with_condition("FetchFailed", true, "InvalidAdapter")}, "last-good "},
      {{source_had("s3://b/x", '2')}, "last-good "},
      {{source_had("s3://b/x", '1')}, ""},
      {{source_had("hf://b/x", '2')}, ""},
  };

  for (const auto& row : rows) {
    const std::vector models{edited_model(row.edits)};
    NeedsScene scene = row.scene;
    scene.models = models;
    EXPECT_EQ(needs_text(NeedsTracker().update(scene, kNow)), row.expected) << &row - rows;
  }
}

TEST(NeedsTracker, GivesUpOnAModelThatRunningWorkersNeverLoad) {
  std::vector models{edited_model({with_condition("Ready", false, "Waking")})};
  NeedsTracker tracker;
  const auto needs = [&](int limits, std::size_t workers) {
    return needs_text(
        tracker.update({.models = models, .ready_workers = workers}, kNow + (limits * kNeedLimit)));
  };
  EXPECT_EQ(needs(0, 1), "edited loading ");
  EXPECT_EQ(needs(1, 1), "");
  EXPECT_EQ(needs(2, 0), "");
  models = {edited_model({with_condition("Ready", false, "Waking"), [](auto& model) {
                            model.status.observed_generation = ++model.metadata.generation;
                          }})};
  EXPECT_EQ(needs(3, 0), "edited loading ");
  // The wait for a worker does not count.
  EXPECT_EQ(needs(9, 0), "edited loading ");
}

TEST(IdleStatus, CarriesTheStoredStateWithoutWorkers) {
  const IdleEdit edit = [](kinds::DynamoModel& model) { ++model.metadata.generation; };
  const IdleEdit serving_canary = [](kinds::DynamoModel& model) {
    add_canary(model);
    model.status.canary.emplace().accepted = {
        .model_name = "x", .source_hash = source_hash("s3://b/y"), .revision = "r1"};
    with_condition("CanaryReady", true, "Loaded")(model);
  };

  const struct {
    std::vector<IdleEdit> edits;
    const char* expected;  // This has the health and its reason.
  } rows[] = {
      {{}, "Idle"},
      {{edit}, "Progressing Waking"},
      {{make_cold, suspend_it}, "Suspended Suspended"},
      {{with_condition("Ready", false, "RankTooHigh")}, "Failed RankTooHigh"},
      {{with_condition("Ready", false, "RankTooHigh"), edit}, "Progressing Waking"},
      {{with_condition("Degraded", true, "SomeLoadsFailing"), make_cold},
       "Degraded SomeLoadsFailing"},
      {{with_condition("Degraded", true, "SomeLoadsFailing"), make_cold, edit},
       "Progressing Waking"},
      {{with_condition("Stalled", true, "NameConflict")}, "Progressing Waking"},
      {{serving_canary}, "Idle"},
      {{add_canary, with_condition("CanaryReady", false, "NoEffect")}, "Degraded NoEffect"},
  };

  for (const auto& row : rows) {
    for (const IdleState state : {IdleState::kIdle, IdleState::kWaking}) {
      Scene scene;
      scene.model = *edited_model(row.edits);
      scene.workers.clear();
      ModelWorld world = scene.world();
      world.idle = state;
      if (world.placement) world.placement->groups.clear();
      const ModelReport report = report_model(world, decide(world, kPlanTime), kPlanTime,
                                              Announced::from_status(scene.model, kWall));
      const kinds::Assessment found = kinds::assess(scene.model, report.status);
      std::string text(to_string(found.health));
      if (found.health != kinds::Health::kIdle) text += fmt::format(" {}", found.reason);
      EXPECT_EQ(text, row.expected) << "row " << &row - rows << " " << to_string(state);
      EXPECT_EQ(report.status.accepted->source_hash, scene.model.status.accepted->source_hash);
      for (const ModelEvent& event : report.events) EXPECT_FALSE(event.warning) << event.reason;
    }
  }
}

TEST(IdleStatus, ShowsOnlyFailuresOfTheBaseWeightsWhileWaking) {
  const std::pair<const char*, const char*> rows[] = {
      {"", "Waking"},           {"WorkerStarting", "Waking"}, {"Downloading", "Waking"},
      {"Verified", "Verified"}, {"NoSpace", "NoSpace"},       {"SourceDenied", "SourceDenied"}};
  for (const auto& [step, expected] : rows) {
    kinds::DynamoModel model = lora("qwen").tracked().told().get();
    with_condition("Ready", true, "Idle")(model);
    model.status.weights.emplace().reason = step;
    ModelWorld world = world_of(ModelBuilder(model), {}, {});
    world.idle = IdleState::kWaking;
    const ModelReport report = report_model(world, decide(world, kPlanTime), kPlanTime, {});
    EXPECT_EQ(kube::find_condition(report.status.conditions, "Ready")->reason, expected) << step;
  }
}

}  // namespace
}  // namespace dynamod::controllers::model
