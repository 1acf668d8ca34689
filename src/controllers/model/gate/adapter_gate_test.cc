// When the readiness gate of a worker opens.
#include "controllers/model/gate/adapter_gate.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controllers/model/planning/test_world.h"

namespace dynamod::controllers::model {
namespace {

using ::testing::HasSubstr;
using namespace std::chrono_literals;

GateView waiting(std::vector<std::string> missing) {
  return {.is_open = false,
          .told = "",
          .containers_ready_since = kWall,
          .is_asked = true,
          .no_answer = std::nullopt,
          .missing = std::move(missing)};
}

TEST(PlanGate, OpensWhenNothingThatOthersHoldIsMissing) {
  EXPECT_EQ(plan_gate(waiting({}), kWall).step, GateStep::kOpen);
  GateView unasked = waiting({});
  unasked.is_asked = false;
  EXPECT_EQ(plan_gate(unasked, kWall).step, GateStep::kNone);
  EXPECT_EQ(plan_gate(unasked, kWall + kGateLimit).step, GateStep::kOpenLate);
}

TEST(PlanGate, TellsWhatItWaitsFor) {
  GateView view = waiting({"a", "b"});
  const GatePlan plan = plan_gate(view, kWall + 1min);
  EXPECT_EQ(plan.step, GateStep::kWait);
  EXPECT_THAT(plan.message, HasSubstr("2 adapter(s) that other workers hold are missing: a, b"));
  EXPECT_EQ(plan.recheck_after, 4min);
  view.told = plan.message;
  EXPECT_EQ(plan_gate(view, kWall + 1min).step, GateStep::kNone);
  view.missing = {"b"};
  EXPECT_EQ(plan_gate(view, kWall + 1min).step, GateStep::kWait);
}

TEST(PlanGate, TellsOfManyOnlyTheLastFewAgain) {
  GateView view = waiting({"a", "b", "c", "d", "e", "f", "g"});
  view.told = plan_gate(view, kWall).message;
  view.missing.pop_back();
  EXPECT_EQ(plan_gate(view, kWall).step, GateStep::kNone);
  view.missing.pop_back();
  EXPECT_EQ(plan_gate(view, kWall).step, GateStep::kWait);
  view.told = "the worker does not list its adapters: connection refused";
  view.missing.resize(7, "x");
  EXPECT_EQ(plan_gate(view, kWall).step, GateStep::kWait);
}

TEST(PlanGate, OpensAfterItsLimitAndSaysWhatIsMissing) {
  const GatePlan plan = plan_gate(waiting({"a"}), kWall + kGateLimit);
  EXPECT_EQ(plan.step, GateStep::kOpenLate);
  EXPECT_THAT(plan.message, HasSubstr("after 5 minutes although 1 adapter(s)"));
}

TEST(PlanGate, ClosesWithTheContainersAndNotForAnAdapterThatGoesLater) {
  GateView view = waiting({"a"});
  view.is_open = true;
  EXPECT_EQ(plan_gate(view, kWall).step, GateStep::kNone);
  view.containers_ready_since.reset();
  EXPECT_EQ(plan_gate(view, kWall).step, GateStep::kClose);
  view.is_open = false;
  EXPECT_EQ(plan_gate(view, kWall).step, GateStep::kNone);
}

}  // namespace
}  // namespace dynamod::controllers::model
