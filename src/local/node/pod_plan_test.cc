// Order, restarts and ends, as tables of states.
#include "local/node/pod_plan.h"

namespace dynamod::node {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using Role = ContainerSpec::Role;
using Work = ContainerState::Work;

constexpr SteadyTime kNow{std::chrono::hours(1)};

class PlanPod : public ::testing::Test {
 protected:
  ContainerState& add(const std::string& name, Role role = Role::kMain) {
    ContainerSpec container{.role = role, .name = name, .restart = spec_.restart};
    if (role == Role::kInit && container.restart == RestartPolicy::kAlways)
      container.restart = RestartPolicy::kOnFailure;
    if (role == Role::kSidecar) container.restart = RestartPolicy::kAlways;
    spec_.containers.push_back(std::move(container));
    states_.reserve(8);  // so that references stay valid
    return states_.emplace_back();
  }

  static void run(ContainerState& state) {
    state.run = ContainerRun{.id = "x", .running = true};
    state.started = true;
    state.started_at = kNow - std::chrono::seconds(30);
  }

  static void end(ContainerState& state, int exit_code) {
    run(state);
    state.run->running = false;
    state.run->exit_code = exit_code;
    state.ended_at = kNow - std::chrono::seconds(1);
  }

  [[nodiscard]] PodPlan plan(PodGoal goal = PodGoal::kRun) const {
    return plan_pod(spec_, states_, goal, kNow);
  }

  PodSpec spec_;
  std::vector<ContainerState> states_;
};

TEST_F(PlanPod, StartsOneContainerAfterTheOther) {
  ContainerState& first = add("a");
  add("b");
  EXPECT_EQ(plan().start, 0u);
  first.work = Work::kStarting;
  EXPECT_EQ(plan().start, std::nullopt);
  first.work = Work::kNone;
  run(first);
  EXPECT_EQ(plan().start, 1u);
}

TEST_F(PlanPod, InitContainersGoFirstAndEndFirst) {
  ContainerState& init = add("init", Role::kInit);
  ContainerState& sidecar = add("sidecar", Role::kSidecar);
  add("main");
  EXPECT_EQ(plan().start, 0u);
  run(init);
  EXPECT_EQ(plan().start, std::nullopt);
  end(init, 0);
  EXPECT_EQ(plan().start, 1u);
  run(sidecar);
  sidecar.started = false;  // its startup probe has not answered
  EXPECT_EQ(plan().start, std::nullopt);
  sidecar.started = true;
  EXPECT_EQ(plan().start, 2u);
}

TEST_F(PlanPod, AFailedInitContainerEndsAPodThatNeverRestarts) {
  spec_.restart = RestartPolicy::kNever;
  end(add("init", Role::kInit), 1);
  add("main");
  EXPECT_TRUE(plan().ended);
  EXPECT_EQ(plan().start, std::nullopt);
}

TEST_F(PlanPod, RestartsFollowThePolicy) {
  const struct {
    RestartPolicy policy;
    int exit_code;
    bool restarts;
  } cases[] = {{RestartPolicy::kAlways, 0, true},     {RestartPolicy::kAlways, 1, true},
               {RestartPolicy::kOnFailure, 0, false}, {RestartPolicy::kOnFailure, 1, true},
               {RestartPolicy::kNever, 0, false},     {RestartPolicy::kNever, 1, false}};

  for (const auto& one : cases) {
    spec_ = {.restart = one.policy};
    states_.clear();
    end(add("main"), one.exit_code);
    EXPECT_EQ(plan().start.has_value(), one.restarts);
    EXPECT_EQ(plan().ended, !one.restarts);
  }
}

TEST_F(PlanPod, TheFirstRestartIsImmediateAndTheNextOnesWait) {
  ContainerState& state = add("main");
  end(state, 1);
  EXPECT_EQ(plan().start, 0u);
  state.back_off = next_back_off(state);
  EXPECT_EQ(state.back_off, std::chrono::seconds(10));
  EXPECT_EQ(plan().start, std::nullopt);
  EXPECT_EQ(plan().look_again, *state.ended_at + std::chrono::seconds(10));
  for (int i = 0; i < 10; ++i) state.back_off = next_back_off(state);
  EXPECT_EQ(state.back_off, kBackOffMax);
  state.started_at = *state.ended_at - std::chrono::minutes(11);
  EXPECT_EQ(plan().start, 0u);
  EXPECT_EQ(next_back_off(state), kBackOffFirst);
}

TEST_F(PlanPod, AnUnhealthyContainerIsStopped) {
  ContainerState& state = add("main");
  run(state);
  state.unhealthy = "Container main failed liveness probe, will be restarted";
  EXPECT_THAT(plan().stop, ElementsAre(0u));
  state.work = Work::kStopping;
  EXPECT_THAT(plan().stop, IsEmpty());
}

TEST_F(PlanPod, SidecarsEndLast) {
  ContainerState& sidecar = add("sidecar", Role::kSidecar);
  ContainerState& main = add("main");
  run(sidecar);
  run(main);
  EXPECT_THAT(plan(PodGoal::kEnd).stop, ElementsAre(1u));
  end(main, 143);
  EXPECT_THAT(plan(PodGoal::kEnd).stop, ElementsAre(0u));
  EXPECT_FALSE(plan(PodGoal::kEnd).ended);
  end(sidecar, 143);
  EXPECT_TRUE(plan(PodGoal::kEnd).ended);
}

TEST_F(PlanPod, SidecarsEndWhenTheMainContainersAreDone) {
  spec_.restart = RestartPolicy::kNever;
  ContainerState& sidecar = add("sidecar", Role::kSidecar);
  run(sidecar);
  end(add("main"), 0);
  EXPECT_THAT(plan().stop, ElementsAre(0u));
  EXPECT_FALSE(plan().ended);
}

}  // namespace
}  // namespace dynamod::node
