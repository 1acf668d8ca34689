// What placement reads from pods, how it counts slots, and what it requires of a fleet.
#include "controllers/model/placement/fleet.h"

#include <gmock/gmock.h>

#include "controllers/model/placement/fleet_summary.h"
#include "controllers/model/placement/newcomers.h"
#include "protocol/placement/rendezvous.h"

namespace dynamod::controllers::model {
namespace {

WorkerView fleet_worker(const std::string& name, std::uint32_t host_slots = 0) {
  WorkerView made;
  made.pod_uid = name;
  made.key = placement::rendezvous_key(name);
  made.graph = "g";
  made.host_slots = host_slots;
  made.callable = made.listed_once = made.is_in_service = made.pod_ready = true;
  return made;
}

std::shared_ptr<kube::Pod> fleet_pod(const std::string& name, const std::string& graph,
                                     const std::string& type) {
  auto pod = std::make_shared<kube::Pod>();
  pod->metadata.name = name;
  pod->metadata.uid = name;
  pod->metadata.labels[std::string(kinds::kGraphDeploymentLabel)] = graph;
  pod->metadata.labels[std::string(kinds::kComponentTypeLabel)] = type;
  pod->spec.containers.push_back({.name = "main"});
  return pod;
}

std::vector<WorkerView> described(const std::vector<PodPtr>& pods) {
  return join_members("base", pods, {}, std::nullopt).all;
}

TEST(DescribeWorkers, ReadsHostSlotsFromTheAnnotationOrTheArguments) {
  const struct {
    std::vector<std::string> command;
    std::string annotation;
    std::uint32_t slots;
  } cases[] = {
      {{"python3", "-m", "dynamo.vllm", "--max-loras", "4"}, "", 0},
      {{"python3", "-m", "dynamo.vllm", "--max-cpu-loras", "16"}, "", 16},
      {{"python3", "-m", "dynamo.sglang", "--max-loaded-loras=9"}, "", 9},
      {{"python3", "-m", "dynamo.vllm", "--max-cpu-loras", "16"}, "5", 5},
      {{"python3", "-m", "dynamo.vllm", "--max-cpu-loras", "16"}, "many", 16},
      {{"/start.sh"}, "-3", 0},
  };

  for (const auto& one : cases) {
    const auto pod = fleet_pod("w", "g", "worker");
    pod->spec.containers[0].command = one.command;
    pod->metadata.annotations[std::string(kinds::kHostSlotsAnnotation)] = one.annotation;
    EXPECT_EQ(described({pod}).at(0).host_slots, one.slots) << one.command.back();
  }
}

TEST(DescribeWorkers, GroupsTheRolesOfADisaggregatedGraph) {
  const auto workers =
      described({fleet_pod("a", "split", "prefill"), fleet_pod("b", "split", "decode"),
                 fleet_pod("c", "split", "decode"), fleet_pod("d", "one", "worker"),
                 fleet_pod("e", "other", "decode")});
  EXPECT_NE(workers[0].group, workers[1].group);
  EXPECT_EQ(workers[1].group, workers[2].group);
  EXPECT_NE(workers[1].group, 0U);
  EXPECT_EQ(workers[3].group, 0U);
  EXPECT_EQ(workers[4].group, 0U);
}

TEST(Ledger, CountsSlotsUntilTheCopyIsGone) {
  Ledger ledger;
  const kube::ObjectKey model{"ns", "a"};
  const LedgerEntry moving{.wanted = 1, .copies = {{"w-0", false}, {"w-1", true, false}}};
  EXPECT_TRUE(ledger.set(model, moving));
  EXPECT_FALSE(ledger.set(model, moving));
  EXPECT_EQ(ledger.slots_taken("w-0"), 1U);
  EXPECT_EQ(ledger.slots_taken("w-1"), 0U);
  EXPECT_THAT(ledger.models_on("w-1"), ::testing::ElementsAre(model));
  EXPECT_TRUE(ledger.set(model, {}));
  EXPECT_EQ(ledger.slots_taken("w-0"), 0U);
  EXPECT_THAT(ledger.entries(), ::testing::IsEmpty());
}

TEST(AssignCopies, PassesOverFullWorkersButKeepsItsOwnSlot) {
  const Fleet fleet({fleet_worker("w-0", 3), fleet_worker("w-1", 4)});
  Ledger ledger;
  ledger.set({"ns", "other"}, {.copies = {{"w-0"}, {"w-1"}}});
  const Occupancy occupancy{fleet, ledger, {.all_models = 2}};

  const Assignment refused = assign_copies(occupancy, {.copies = 2});
  EXPECT_THAT(refused.workers, ::testing::ElementsAre(1));
  EXPECT_THAT(refused.full, ::testing::ElementsAre(0));
  EXPECT_EQ(refused.shortage->reason, "CapacityExceeded");
  EXPECT_THAT(refused.shortage->message,
              ::testing::StartsWith("1 of 2 copies are placed, because the other workers are full. "
                                    "Of a worker's 3 host slots, All models take 2, 0 are reserved "
                                    "for OnDemand models, and 1 are for kept copies"));

  EXPECT_EQ(assign_copies(occupancy, {.copies = 2, .spares = 1, .own = {0}}).shortage,
            std::nullopt);
  EXPECT_EQ(assign_copies(occupancy, {.copies = 3, .own = {0}}).shortage->reason,
            "NotEnoughWorkers");
}

TEST(AssignCopies, KeepsAHolderWhoseFirstAnswerIsAwaited) {
  for (std::uint64_t key = 0; key < 20; ++key) {
    std::vector<WorkerView> workers = {fleet_worker("w-0"), fleet_worker("w-1")};
    const Ledger ledger;
    const auto before = assign_copies({Fleet(workers), ledger, {}}, {key, 1}).workers;
    workers[before.at(0)].listed_once = false;
    EXPECT_EQ(assign_copies({Fleet(workers), ledger, {}}, {key, 1, 0, before}).workers, before);
    workers[before.at(0)].callable = false;
    EXPECT_NE(assign_copies({Fleet(workers), ledger, {}}, {key, 1, 0, before}).workers, before);
  }
}

TEST(WouldMove, AgreesWithAFullAssignment) {
  std::vector<WorkerView> workers;
  for (std::uint64_t i = 0; i < 7; ++i) {
    workers.push_back(fleet_worker("w-" + std::to_string(i)));
    workers.back().node = i % 2;
  }
  const Fleet grown(workers);
  workers.pop_back();
  const Fleet fleet(workers);
  const Ledger ledger;
  const std::size_t added[] = {6};
  for (std::uint64_t key = 0; key < 200; ++key) {
    LedgerEntry entry{.model_key = key, .wanted = 1 + (key % 7)};
    const CopiesWanted wanted{key, entry.wanted};
    for (const std::size_t index : assign_copies({fleet, ledger, {}}, wanted).workers)
      entry.copies.push_back({workers[index].pod_uid});
    EXPECT_EQ(would_move({grown, ledger, {}}, entry, added),
              assign_copies({grown, ledger, {}}, wanted).workers.back() == 6);
  }
}

PodPtr frontend_with(std::vector<kube::EnvVar> env, const std::string& graph = "g") {
  const auto pod = fleet_pod("frontend", graph, "frontend");
  pod->spec.containers[0].env = std::move(env);
  return pod;
}

TEST(SummarizeFleet, NamesWhatEachPolicyLacks) {
  const kube::EnvVar lora_on{"DYN_LORA_ENABLED", "True"};
  const PodPtr good = frontend_with({lora_on, {"DYN_LORA_ALLOCATION_ENABLED", "0"}});
  const PodPtr from_config_map = frontend_with({lora_on, {"DYN_LORA_ALLOCATION_ENABLED", ""}});
  const PodPtr allocating = frontend_with({lora_on});
  const PodPtr foreign = frontend_with({}, "another graph");
  const worker::WorkerTraits stock;
  const worker::WorkerTraits agent{.has_agent = true};
  const worker::WorkerTraits followed{.has_agent = true, .has_gateway = true};

  const struct {
    bool is_dynamo;
    worker::WorkerTraits traits;
    std::vector<PodPtr> frontends;
    Routing routing;
    std::string replicas, on_demand;
  } cases[] = {
      {true, stock, {good}, Routing::kPresent, "", "NoGateway"},
      {true, stock, {from_config_map}, Routing::kPresent, "", "NoGateway"},
      {true, stock, {foreign}, Routing::kAssumed, "", "NoGateway"},
      {true, stock, {good, allocating}, Routing::kMissing, "FrontendMisconfigured", "NoGateway"},
      {true, followed, {good}, Routing::kPresent, "", ""},
      {true,
       followed,
       {allocating},
       Routing::kMissing,
       "FrontendMisconfigured",
       "FrontendMisconfigured"},
      {false, agent, {}, Routing::kMissing, "NoGateway", "NoGateway"},
      {false, followed, {allocating}, Routing::kPresent, "", ""},
  };

  const Ledger ledger;
  for (const auto& one : cases) {
    SCOPED_TRACE(&one - cases);
    WorkerView only = fleet_worker("w-0");
    only.is_dynamo = one.is_dynamo;
    only.traits = one.traits;
    const FleetSummary summary = summarize_fleet({Fleet({only}), ledger, {}}, one.frontends);
    EXPECT_EQ(summary.replicas_routing, one.routing);
    EXPECT_EQ(summary.replicas_obstacle.value_or(Obstacle{}).reason, one.replicas);
    EXPECT_EQ(summary.on_demand_obstacle.value_or(Obstacle{}).reason, one.on_demand);
  }
}

TEST(SummarizeFleet, GivesAGatewayTimeAfterARestartOfEverything) {
  WorkerView only = fleet_worker("w-0");
  only.traits = {.has_agent = true};
  const Ledger ledger;
  for (const bool awaits : {true, false}) {
    only.awaits_gateway = awaits;
    const FleetSummary summary =
        summarize_fleet({Fleet({only}), ledger, {}}, std::vector<PodPtr>());
    EXPECT_EQ(summary.is_provisional, awaits);
  }
  only.awaits_gateway = true;
  only.predates_process = false;
  EXPECT_FALSE(summarize_fleet({Fleet({only}), ledger, {}}, std::vector<PodPtr>()).is_provisional);
}

TEST(SummarizeFleet, NeedsAReadyAgentWithAFreeSlotForDemand) {
  WorkerView only = fleet_worker("w-0", 2);
  only.traits = {.has_agent = true, .has_gateway = true};
  const Ledger ledger;
  const auto obstacle = [&](std::size_t all_models) {
    const Fleet fleet({only});
    return summarize_fleet({fleet, ledger, {all_models}}, std::nullopt).on_demand_obstacle;
  };
  EXPECT_EQ(obstacle(1), std::nullopt);
  EXPECT_EQ(obstacle(2)->reason, "CapacityExceeded");
  only.pod_ready = false;
  EXPECT_EQ(obstacle(1)->reason, "NoReadyEndpoints");
}

TEST(JudgeNewcomer, LeavesEachRoleASlotForRequests) {
  using enum Admission;
  const auto agent = [](const std::string& name, std::uint32_t slots) {
    WorkerView made = fleet_worker(name, slots);
    made.traits = {.has_agent = true, .has_gateway = true};
    made.traits.holds_versions = true;
    made.is_prefill = name.starts_with('p');
    return made;
  };
  WorkerView starting = agent("w", 9);
  starting.listed_once = false;
  WorkerView leaving = agent("w", 9);
  leaving.is_in_service = false;
  Ledger ledger;
  ledger.set({"ns", "kept"}, {.wanted = 1, .copies = {{.pod_uid = "keeper"}}});

  const struct {
    std::string_view name;
    std::vector<WorkerView> workers;
    SlotDemand demand;
    Admission admission;
  } cases[] = {
      {"the last but one", {agent("a", 4)}, {2, true}, kGranted},
      {"the last", {agent("a", 4)}, {3, true}, kRefused},
      {"none is left", {agent("a", 4)}, {5, true}, kRefused},
      {"no OnDemand model", {agent("a", 4)}, {5, false}, kGranted},
      {"no limit", {agent("a", 0)}, {500, true}, kGranted},
      {"no agent", {fleet_worker("a", 4)}, {3, true}, kGranted},
      {"a kept copy counts", {agent("keeper", 4)}, {2, true}, kRefused},
      {"one worker is enough", {agent("keeper", 4), agent("a", 4)}, {2, true}, kGranted},
      {"prefill is full", {agent("prefill", 4), agent("a", 9)}, {3, true}, kRefused},
      {"room that is not in service", {agent("a", 4), starting, leaving}, {3, true}, kRefused},
      {"no answer yet", {starting}, {0, true}, kUndecided},
      {"no worker", {}, {0, true}, kUndecided},
  };

  for (const auto& one : cases)
    EXPECT_EQ(judge_newcomer({Fleet(one.workers), ledger, one.demand}), one.admission) << one.name;
}

// Each word is a role's letter and a generation's digit.
std::vector<WorkerView> generations_of(const std::vector<std::string>& words, std::uint32_t slots) {
  std::vector<WorkerView> workers;
  for (const std::string& word : words) {
    WorkerView& one =
        workers.emplace_back(fleet_worker(word + std::to_string(workers.size()), slots));
    one.is_prefill = word[0] == 'p';
    one.group = one.is_prefill ? 1 : 2;
    one.generation = placement::rendezvous_key(word.substr(1));
  }
  return workers;
}

TEST(AssignCopies, KeepsBothRolesInOneGeneration) {
  const struct {
    std::vector<std::string> workers;
    std::uint32_t slots;
    std::set<std::string> placements;
  } cases[] = {
      {{"d1", "d1", "p1", "p1", "d2", "p2"}, 0, {"d1p1d2p2"}},
      {{"d1", "d1", "p1", "p1", "d2", "p2"}, 1, {"d1p1", "d2p2"}},
      {{"d1", "p1", "d2", "d2"}, 1, {"d1p1"}},
      {{"p1", "p1", "d2", "p2"}, 1, {"d2p2"}},
  };

  Ledger ledger;
  for (const char* name : {"a", "b"}) ledger.set({"ns", name}, {.wanted = 1});
  for (const auto& one : cases) {
    const Fleet fleet(generations_of(one.workers, one.slots));
    std::set<std::string> placements;
    for (std::uint64_t key = 0; key < 100; ++key) {
      const Assignment assignment = assign_copies({fleet, ledger, {}}, {key, 1});
      EXPECT_FALSE(assignment.shortage);
      std::string text;
      for (const std::size_t index : assignment.workers) text += one.workers[index];
      placements.insert(text);
    }
    EXPECT_EQ(placements, one.placements);
  }
}

TEST(AssignCopies, UnloadsNothingDuringAnUpdateOfDynamoWithoutAGateway) {
  const struct {
    const char* name;
    std::vector<std::string> workers = {"d1", "d1", "d2"};
    std::uint32_t slots = 0;
    bool has_gateway = false;
    bool is_sick = false;
    bool stays = false;
  } cases[] = {
      {.name = "during the update", .stays = true},
      {.name = "after it", .workers = {"d2", "d2", "d2"}},
      {.name = "with too few slots", .slots = 1},
      {.name = "with a gateway", .has_gateway = true},
      {.name = "on a failing engine", .is_sick = true},
  };

  Ledger ledger;
  for (const char* name : {"a", "b"}) ledger.set({"ns", name}, {.wanted = 2});
  for (const auto& one : cases) {
    std::vector<WorkerView> workers = generations_of(one.workers, one.slots);
    for (WorkerView& worker : workers) {
      worker.is_dynamo = true;
      worker.traits.has_gateway = one.has_gateway;
    }
    workers[0].traits.is_sick = one.is_sick;
    const Fleet fleet(workers);
    bool stays = true;
    for (std::uint64_t key = 0; key < 100; ++key) {
      const CopiesWanted wanted{.model_key = key, .copies = 2, .own = {0, 1}};
      stays &= assign_copies({fleet, ledger, {}}, wanted).workers.front() == 0;
    }
    EXPECT_EQ(stays, one.stays) << one.name;
  }
}

TEST(AssignCopies, AddsSubstitutesOnlyToAGroupThatLacksCopies) {
  std::vector<WorkerView> workers;
  for (std::uint64_t i = 0; i < 10; ++i) {
    workers.push_back(fleet_worker("w-" + std::to_string(i)));
    workers.back().group = i / 5;
  }
  const Fleet fleet(workers);
  const Ledger ledger;
  const Occupancy occupancy{fleet, ledger, {}};
  std::vector<std::size_t> order = {0, 1, 2, 3, 4};
  std::ranges::sort(order, std::greater(),
                    [&](std::size_t i) { return placement::rendezvous_score(7, workers[i].key); });

  // The workers of the first group are in the model's order, and `x` cannot store the files.
  const struct {
    std::size_t copies;
    std::string disks;
    std::size_t assigned;
  } cases[] = {{1, ".....", 1}, {1, "x....", 2}, {1, "xx...", 3}, {1, "xxxxx", 3}, {1, ".x...", 1},
               {1, "x.x..", 2}, {2, ".x...", 3}, {2, "xx...", 4}, {2, "..xx.", 2}, {5, "x....", 5}};

  for (const auto& one : cases) {
    CopiesWanted wanted{.model_key = 7, .copies = one.copies};
    std::vector<std::size_t> expected = assign_copies(occupancy, wanted).workers;
    for (std::size_t i = 0; i < order.size(); ++i) {
      if (one.disks[i] == 'x') wanted.unable_to_store.insert(workers[order[i]].pod_uid);
      if (i >= one.copies && i < one.assigned) expected.push_back(order[i]);
    }
    std::ranges::sort(expected);
    EXPECT_EQ(assign_copies(occupancy, wanted).workers, expected) << one.copies << one.disks;
  }
}

TEST(AssignCopies, GivesEveryPrefillWorkerACopyIfTheFrontendMayUseAny) {
  std::vector<WorkerView> workers = generations_of({"p1", "p1", "d1", "d1"}, 1);
  workers[0].needs_every_copy = workers[1].needs_every_copy = true;
  const Fleet fleet(workers);
  Ledger ledger;
  EXPECT_EQ(assign_copies({fleet, ledger, {}}, {1, 1}).workers.size(), 3);
  ledger.set({"ns", "other"}, {.wanted = 1, .copies = {{workers[0].pod_uid}}});
  EXPECT_EQ(assign_copies({fleet, ledger, {}}, {1, 1}).shortage.value_or(Obstacle()).reason,
            "CapacityExceeded");
}

}  // namespace
}  // namespace dynamod::controllers::model
