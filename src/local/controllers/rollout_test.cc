// Sizes, revisions and conditions of a roll, as tables.
#include "local/controllers/rollout.h"

#include "kube/decode.h"

namespace dynamod::controllers::builtin {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

const WallTime kNow = WallTime(std::chrono::hours(500'000));

json::value pod_template(const std::string& image) {
  return {{"metadata", {{"labels", {{"app", "web"}}}}},
          {"spec", {{"containers", json::array{json::object{{"image", image}}}}}}};
}

struct Sized {
  std::string image;
  int replicas;
  int available;
  int desired = 0;  // its annotation; 0: as the Deployment wants now
};

// A Deployment of image "new" with these sets, in the order of their age.
struct Given {
  int replicas = 10;
  json::value surge = "25%";
  json::value unavailable = "25%";
  std::vector<Sized> sets = {};
  std::string strategy = "RollingUpdate";
};

RolloutWorld world(const Given& given) {
  const auto deployment = std::make_shared<Deployment>();
  deployment->metadata = {.name = "web", .ns = "default", .uid = "d", .generation = 2};
  deployment->spec.replicas = given.replicas;
  deployment->spec.strategy = {given.strategy, {given.unavailable, given.surge}};
  deployment->spec.pod_template = pod_template("new");
  deployment->spec.selector = {{"matchLabels", {{"app", "web"}}}};
  RolloutWorld world{.deployment = deployment};
  for (const Sized& sized : given.sets) {
    auto set = std::make_shared<ReplicaSet>();
    const std::string number = std::to_string(world.sets.size() + 1);
    set->metadata = {.name = "web-" + number, .ns = "default", .uid = number};
    set->metadata.creation_timestamp = kNow - std::chrono::hours(100 - world.sets.size());
    const int desired = sized.desired == 0 ? given.replicas : sized.desired;
    set->metadata.annotations = {
        {kRevision, number},
        {"deployment.kubernetes.io/desired-replicas", std::to_string(desired)},
        {"deployment.kubernetes.io/max-replicas", std::to_string(desired + (desired + 3) / 4)}};
    set->spec.replicas = sized.replicas;
    set->spec.pod_template = pod_template(sized.image);
    set->status.replicas = sized.replicas;
    set->status.available_replicas = sized.available;
    world.sets.push_back(std::move(set));
  }
  return world;
}

std::vector<std::string> events(const Given& given) {
  const RolloutWorld given_world = world(given);
  return plan_rollout(given_world, kNow).events;
}

TEST(PlanRollout, MovesOnlyAsFarAsItsBoundsAllow) {
  struct Row {
    std::string what;
    Given given;
    std::vector<std::string> events;
  };

  const Row rows[] = {
      {"the new set begins with the surge",
       {.sets = {{"old", 10, 10}, {"new", 0, 0}}},
       {"Scaled up replica set web-2 from 0 to 3"}},
      {"old pods go when new ones serve",
       {.sets = {{"old", 10, 10}, {"new", 3, 3}}},
       {"Scaled down replica set web-1 from 10 to 5"}},
      {"new pods that do not serve hold the old ones",
       {.sets = {{"old", 8, 8}, {"new", 5, 0}}},
       {}},
      {"old pods that do not serve go first",
       {.sets = {{"old", 8, 4}, {"new", 5, 5}}},
       {"Scaled down replica set web-1 from 8 to 4", "Scaled down replica set web-1 from 4 to 3"}},
      {"a roll without surge first makes room",
       {.replicas = 2, .surge = 0, .unavailable = 1, .sets = {{"old", 2, 2}, {"new", 0, 0}}},
       {"Scaled down replica set web-1 from 2 to 1"}},
      {"scaling in the middle keeps the proportions",
       {.replicas = 20, .sets = {{"old", 8, 8, 10}, {"new", 4, 4, 10}}},
       {"Scaled up replica set web-1 from 8 to 17", "Scaled up replica set web-2 from 4 to 8"}},
      {"a recreation ends everything first",
       {.sets = {{"old", 10, 10}, {"new", 0, 0}}, .strategy = "Recreate"},
       {"Scaled down replica set web-1 from 10 to 0"}},
      {"and then begins",
       {.sets = {{"old", 0, 0}, {"new", 0, 0}}, .strategy = "Recreate"},
       {"Scaled up replica set web-2 from 0 to 10"}},
  };
  for (const Row& row : rows) EXPECT_EQ(events(row.given), row.events) << row.what;
}

TEST(PlanRollout, MakesANewSetForANewTemplate) {
  const RolloutWorld given = world({.replicas = 3, .sets = {{"old", 3, 3}}});
  const RolloutPlan plan = plan_rollout(given, kNow);
  ASSERT_TRUE(plan.create);
  const std::string hash = template_hash(pod_template("new"), 0);
  EXPECT_EQ(string_at(*plan.create, "metadata.name"), "web-" + hash);
  EXPECT_EQ(plan.create->at("spec").at("replicas"), 1);
  EXPECT_EQ(string_at(*plan.create, "spec.selector.matchLabels.pod-template-hash"), hash);
  EXPECT_EQ(plan.revision, "2");
}

TEST(PlanRollout, KeepsTheRevisionsOfASetThatServesAgain) {
  const RolloutWorld given =
      world({.replicas = 1, .sets = {{"new", 0, 0}, {"other", 0, 0}, {"old", 1, 1}}});
  const RolloutPlan plan = plan_rollout(given, kNow);
  EXPECT_EQ(plan.revision, "4");
  ASSERT_EQ(plan.changes.size(), 1u);
  const json::value& annotations = plan.changes[0].patch.at("metadata").at("annotations");
  EXPECT_EQ(annotations.at("deployment.kubernetes.io/revision-history"), "1");
}

TEST(PlanRollout, ForgetsRevisionsBeyondItsLimit) {
  RolloutWorld given =
      world({.replicas = 1, .sets = {{"a", 0, 0}, {"b", 0, 0}, {"c", 0, 0}, {"new", 1, 1}}});
  const auto deployment = std::make_shared<Deployment>(*given.deployment);
  deployment->spec.revision_history_limit = 1;
  deployment->status = {
      .observed_generation = 2, .replicas = 1, .updated_replicas = 1, .available_replicas = 1};
  given.deployment = deployment;
  std::vector<std::string> removed;
  for (const auto& set : plan_rollout(given, kNow).remove) removed.push_back(set->metadata.name);
  EXPECT_THAT(removed, ElementsAre("web-1", "web-2"));
}

TEST(RolloutBounds, AreAsKubernetesRoundsThem) {
  struct Row {
    int replicas;
    json::value surge;
    json::value unavailable;
    RolloutBounds bounds;
  };

  const Row rows[] = {{10, "25%", "25%", {3, 2}}, {1, "25%", "25%", {1, 0}}, {2, 0, "1%", {0, 1}},
                      {4, 2, 0, {2, 0}},          {0, 0, 0, {0, 0}},         {3, 0, 5, {0, 3}}};
  for (const Row& row : rows) {
    DeploymentSpec spec;
    spec.replicas = row.replicas;
    spec.strategy = {"RollingUpdate", {row.unavailable, row.surge}};
    EXPECT_EQ(rollout_bounds(spec), row.bounds) << row.replicas << " " << row.surge;
  }
}

TEST(SameTemplate, IgnoresTheHashAlone) {
  json::value hashed = pod_template("new");
  hashed.at("metadata").at("labels").as_object()[kTemplateHashLabel] = "x";
  EXPECT_TRUE(same_template(hashed, pod_template("new")));
  EXPECT_FALSE(same_template(pod_template("old"), pod_template("new")));
  EXPECT_NE(template_hash(pod_template("new"), 0), template_hash(pod_template("new"), 1));
}

}  // namespace
}  // namespace dynamod::controllers::builtin
