// What the agent goes through. agent_world.cc and sim_process.cc check the invariants.
#include <algorithm>
#include <array>

#include "sim/agent/agent_world.h"
#include "sim/seeds.h"

namespace dynamod::sim {
namespace {

using namespace std::chrono_literals;

class AgentSim : public ::testing::TestWithParam<std::uint64_t> {
 protected:
  // Runs `change` on an agent that holds version 1, once for each point at which it can be killed.
  // With `again`, the next process is killed that many points into its recovery.
  static void kill_at_every_effect(const std::function<void(AgentWorld&)>& change,
                                   std::size_t again = 0) {
    for (std::size_t point = 1;; ++point) {
      AgentWorld world(GetParam());
      world.load("a", "v1");
      world.finish_calls();
      world.run_for(1s);
      world.machine.kill_countdown = point;
      change(world);
      for (int step = 0; step < 500 && world.kills() == 0; ++step) world.run_for(10ms);
      const bool was_killed = world.kills() > 0;
      world.machine.kill_countdown = was_killed ? again : 0;
      const std::string violations = world.check();
      ASSERT_TRUE(violations.empty()) << "killed at point " << point << ": " << violations;
      if (was_killed) continue;
      EXPECT_GT(point, 4U) << "the change had no effects";
      return;
    }
  }

  // Random calls for four names; `fault` runs between them now and then.
  static void churn(AgentWorld& world, const std::function<void()>& fault) {
    constexpr std::array kDigests{"v1",   "v2",      "v3",      "v4", "broken",
                                  "idle", "missing", "bigrank", ""};
    Rng& rng = world.machine.loop.rng();
    for (int step = 0; step < 150; ++step) {
      const std::string name(1, static_cast<char>('a' + rng.next() % 4));
      world.load(name, kDigests.at(rng.next() % kDigests.size()), world.machine.chance(0.3));
      if (world.machine.chance(0.1)) fault();
      world.run_for(rng.next() % 1500 * 1ms);
    }
    const std::string violations = world.check();
    EXPECT_TRUE(violations.empty()) << violations;
  }

  static void kill_soon(AgentWorld& world) {
    world.machine.kill_countdown = 1 + world.machine.loop.rng().next() % 20;
  }

  static void restart_engine(AgentWorld& world) {
    world.restart_engine(world.machine.loop.rng().next() % 8000 * 1ms);
  }
};

TEST_P(AgentSim, KilledAtEveryEffectOfALoad) {
  kill_at_every_effect([](AgentWorld& world) { world.load("b", "v2", true); });
}

TEST_P(AgentSim, KilledAtEveryEffectOfAnUnload) {
  kill_at_every_effect([](AgentWorld& world) { world.unload("a"); });
}

TEST_P(AgentSim, KilledAtEveryEffectOfAReplacement) {
  kill_at_every_effect([](AgentWorld& world) { world.load("a", "v2", true); });
}

TEST_P(AgentSim, KilledAtEveryEffectOfAFailedReplacement) {
  kill_at_every_effect([](AgentWorld& world) { world.load("a", "broken"); });
  kill_at_every_effect([](AgentWorld& world) { world.load("a", "idle", true); });
}

TEST_P(AgentSim, KilledAgainWhileItRecovers) {
  kill_at_every_effect([](AgentWorld& world) { world.load("a", "broken"); }, 1 + GetParam() % 10);
}

TEST_P(AgentSim, ReplacementsFail) {
  AgentWorld world(GetParam());
  churn(world, [] {});
}

TEST_P(AgentSim, TheAgentIsKilledAgainAndAgain) {
  AgentWorld world(GetParam());
  churn(world, [&] { kill_soon(world); });
}

TEST_P(AgentSim, TheEngineRestarts) {
  AgentWorld world(GetParam());
  churn(world, [&] { restart_engine(world); });
}

TEST_P(AgentSim, AnswersOfTheEngineAreLost) {
  AgentWorld world(GetParam());
  world.machine.lost_answers = 0.2;
  churn(world, [] {});
}

TEST_P(AgentSim, TheDiskFails) {
  AgentWorld world(GetParam());
  world.machine.disk_errors = 0.3;
  churn(world, [] {});
}

TEST_P(AgentSim, TheAgentRestartsOnAFullDisk) {
  AgentWorld world(GetParam());
  world.load("a", "v1");
  world.finish_calls();
  world.machine.disk_errors = 1;
  world.kill_agent();
  world.finish_calls();  // it waits until the agent is ready
  world.load("a", "v1");
  world.finish_calls();
  EXPECT_EQ(std::ranges::count_if(
                world.machine.lines,
                [](const std::string& line) { return line.contains("already loaded"); }),
            1);
  EXPECT_EQ(world.check(), "");
}

TEST_P(AgentSim, EverythingGoesWrong) {
  AgentWorld world(GetParam());
  world.may_forget = true;
  world.machine.lost_answers = 0.1;
  world.machine.disk_errors = 0.1;
  churn(world, [&] { world.machine.chance(0.7) ? kill_soon(world) : restart_engine(world); });
}

DYNAMOD_SIM_WORKLOAD(AgentSim);

// In bytes, which do not depend on the machine.
TEST(AgentCost, ALoadWritesTheSameWithManyAdaptersHeldAsWithFew) {
  AgentWorld world(1);
  int names = 0;
  const auto bytes_of_loads = [&](int count) {
    const std::size_t before = world.machine.journal_bytes_written;
    for (int i = 0; i < count; ++i) world.load(std::to_string(100'000 + ++names), "v1");
    world.finish_calls();
    return world.machine.journal_bytes_written - before;
  };
  const std::size_t with_few = bytes_of_loads(10);
  bytes_of_loads(2000);
  EXPECT_EQ(bytes_of_loads(10), with_few);
  EXPECT_EQ(world.machine.engine.size(), 2020U);
}

}  // namespace
}  // namespace dynamod::sim
