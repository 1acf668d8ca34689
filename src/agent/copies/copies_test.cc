// Tables for the pure decisions about copies: eviction, engine names, the budget, stored names.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "agent/copies/change_budget.h"
#include "agent/copies/demand_names.h"
#include "agent/copies/engine_names.h"
#include "agent/copies/eviction.h"

namespace dynamod::agent {
namespace {

using namespace std::chrono_literals;
using ::testing::IsEmpty;

constexpr SteadyTime kPlanTime(1h);

struct TestSpare {
  Duration idle = {};
  std::uint32_t leases = 0;
  Role role = Role::kDemand;
  ResidentState state = ResidentState::kLoaded;
  bool is_closed = false;
  bool is_reserved = false;
  const char* tenant = "";
};

EvictionPlan plan_for(const std::vector<TestSpare>& spares, const SlotPressure& pressure) {
  std::vector<Resident> residents;
  for (const TestSpare& spare : spares) {
    const SteadyTime used = kPlanTime - spare.idle;
    Resident& resident =
        residents.emplace_back(Lifecycle{spare.state, spare.role, spare.is_closed});
    resident.state_since = used;
    resident.tenant = spare.tenant;
    resident.leases = spare.leases;
    resident.reserved_until = spare.is_reserved ? kPlanTime + 1s : used;
    resident.last_used = used;
    resident.use_order = static_cast<std::uint64_t>(used.time_since_epoch().count());
  }
  std::vector<const Resident*> views;
  for (const Resident& resident : residents) views.push_back(&resident);
  return plan_evictions(views, pressure, kPlanTime);
}

struct EvictionCase {
  const char* rule;
  std::vector<TestSpare> spares;
  SlotPressure pressure;
  std::vector<std::size_t> evict;
  std::vector<std::size_t> close = {};
};

TEST(PlanEvictions, FollowsItsRules) {
  using enum Role;
  using enum ResidentState;
  const std::vector<EvictionCase> cases{
      {"nothing without pressure", {{50min}}, {}, {}},
      {"least recently used", {{1s}, {3s}, {2s}}, {2}, {1, 2}},
      {"never in flight", {{3s, 1}, {1s}}, {1}, {1}},
      {"never ensured", {{.idle = 3s, .is_reserved = true}, {1s}}, {1}, {1}},
      {"never loading", {{3s, 0, kDemand, kLoading}}, {1, 1min}, {}},
      {"released first", {{3s}, {1s, 0, kReleased}}, {1}, {1}},
      {"released expires", {{9s, 0, kReleased}, {10s, 0, kReleased}}, {}, {1}},
      {"old versions expire", {{59s, 0, kOutdated}, {1min, 0, kSuperseded}}, {}, {1}},
      {"unwanted when idle", {{0s, 1, kUnwanted}, {0s, 0, kUnwanted}}, {}, {1}},
      {"expired frees a slot", {{3s}, {0s, 0, kUnwanted}}, {1}, {1}},
      {"superseded in use", {{9s, 0, kSuperseded}, {0s, 1, kSuperseded}}, {2, 1min}, {}},
      {"superseded unused", {{10s, 0, kSuperseded}}, {1}, {0}},
      {"an unload counts", {{1s, 0, kDemand, kUnloading}, {3s}}, {1}, {}},
      {"a slow unload does not", {{2s, 0, kDemand, kUnloading}, {3s}}, {1}, {1}},
      {"a retry pauses", {{0s, 0, kUnwanted, kUnknown}, {1s, 0, kUnwanted, kUnknown}}, {}, {1}},
      {"patience", {{0s, 1}}, {1, 999ms}, {}},
      {"fewest requests", {{3s, 2}, {1s, 1}, {2s, 1}}, {1, 1s}, {}, {2}},
      {"stays closed", {{0s, 1}, {0s, 5, kDemand, kLoaded, true}}, {1, 1s}, {}, {1}},
      {"reopens", {{1s}, {0s, 5, kDemand, kLoaded, true}}, {1, 1s}, {0}},
      {"idle only", {{0s, 1}}, {.excess = 1, .lasted = 1min, .needs_idle_slot = true}, {}},
      {"idle only evicts", {{0s, 1}, {1s}}, {.excess = 1, .needs_idle_slot = true}, {1}},
      {"idle only, and a kept copy",
       {{0s, 1}, {0s, 2}},
       {.excess = 2, .lasted = 1s, .needs_idle_slot = true},
       {},
       {0}},
      {"the budget", {{2s}, {1s}, {0s, 1}}, {2, 1s, 1}, {0}},
  };
  for (const EvictionCase& test : cases) {
    const EvictionPlan plan = plan_for(test.spares, test.pressure);
    EXPECT_EQ(plan.evict, test.evict) << test.rule;
    EXPECT_EQ(plan.close, test.close) << test.rule;
  }
}

TEST(PlanEvictions, PreemptsSoThatNoTenantWaitsForAnothersQueue) {
  const auto busy = [](const char* tenant, std::uint32_t leases, Role role = Role::kDemand) {
    return TestSpare{.leases = leases, .role = role, .tenant = tenant};
  };

  struct Case {
    const char* rule;
    std::vector<TestSpare> spares;
    const char* waiting;
    Duration lasted;
    std::vector<std::size_t> preempt;
    bool is_contested = false;
  };

  const std::vector<Case> cases{
      {"the largest tenant's, at once", {busy("b", 1), busy("a", 9), busy("a", 5)}, "q", 0s, {2}},
      {"not beside an idle copy", {busy("a", 9), busy("a", 0)}, "q", 1min, {}},
      {"not its own", {busy("a", 9), busy("a", 5)}, "a", 1min, {}},
      {"its own, if others wait", {busy("a", 9), busy("a", 5)}, "a", 10s, {1}, true},
      {"not its own at first", {busy("a", 9), busy("a", 5)}, "a", 9s, {}, true},
      {"not an only copy at first", {busy("a", 9), busy("b", 5)}, "q", 9s, {}},
      {"an only copy later", {busy("a", 9), busy("b", 5)}, "q", 10s, {1}},
      {"not an equal's", {busy("a", 1), busy("q", 5)}, "q", 1min, {}},
      {"not for a load without a key", {busy("a", 9), busy("a", 5)}, "", 1min, {}},
      {"not an old version", {busy("a", 9), busy("a", 5, Role::kOutdated)}, "q", 0s, {0}},
  };
  for (const Case& test : cases) {
    const EvictionPlan plan = plan_for(test.spares, {.excess = 1,
                                                     .lasted = test.lasted,
                                                     .tenant = test.waiting,
                                                     .is_contested = test.is_contested});
    EXPECT_EQ(plan.preempt, test.preempt) << test.rule;
    EXPECT_THAT(plan.close, ::testing::IsSupersetOf(test.preempt)) << test.rule;
  }
}

TEST(PlanEvictions, NeedsNoTimerForDemandCopiesAtRest) {
  EXPECT_EQ(plan_for({{1s}}, {}).recheck_after, std::nullopt);
  EXPECT_EQ(plan_for({{1s, 0, Role::kReleased}}, {}).recheck_after, 1s);
  EXPECT_EQ(plan_for({{1s, 1}}, {1}).recheck_after, 100ms);
}

TEST(EngineNames, CarryTheDigestAndNothingThatEnginesSplit) {
  const std::string digest = "0123456789abcdef0123";
  for (const auto& [name, versioned] : std::map<std::string, std::string>{
           {"acme/support", "acme/support@0123456789abcdef"},
           {"a:b, c", "a%3Ab%2C%20c@0123456789abcdef"},
           {"a@0123456789abcdef", "a%400123456789abcdef@0123456789abcdef"}}) {
    EXPECT_EQ(engine_name_of(Naming::kVersioned, name, digest), versioned);
    EXPECT_EQ(parse_versioned_name(versioned, digest), name);
    EXPECT_EQ(parse_versioned_name(versioned, "f" + digest), std::nullopt);
    EXPECT_EQ(engine_name_of(Naming::kUnchanged, name, digest), name);
    EXPECT_EQ(engine_name_of(Naming::kVersioned, name, ""), name);
  }
  EXPECT_EQ(parse_versioned_name("a%zz@0123456789abcdef", digest), std::nullopt);
  EXPECT_EQ(parse_versioned_name("a@", ""), std::nullopt);
}

TEST(ChangeBudget, AllowsABurstAndThenOneForEachInterval) {
  ChangeBudget budget(200ms, 4);
  EXPECT_EQ(budget.available(kPlanTime), 4U);
  for (int i = 0; i < 4; ++i) budget.spend(kPlanTime);
  EXPECT_EQ(budget.available(kPlanTime + 199ms), 0U);
  EXPECT_EQ(budget.available(kPlanTime + 200ms), 1U);
  EXPECT_EQ(budget.available(kPlanTime + 1h), 4U);
  EXPECT_EQ(ChangeBudget(0s, 4).available(kPlanTime), SIZE_MAX);
}

TEST(DemandNames, HaveAVersionedFormat) {
  const std::string text =
      R"({"format":1,"names":{"b/c":{"uid":"u","source":"s","revision":"r"}}})";
  const VersionsByName names{{"b/c", {"u", "s", "r"}}};
  EXPECT_EQ(encode_demand_names(names), text);
  EXPECT_EQ(decode_demand_names(text), names);
  for (const char* other : {"", "[]", R"({"format":2,"names":{"a":{}}})", R"({"format":1,"na)"}) {
    EXPECT_THAT(decode_demand_names(other), IsEmpty()) << other;
  }
}

}  // namespace
}  // namespace dynamod::agent
