// Restarts, one step after the other.
#include "controllers/graph/apply/restart.h"

#include <gmock/gmock.h>

namespace dynamod::controllers::graph {
namespace {

using ::testing::ElementsAre;
using ::testing::Pair;

kinds::DynamoGraphDeployment restarted_graph(std::string id, kinds::RestartStrategy strategy) {
  kinds::DynamoGraphDeployment result;
  result.spec.restart = kinds::Restart{.id = std::move(id), .strategy = std::move(strategy)};
  return result;
}

TEST(PlanRestart, GoesOnWhenTheOneBeforeServesAgain) {
  const auto one = restarted_graph("2", {});
  RestartPlan plan = plan_restart(one, {{"b", "1", true}, {"a", "1", true}});
  EXPECT_THAT(plan.ids, ElementsAre(Pair("a", "2"), Pair("b", "1")));
  EXPECT_EQ(plan.status->phase, "Restarting");
  plan = plan_restart(one, {{"b", "1", true}, {"a", "2", false}});
  EXPECT_THAT(plan.ids, ElementsAre(Pair("a", "2"), Pair("b", "1")));
  plan = plan_restart(one, {{"b", "1", true}, {"a", "2", true}});
  EXPECT_THAT(plan.ids, ElementsAre(Pair("a", "2"), Pair("b", "2")));
  EXPECT_THAT(plan.status->in_progress, ElementsAre("b"));
  plan = plan_restart(one, {{"b", "2", true}, {"a", "2", true}});
  EXPECT_EQ(plan.status->phase, "Completed");
}

TEST(PlanRestart, TakesTheUsersOrder) {
  const auto plan =
      plan_restart(restarted_graph("2", {.order = {"b", "a"}}), {{"a", "", true}, {"b", "", true}});
  EXPECT_THAT(plan.ids, ElementsAre(Pair("a", ""), Pair("b", "2")));
}

TEST(PlanRestart, TakesAllAtOnceInParallel) {
  const auto plan = plan_restart(restarted_graph("2", {.type = kinds::RestartType::kParallel}),
                                 {{"a", "", true}, {"b", "", true}});
  EXPECT_THAT(plan.ids, ElementsAre(Pair("a", "2"), Pair("b", "2")));
}

TEST(PlanRestart, IsDoneOnceWhateverHappensLater) {
  auto done = restarted_graph("2", {});
  done.status.restart = kinds::RestartStatus{.observed_id = "2", .phase = "Completed"};
  const auto plan = plan_restart(done, {{"a", "2", false}, {"b", "2", true}});
  EXPECT_EQ(plan.status->phase, "Completed");
  EXPECT_THAT(plan.ids, ElementsAre(Pair("a", "2"), Pair("b", "2")));
}

TEST(PlanRestart, LeavesPodsAsTheyAreWithoutOne) {
  const auto plan = plan_restart({}, {{"a", "2", true}});
  EXPECT_THAT(plan.ids, ElementsAre(Pair("a", "2")));
  EXPECT_FALSE(plan.status);
}

}  // namespace
}  // namespace dynamod::controllers::graph
