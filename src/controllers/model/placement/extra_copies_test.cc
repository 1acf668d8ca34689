// The copies on workers that would answer for a missing adapter with the base model.
#include <gmock/gmock.h>

#include "controllers/model/placement/fleet.h"
#include "protocol/placement/rendezvous.h"

namespace dynamod::controllers::model {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using ::testing::StartsWith;

constexpr std::uint64_t kExtraCopiesKeys = 20;

// Returns workers w-0, w-1 and so on, each on its own node.
std::vector<WorkerView> unchecked_workers(std::size_t count, std::uint32_t host_slots = 0) {
  std::vector<WorkerView> workers(count);
  for (std::size_t i = 0; i < count; ++i) {
    WorkerView& worker = workers[i];
    worker.pod_uid = "w-" + std::to_string(i);
    worker.key = worker.node = placement::rendezvous_key(worker.pod_uid.view());
    worker.group = 1;
    worker.host_slots = host_slots;
    worker.callable = worker.listed_once = worker.is_in_service = worker.pod_ready = true;
    worker.falls_back_to_base = true;
  }
  return workers;
}

// Assigns the model's copies and records them, as a reconcile does.
Assignment settle_copies(const Fleet& fleet, Ledger& ledger, std::uint64_t key,
                         std::size_t copies = 1, std::set<Text> unable_to_store = {}) {
  const kube::ObjectKey model{"ns", std::to_string(key)};
  CopiesWanted wanted{
      .model_key = key, .copies = copies, .unable_to_store = std::move(unable_to_store)};
  for (const KeptCopy& copy : ledger.find(model).copies) {
    const auto index = fleet.index_of(copy.pod_uid);
    if (index) wanted.own.push_back(*index);
    if (copy.is_extra) wanted.extra.insert(copy.pod_uid);
  }
  Assignment assignment = assign_copies({fleet, ledger, {}}, wanted);
  LedgerEntry entry{
      .model_key = key, .wanted = copies, .is_short = assignment.shortage.has_value()};
  for (std::size_t i = 0; i < fleet.workers().size(); ++i) {
    const WorkerView& worker = fleet.workers()[i];
    const bool is_assigned = std::ranges::binary_search(assignment.workers, i);
    const bool may_remain = !worker.callable && std::ranges::binary_search(wanted.own, i);
    if (!is_assigned && !may_remain) continue;
    entry.copies.push_back({.pod_uid = worker.pod_uid,
                            .is_assigned = is_assigned,
                            .is_extra = assignment.extra.contains(worker.pod_uid)});
  }
  ledger.set(model, std::move(entry));
  return assignment;
}

TEST(ExtraCopies, AreKeptOnlyWhereTheBaseModelCouldAnswer) {
  const struct {
    const char* name;
    bool falls_back = true;
    bool has_gateway = false;
    bool has_extra = false;
  } cases[] = {
      {.name = "an old worker", .has_extra = true},
      {.name = "a worker that refuses", .falls_back = false},
      {.name = "with a gateway", .has_gateway = true},
  };

  for (const auto& one : cases) {
    std::vector<WorkerView> workers = unchecked_workers(5);
    for (WorkerView& worker : workers) {
      worker.falls_back_to_base = one.falls_back;
      worker.traits.has_gateway = one.has_gateway;
    }
    const Fleet fleet(workers);
    Ledger ledger;
    EXPECT_THAT(settle_copies(fleet, ledger, 7, 1).workers, SizeIs(one.has_extra ? 2 : 1))
        << one.name;
    EXPECT_THAT(settle_copies(fleet, ledger, 7, 4).extra, IsEmpty()) << one.name;
    const Assignment lowered = settle_copies(fleet, ledger, 7, 1);
    EXPECT_THAT(lowered.workers, SizeIs(one.has_extra ? 4 : 1)) << one.name;
    EXPECT_THAT(lowered.extra, SizeIs(one.has_extra ? 3 : 0)) << one.name;
    EXPECT_THAT(settle_copies(fleet, ledger, 7, 0).workers, IsEmpty()) << one.name;
  }
}

TEST(ExtraCopies, ReachAFullPrefillWorkerWithoutAShortage) {
  std::vector<WorkerView> workers = unchecked_workers(2, 1);
  for (WorkerView& worker : workers) worker.is_prefill = worker.needs_every_copy = true;
  const Fleet fleet(workers);
  Ledger ledger;
  for (const std::uint64_t key : {0U, 1U}) {
    const Assignment assignment = settle_copies(fleet, ledger, key);
    EXPECT_THAT(assignment.workers, ElementsAre(0, 1));
    EXPECT_EQ(assignment.shortage, std::nullopt);
  }
}

TEST(ExtraCopies, TakeASlotThatBecomesFreeOnTheirWorker) {
  std::vector<WorkerView> workers = unchecked_workers(1, 1);
  workers[0].is_prefill = workers[0].needs_every_copy = true;
  const Fleet fleet(workers);
  Ledger ledger;
  const KeptCopy extra{.pod_uid = "w-0", .is_extra = true};
  ledger.set({"ns", "7"}, {.model_key = 7, .wanted = 1, .is_short = true, .copies = {extra}});
  const std::size_t freed[] = {0};
  EXPECT_TRUE(would_move({fleet, ledger, {}}, ledger.find({"ns", "7"}), freed));
  EXPECT_THAT(settle_copies(fleet, ledger, 7).extra, IsEmpty());
}

TEST(ExtraCopies, LeaveEverySlotToOtherModels) {
  for (const bool starts_everywhere : {false, true}) {
    std::vector<WorkerView> workers = unchecked_workers(3, 4);
    Ledger ledger;
    for (WorkerView& worker : workers) worker.needs_every_copy = starts_everywhere;
    for (std::uint64_t key = 0; key < 4; ++key) settle_copies(Fleet(workers), ledger, key);

    const Fleet fleet(unchecked_workers(3, 4));
    for (std::uint64_t key = 0; key < 12; ++key) {
      const Assignment first = settle_copies(fleet, ledger, key);
      EXPECT_EQ(first.shortage, std::nullopt) << key;
      EXPECT_THAT(first.workers, SizeIs(starts_everywhere && key < 4 ? 3 : 2)) << key;
      EXPECT_EQ(settle_copies(fleet, ledger, key).workers, first.workers) << key;
    }
    const Assignment refused = settle_copies(fleet, ledger, 12);
    EXPECT_THAT(refused.workers, IsEmpty());
    EXPECT_EQ(refused.shortage.value_or(Obstacle()).reason, "CapacityExceeded");
  }
}

TEST(ExtraCopies, StayOnAHolderThatFailsAndReturns) {
  for (std::uint64_t key = 0; key < kExtraCopiesKeys; ++key) {
    std::vector<WorkerView> workers = unchecked_workers(5);
    Ledger ledger;
    const std::size_t failing = settle_copies(Fleet(workers), ledger, key).workers.front();
    workers[failing].contact.emplace();
    const Assignment replaced = settle_copies(Fleet(workers), ledger, key);
    EXPECT_THAT(replaced.workers, ::testing::AllOf(SizeIs(3), Contains(failing)));
    workers[failing].contact.reset();
    EXPECT_EQ(settle_copies(Fleet(workers), ledger, key).workers, replaced.workers);
  }
}

TEST(ExtraCopies, GoToANewWorkerOnlyIfItIsTheSecond) {
  for (std::uint64_t key = 0; key < kExtraCopiesKeys; ++key) {
    Ledger ledger;
    EXPECT_EQ(settle_copies(Fleet(unchecked_workers(1)), ledger, key).shortage, std::nullopt);
    for (const std::size_t added : {1UZ, 2UZ}) {
      const Fleet fleet(unchecked_workers(added + 1));
      const LedgerEntry& entry = ledger.entries().begin()->second;
      EXPECT_EQ(would_move({fleet, ledger, {}}, entry, std::span(&added, 1)), added == 1);
      EXPECT_THAT(settle_copies(fleet, ledger, key).workers, ElementsAre(0, 1));
    }
  }
}

TEST(ExtraCopies, LetNoModelIntoFullWorkersWhileAnotherStarts) {
  std::vector<WorkerView> workers = unchecked_workers(3, 1);
  workers[2].callable = workers[2].listed_once = false;
  const Fleet fleet(workers);
  Ledger ledger;
  for (const std::uint64_t key : {0U, 1U}) settle_copies(fleet, ledger, key);
  EXPECT_THAT(settle_copies(fleet, ledger, 2).workers, ElementsAre(2));
}

TEST(ExtraCopies, DoNotKeepAModelWithoutASlotFromANewWorker) {
  Ledger ledger;
  for (const std::uint64_t key : {0U, 1U})
    settle_copies(Fleet(unchecked_workers(2, 1)), ledger, key);
  const KeptCopy first{.pod_uid = "w-0", .is_extra = true};
  const KeptCopy second{.pod_uid = "w-1", .is_extra = true};
  ledger.set({"ns", "2"}, {.model_key = 2, .wanted = 1, .copies = {first, second}});

  EXPECT_EQ(
      settle_copies(Fleet(unchecked_workers(2, 1)), ledger, 2).shortage.value_or(Obstacle()).reason,
      "CapacityExceeded");

  const Fleet fleet(unchecked_workers(3, 1));
  const std::size_t added[] = {2};
  EXPECT_FALSE(would_move({fleet, ledger, {}}, ledger.find({"ns", "1"}), added));
  EXPECT_TRUE(would_move({fleet, ledger, {}}, ledger.find({"ns", "2"}), added));
  EXPECT_THAT(settle_copies(fleet, ledger, 2).extra, ElementsAre("w-0", "w-1"));
}

TEST(ExtraCopies, ReplaceAHolderWhoseDiskFailsButDoNotReachEveryWorker) {
  const Fleet fleet(unchecked_workers(10));
  for (std::uint64_t key = 0; key < kExtraCopiesKeys; ++key) {
    Ledger ledger;
    const std::vector<std::size_t> holders = settle_copies(fleet, ledger, key).workers;
    std::set<Text> unable = {fleet.workers()[holders[key % 2]].pod_uid};
    EXPECT_THAT(settle_copies(fleet, ledger, key, 1, unable).workers, SizeIs(3));
    for (int round = 0; round < 10; ++round) {
      for (const std::size_t index : settle_copies(fleet, ledger, key, 1, unable).workers)
        unable.insert(fleet.workers()[index].pod_uid);
    }
    EXPECT_THAT(unable, SizeIs(3));
  }
}

TEST(ExtraCopies, ReachOldWorkersWhenNewerOnesHaveTheSlots) {
  std::vector<WorkerView> workers = unchecked_workers(3);
  workers[0].falls_back_to_base = false;
  workers[1].needs_every_copy = workers[2].needs_every_copy = true;
  const Fleet fleet(workers);
  for (std::uint64_t key = 0; key < kExtraCopiesKeys; ++key) {
    Ledger ledger;
    const std::vector<std::size_t> first = settle_copies(fleet, ledger, key).workers;
    EXPECT_THAT(first, ::testing::IsSupersetOf({1UZ, 2UZ}));
    EXPECT_EQ(settle_copies(fleet, ledger, key).workers, first);
  }
}

TEST(ExtraCopies, LeaveAnUpgradedWorkerItsShare) {
  std::vector<WorkerView> workers = unchecked_workers(4);
  const Fleet before(unchecked_workers(3));
  workers[3].falls_back_to_base = false;
  const Fleet during(workers);
  for (WorkerView& worker : workers) worker.falls_back_to_base = false;
  const Fleet after(workers);
  const std::size_t added[] = {3};
  for (std::uint64_t key = 0; key < kExtraCopiesKeys; ++key) {
    Ledger unused;
    const bool belongs = settle_copies(after, unused, key).workers.front() == 3;
    Ledger ledger;
    settle_copies(before, ledger, key);
    EXPECT_EQ(would_move({during, ledger, {}}, ledger.entries().begin()->second, added), belongs);
    EXPECT_EQ(settle_copies(during, ledger, key).workers.back() == 3, belongs);
  }
}

TEST(ExtraCopies, PromiseAnOldWorkerNoCopyThatAnUpgradedOneKeeps) {
  std::vector<WorkerView> workers = unchecked_workers(4);
  workers[2].falls_back_to_base = false;
  const Fleet before(std::vector(workers.begin(), workers.end() - 1));
  const Fleet after(workers);
  const std::size_t added[] = {3};
  for (std::uint64_t key = 0; key < kExtraCopiesKeys; ++key) {
    Ledger ledger;
    settle_copies(before, ledger, key, 3);
    EXPECT_FALSE(would_move({after, ledger, {}}, ledger.entries().begin()->second, added));
    EXPECT_THAT(settle_copies(after, ledger, key, 3).workers, ElementsAre(0, 1, 2));
  }
}

TEST(ExtraCopies, DoNotSpreadOverOldWorkersWhenAnUpgradeStarts) {
  std::vector<WorkerView> workers = unchecked_workers(10);
  workers[9].falls_back_to_base = false;
  for (std::uint64_t key = 0; key < kExtraCopiesKeys; ++key) {
    Ledger ledger;
    settle_copies(Fleet(unchecked_workers(2)), ledger, key);
    EXPECT_THAT(settle_copies(Fleet(workers), ledger, key).workers,
                ::testing::IsSubsetOf({0UZ, 1UZ, 9UZ}));
  }
}

TEST(ExtraCopies, GainNoSlotWhileTheirWorkerIsUnready) {
  std::vector<WorkerView> workers = unchecked_workers(3, 2);
  Ledger ledger;
  for (const bool is_ready : {true, false, true}) {
    workers[0].callable = is_ready;
    for (std::uint64_t key = 0; key < 6; ++key) settle_copies(Fleet(workers), ledger, key);
    for (const WorkerView& worker : workers) EXPECT_EQ(ledger.slots_taken(worker.pod_uid), 2U);
  }
}

constexpr std::uint64_t kNewGeneration = 0x100;

// Returns the workers of an update that has started `started` workers in each role, and has stopped
// `stopped`. The prefill workers come first, and in each role the old ones.
std::vector<WorkerView> updating_workers(std::size_t size, bool has_prefill, std::size_t started,
                                         std::size_t stopped, std::uint32_t host_slots) {
  std::vector<WorkerView> all = unchecked_workers(size * (has_prefill ? 4 : 2), host_slots);
  std::vector<WorkerView> running;
  for (std::size_t i = 0; i < all.size(); ++i) {
    const bool is_new = i / size % 2 == 1;
    all[i].generation = is_new ? kNewGeneration : 0x200;
    all[i].is_prefill = has_prefill && i < 2 * size;
    all[i].group = all[i].is_prefill ? 2 : 1;
    if (is_new ? i % size < started : i % size >= stopped) running.push_back(all[i]);
  }
  return running;
}

std::set<std::uint64_t> new_roles_in(const Fleet& fleet, const Assignment& assignment) {
  std::set<std::uint64_t> roles;
  for (const std::size_t index : assignment.workers) {
    const WorkerView& worker = fleet.workers()[index];
    if (worker.generation == kNewGeneration) roles.insert(worker.group);
  }
  return roles;
}

TEST(ExtraCopies, ReachANewGenerationGraduallyAndBeforeTheOldOneEnds) {
  constexpr std::size_t kSize = 6;
  constexpr std::uint64_t kModels = 72;
  for (const auto& [has_prefill, host_slots] :
       {std::pair(false, 0U), std::pair(false, 12U), std::pair(true, 0U), std::pair(true, 12U)}) {
    Ledger ledger;
    std::vector<std::size_t> arrived;
    for (std::size_t step = 0; step < 2 * kSize; ++step) {
      const Fleet fleet(updating_workers(kSize, has_prefill, (step + 1) / 2, step / 2, host_slots));
      arrived.push_back(0);
      for (std::uint64_t key = 0; key < kModels; ++key) {
        const auto new_roles = new_roles_in(fleet, settle_copies(fleet, ledger, key));
        EXPECT_THAT(new_roles, ::testing::AnyOf(IsEmpty(), SizeIs(has_prefill ? 2 : 1)));
        arrived.back() += new_roles.empty() ? 0 : 1;
      }
    }
    EXPECT_GT(arrived[1], 0U);
    EXPECT_LT(arrived[1], kModels * 2 / 3);
    EXPECT_EQ(arrived.back(), kModels);
  }
}

TEST(ExtraCopies, WaitUntilANewGenerationHasBothRoles) {
  constexpr std::uint64_t kModels = 65;  // Fewer would be kept in every generation.
  Ledger ledger;
  std::vector<WorkerView> workers = updating_workers(1, true, 0, 0, 0);
  for (std::uint64_t key = 0; key < kModels; ++key) settle_copies(Fleet(workers), ledger, key);
  workers = updating_workers(1, true, 1, 0, 0);
  for (const bool prefill_answers : {false, true}) {
    workers[1].listed_once = prefill_answers;
    for (std::uint64_t key = 0; key < kModels; ++key)
      EXPECT_THAT(settle_copies(Fleet(workers), ledger, key).workers,
                  SizeIs(prefill_answers ? 4 : 2));
  }
}

// Otherwise the frontend could not use the copies on the decode workers.
TEST(ExtraCopies, CoverAPrefillRoleThatIsFull) {
  for (const bool prefills_anywhere : {false, true}) {
    std::vector<WorkerView> workers = unchecked_workers(6, 1);
    Ledger ledger;
    for (WorkerView& worker : std::span(workers).first(3)) {
      worker.group = 2;
      worker.is_prefill = true;
      worker.needs_every_copy = prefills_anywhere;
      ledger.set({"other", worker.pod_uid.str()}, {.wanted = 1, .copies = {{worker.pod_uid}}});
    }
    const Assignment assignment = settle_copies(Fleet(workers), ledger, 7);
    EXPECT_EQ(std::ranges::count_if(assignment.workers, [](std::size_t i) { return i < 3; }),
              prefills_anywhere ? 3 : 2);
    EXPECT_THAT(assignment.shortage.value_or(Obstacle()).message,
                ::testing::AllOf(StartsWith("0 of 1 copies"), HasSubstr("extra copies")));
  }
}

}  // namespace
}  // namespace dynamod::controllers::model
