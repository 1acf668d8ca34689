// The choice of a worker: each term of the cost, one case for each rule, and what holds for any
// fleet.
#include "gateway/routing/choice.h"

#include <algorithm>
#include <chrono>
#include <random>
#include <vector>

#include <gtest/gtest.h>

#include "protocol/placement/rendezvous.h"

namespace dynamod::gateway {
namespace {

using namespace std::chrono_literals;
using enum Availability;
using enum Presence;
using enum Standing;

using Fleet = std::vector<Candidate>;

constexpr std::uint64_t kAdapterKey = 42;
constexpr Demand kOnDemand{.key = kAdapterKey};
constexpr Demand kKeptOnly{.key = kAdapterKey, .copies_max = 0};
constexpr placement::Speeds kRoundSpeeds{
    .prefill_bytes_per_second = 1000, .load = 250ms, .download = 1s};

// Idle workers with 8 host and 2 batch slots, sorted by the adapter's rendezvous order.
Fleet idle_fleet(std::size_t count) {
  Fleet fleet(count);
  for (std::size_t i = 0; i < count; ++i) {
    fleet[i].load = {.key = i, .slots = {8, 2}, .speeds = kRoundSpeeds};
  }
  std::ranges::sort(fleet, std::ranges::greater(), [](const Candidate& worker) {
    return placement::rendezvous_score(kAdapterKey, worker.load.key);
  });
  return fleet;
}

constexpr Choice use(std::size_t worker) {
  return {.worker = worker};
}

constexpr Choice add(std::size_t worker) {
  return {.worker = worker, .adds_copy = true};
}

constexpr Choice detour(std::size_t worker, bool adds_copy = true) {
  return {.worker = worker, .adds_copy = adds_copy, .is_detour = true};
}

constexpr Choice use_and_copy(std::size_t worker, std::size_t copy) {
  return {.worker = worker, .background_copy = copy};
}

struct Load {
  std::uint32_t requests = 0;
  std::uint32_t active_adapters = 0;
  Duration queued = {};
};

void set_load(WorkerLoad& worker, const Load& load) {
  worker.requests = load.requests;
  worker.active_adapters = load.active_adapters;
  worker.queue_end = SteadyTime(load.queued);
}

TEST(CostOf, AddsItsTerms) {
  struct Case {
    const char* term;
    Load load;
    Affinity affinity;
    std::uint64_t prompt_bytes;
    double expected;
  };

  const std::vector<Case> cases = {
      {"an idle holder", {}, {kLoaded}, 0, 0},
      {"the prompt", {}, {kLoaded}, 500, 2},
      {"without its cached start", {}, {kLoaded, 0, 400}, 500, 0.4},
      {"a load", {}, {kOnDisk}, 0, 1},
      {"and a download", {}, {kAbsent}, 0, 2},
      {"a load that has begun is queued work", {1, 1, 250ms}, {kLoading, 1}, 0, 0.265},
      {"a download that has begun", {}, {kDownloading}, 0, 1},
      {"requests and queued work", {10, 0, 3s}, {kLoaded}, 0, 3.15},
      {"no queue without requests", {0, 0, 3s}, {kLoaded}, 0, 0},
      {"the last batch slot", {1, 1}, {kLoaded}, 0, 1.515},
      {"a full batch", {2, 2}, {kLoaded}, 0, 3.33},
      {"with others waiting for it", {3, 3}, {kLoaded}, 0, 3.645},
      {"unless the adapter is in it", {2, 2}, {kLoaded, 1}, 0, 0.03},
      {"a bonus", {}, {.presence = kLoaded, .bonus = 100ms}, 0, -0.1},
  };
  for (const Case& one : cases) {
    Candidate worker = idle_fleet(1).front();
    set_load(worker.load, one.load);
    worker.affinity = one.affinity;
    EXPECT_NEAR(cost_of(worker, {.prompt_bytes = one.prompt_bytes}), one.expected, 1e-6)
        << one.term;
  }
}

TEST(ChooseWorker, AFurtherCopyPaysForWhatItEvicts) {
  Fleet fleet = idle_fleet(2);
  set_load(fleet[0].load, {1, 0, 1500ms});
  fleet[0].affinity = {kLoaded};
  fleet[1].affinity = {kOnDisk};
  EXPECT_EQ(choose(fleet, kOnDemand), add(1));
  fleet[1].is_full = true;
  EXPECT_EQ(choose(fleet, kOnDemand), use(0));
}

TEST(ChooseWorker, AnAdaptersRequestsStayTogetherWhileBatchSlotsAreScarce) {
  Fleet fleet = idle_fleet(2);
  set_load(fleet[0].load, {4, 2});
  fleet[0].affinity = {kLoaded, 1};
  fleet[1].affinity = {kLoaded};
  EXPECT_EQ(choose(fleet, kKeptOnly), use(1));
  set_load(fleet[1].load, {1, 1});
  EXPECT_EQ(choose(fleet, kKeptOnly), use(0));
}

TEST(ChooseWorker, WhileBatchSlotsAreScarceFreeSlotsCountForMoreThanRequests) {
  Fleet fleet = idle_fleet(2);
  for (Candidate& worker : fleet) worker.load.slots.batch = 8;
  set_load(fleet[0].load, {7, 7});
  set_load(fleet[1].load, {20, 5});
  EXPECT_EQ(choose(fleet, kOnDemand), add(1));
  set_load(fleet[1].load, {150, 5});
  EXPECT_EQ(choose(fleet, kOnDemand), add(0));
}

TEST(ChooseWorker, FollowsItsRules) {
  struct Case {
    const char* rule;
    std::vector<Load> loads;  // both of the first of four workers
    std::vector<Affinity> affinities;
    Demand demand;
    std::optional<Choice> expected;
  };

  constexpr Demand kLong{.key = kAdapterKey, .prompt_bytes = 1000};
  constexpr Demand kOneCopy{.key = kAdapterKey, .copies_max = 1};
  const std::vector<Case> cases = {
      {"a cold adapter goes to its first worker", {}, {}, kOnDemand, add(0)},
      {"or to a less busy one", {{1, 1}, {1, 1}}, {}, kOnDemand, add(2)},
      {"or to one with its files", {{}, {9}}, {{}, {kOnDisk}}, kOnDemand, add(1)},
      {"a full fleet still loads", {{3, 2}, {2, 2}, {2, 2}, {2, 2}}, {}, kOnDemand, add(1)},
      {"a holder comes before the order", {}, {{}, {kLoaded}}, kOnDemand, use(1)},
      {"the least loaded holder", {{1, 1}}, {{kLoaded}, {kLoaded}}, kOnDemand, use(1)},
      {"or the one with the prefix", {{5}}, {{kLoaded, 0, 100}, {kLoaded}}, kLong, use(0)},
      {"unless it is far behind", {{5, 0, 1s}}, {{kLoaded, 0, 100}, {kLoaded}}, kLong, use(1)},
      {"or crowded", {{30}}, {{kLoaded, 0, 100}, {kLoaded}}, kLong, use(1)},
      {"a load beats a long queue", {{1, 0, 2s}}, {{kLoaded}, {kOnDisk}}, kOnDemand, add(1)},
      {"unless it stalls many",
       {{1, 0, 2s}, {8}, {8}, {8}},
       {{kLoaded}, {kOnDisk}},
       kOnDemand,
       use(0)},
      {"a download runs in the background",
       {{1, 1, 3s}},
       {{kLoaded}},
       kOnDemand,
       use_and_copy(0, 1)},
      {"also for a long wait for a slot", {{6, 6}}, {{kLoaded}}, kOnDemand, use_and_copy(0, 1)},
      {"but not at maxReplicas", {{1, 1, 3s}}, {{kLoaded}, {kOnDisk}}, kOneCopy, use(0)},
      {"and no request waits for it", {{1, 1, 9s}}, {{kLoaded}, {kDownloading}}, kOnDemand, use(0)},
      {"until its files are there", {{1, 1, 9s}}, {{kLoaded}, {kLoading}}, kOnDemand, use(1)},
      {"a hot adapter gains a copy", {{12, 1}}, {{kLoaded, 12}}, kOnDemand, use_and_copy(0, 1)},
      {"a cool one does not", {{12, 1}}, {{kLoaded, 3}}, kOnDemand, use(0)},
      {"nor in a busy fleet", {{16, 1}, {9}, {9}, {9}}, {{kLoaded, 16}}, kOnDemand, use(0)},
      {"one copy is added at a time",
       {{30, 1}},
       {{kLoaded, 30}, {kDownloading}},
       kOnDemand,
       use(0)},
      {"a burst waits for one download", {{1000, 1}}, {{kDownloading, 1000}}, kOnDemand, use(0)},
      {"kept copies share an overload",
       {{9}, {7}},
       {{kLoaded, 9}, {kLoaded, 7}},
       kKeptOnly,
       use(1)},
      {"a model that is not OnDemand is not loaded", {}, {{kOnDisk}}, kKeptOnly, std::nullopt},
  };
  for (const Case& one : cases) {
    Fleet fleet = idle_fleet(4);
    for (std::size_t i = 0; i < one.loads.size(); ++i) set_load(fleet[i].load, one.loads[i]);
    for (std::size_t i = 0; i < one.affinities.size(); ++i) fleet[i].affinity = one.affinities[i];
    EXPECT_EQ(choose(fleet, one.demand), one.expected) << one.rule;
  }
}

// The first worker has loaded the adapter, and both of its batch slots are in use.
TEST(ChooseWorker, TakesADetourOnlyIfNoLoadedCopyCanGetASlotAndThatIsCheaper) {
  struct Case {
    const char* rule;
    void (*change)(Fleet&);
    Choice expected;
  };

  const std::vector<Case> cases = {
      {"a download beats the wait for a slot", [](Fleet&) {}, detour(1)},
      {"unless the store is slow",
       [](Fleet& fleet) { fleet[1].load.speeds.download = fleet[2].load.speeds.download = 5s; },
       use(0)},
      {"or the adapter has a slot", [](Fleet& fleet) { fleet[0].affinity.requests = 1; }, use(0)},
      {"or another copy can get one", [](Fleet& fleet) { fleet[2].affinity = {kLoaded}; }, use(2)},
      {"a worker whose copy has failed is passed over",
       [](Fleet& fleet) { fleet[1].load.copies_from = SteadyTime(1s); }, detour(2)},
      {"and so is one whose loads fail", [](Fleet& fleet) { fleet[1].health.loading = kNoLoads; },
       detour(2)},
      {"a burst shares one download", [](Fleet& fleet) { fleet[2].affinity = {kDownloading, 9}; },
       detour(2, false)},
      {"files on a disk are no detour", [](Fleet& fleet) { fleet[2].affinity = {kOnDisk}; },
       add(2)},
      {"nor is the first copy", [](Fleet& fleet) { fleet[0].affinity = {}; }, add(1)},
      {"a full batch elsewhere is no remedy",
       [](Fleet& fleet) {
         for (Candidate& worker : fleet) set_load(worker.load, {2, 2});
       },
       use(0)},
  };
  Fleet full = idle_fleet(3);
  set_load(full[0].load, {2, 2});
  full[0].affinity = {kLoaded};
  for (const Case& one : cases) {
    Fleet fleet = full;
    one.change(fleet);
    EXPECT_EQ(choose(fleet, kOnDemand, {.takes_detours = true}), one.expected) << one.rule;
  }
  EXPECT_EQ(choose(full, kOnDemand), use_and_copy(0, 1));
  EXPECT_EQ(choose(full, {kAdapterKey, 1}, {.takes_detours = true}), use(0));
}

// Two workers, of which the first wins a tie.
TEST(ChooseWorker, FiltersByStandingAndAvailability) {
  struct Side {
    Presence presence = kAbsent;
    Health health = {};
    bool is_excluded = false;
    Availability availability = kAvailable;
  };

  struct Case {
    const char* rule;
    Side first;
    Side second;
    std::optional<Choice> expected;
    std::uint32_t copies_max = UINT32_MAX;
    Preferences preferences = {};
  };

  constexpr Health kBusy{.serving = kAvoided, .is_busy = true};
  constexpr Health kFailsLoads{.loading = kNoLoads};
  constexpr Health kHalfOpen{.is_trial_due = true};
  constexpr Side kLeavingHolder{.presence = kLoaded, .availability = kLeaving};
  constexpr Preferences kOnlyGood{.worst = kGood};
  constexpr Preferences kFiles{.prefers_files = true};
  const std::vector<Case> cases = {
      {"a better standing comes before a copy", {kLoaded, {kAvoided}}, {}, add(1)},
      {"the last holder serves", {kLoaded, {kSuspect}}, {}, use(0), 0},
      {"unless the request refuses it", {kLoaded, {kSuspect}}, {}, std::nullopt, 0, kOnlyGood},
      {"or has tried it", {kLoaded, {}, true}, {}, std::nullopt, 0},
      {"failed loads stop new copies", {kAbsent, kFailsLoads}, {}, add(1)},
      {"but not a loaded one", {kLoaded, kFailsLoads}, {}, use(0)},
      {"nor one from the disk after a failure", {}, {kOnDisk, kFailsLoads}, add(1), 1, kFiles},
      {"without files any worker loads", {}, {}, add(0), 1, kFiles},
      {"a half-open breaker gets its request", {kLoaded}, {kLoaded, kHalfOpen}, use(1)},
      {"but causes no load", {kLoaded}, {kLoading, kHalfOpen}, use(0)},
      {"and gets no retry", {kLoaded}, {kLoaded, kHalfOpen, true}, use(0)},
      {"a busy holder counts as a copy", {kLoaded, kBusy}, {}, use(0), 1},
      {"also for this request", {kLoaded, kBusy, true}, {}, std::nullopt, 1},
      {"so does one that failed another request", {kLoaded, {kAvoided}}, {}, use(0), 1},
      {"but not one that failed this request", {kLoaded, {kAvoided}, true}, {}, add(1), 1},
      {"nor an ejected one", {kLoaded, {kExcluded}}, {}, add(1), 1},
      {"nor a suspect one", {kLoaded, {kSuspect}}, {}, add(1), 1},
      {"nor an avoided worker without a copy", {kAbsent, {kAvoided}}, {}, add(1), 1},
      {"a leaving holder is replaced", kLeavingHolder, {}, add(1)},
      {"and serves while that loads", kLeavingHolder, {kDownloading}, use(0)},
      {"or if nothing may load", kLeavingHolder, {}, use(0), 0},
      {"but not beside a loaded copy", kLeavingHolder, {kLoaded}, use(1)},
      {"nor twice", {kLoaded, {}, true, kLeaving}, {}, std::nullopt, 0},
  };
  for (const Case& one : cases) {
    Fleet fleet = idle_fleet(2);
    for (WorkerId id = 0; id < fleet.size(); ++id) {
      const Side& side = id == 0 ? one.first : one.second;
      fleet[id].affinity.presence = side.presence;
      fleet[id].health = side.health;
      fleet[id].is_excluded = side.is_excluded;
      fleet[id].load.availability = side.availability;
    }
    EXPECT_EQ(choose(fleet, {kAdapterKey, one.copies_max}, one.preferences), one.expected)
        << one.rule;
  }
}

TEST(ChooseWorker, LoadsOnlyWhereItIsPossible) {
  Fleet fleet = idle_fleet(4);
  fleet[0].load.availability = kUnusable;
  fleet[1].load.availability = Availability::kLeaving;
  fleet[2].load.kept_adapters = 8;
  EXPECT_EQ(choose(fleet, kOnDemand), add(3));
  fleet[3].load.availability = kUnusable;
  EXPECT_EQ(choose(fleet, kOnDemand), std::nullopt);
  EXPECT_EQ(choose({}, kOnDemand), std::nullopt);
}

TEST(ChooseWorker, ReplacesACopyOnAnUnavailableWorker) {
  Fleet fleet = idle_fleet(2);
  fleet[0].load.availability = kUnusable;
  fleet[0].affinity = {kLoaded};
  EXPECT_EQ(choose(fleet, {kAdapterKey, 1}), add(1));
}

TEST(ChooseWorker, KeepsItsPromisesForAnyFleet) {
  std::mt19937 chance(1);  // NOLINT(bugprone-random-generator-seed): a repeatable test
  const auto below = [&](std::uint32_t end) { return static_cast<std::uint32_t>(chance() % end); };
  for (int round = 0; round < 5000; ++round) {
    Fleet fleet = idle_fleet(1 + below(6));
    std::uint32_t copies = 0;
    bool is_any_loaded = false;
    for (Candidate& candidate : fleet) {
      WorkerLoad& worker = candidate.load;
      set_load(worker, {below(24), below(3), 1s * below(4)});
      worker.availability = below(5) != 0 ? kAvailable : kUnusable;
      const auto presence = below(2) == 0 ? kAbsent : static_cast<Presence>(below(5));
      candidate.affinity = {presence, below(8), below(500)};
      if (worker.is_available() && presence >= kDownloading) ++copies;
      is_any_loaded = is_any_loaded || (worker.is_available() && presence == kLoaded);
    }
    const Demand demand{.key = kAdapterKey, .copies_max = below(4), .prompt_bytes = below(500)};
    const Preferences preferences{.takes_detours = below(2) == 0};
    const auto choice = choose(fleet, demand, preferences);
    ASSERT_TRUE(choice || copies == 0) << round;
    if (!choice) continue;
    const Presence presence = fleet.at(choice->worker).affinity.presence;
    ASSERT_TRUE(fleet[choice->worker].load.is_available()) << round;
    ASSERT_EQ(choice->adds_copy, presence < kDownloading) << round;
    const bool needs_download = presence == kAbsent || presence == kDownloading;
    ASSERT_EQ(choice->is_detour, is_any_loaded && needs_download) << round;
    ASSERT_TRUE(preferences.takes_detours || !choice->is_detour) << round;
    ASSERT_FALSE(choice->adds_copy && choice->background_copy) << round;
    if (!choice->adds_copy && !choice->background_copy) continue;
    const std::size_t loader = choice->background_copy.value_or(choice->worker);
    ASSERT_LT(fleet.at(loader).affinity.presence, kDownloading) << round;
    ASSERT_TRUE(fleet[loader].load.is_available()) << round;
    ASSERT_LT(copies, demand.copies_max) << round;
  }
}

TEST(ChooseWorker, ForTheBaseModelTakesTheLeastLoadedAndRotatesAmongEquals) {
  Fleet fleet = idle_fleet(4);
  fleet[0].load.requests = 1;
  fleet[1].load.availability = kUnusable;
  fleet[2].load.active_adapters = fleet[2].load.slots.batch;
  for (Candidate& worker : fleet) worker.affinity = {kLoaded};
  Demand base{.copies_max = 0, .needs_batch_slot = false};
  EXPECT_EQ(choose(fleet, base), Choice{2});
  base.turn = 3;
  EXPECT_EQ(choose(fleet, base), Choice{3});
  base.turn = 4;
  EXPECT_EQ(choose(fleet, base), Choice{2});
  EXPECT_EQ(choose({}, base), std::nullopt);
}

}  // namespace
}  // namespace dynamod::gateway
