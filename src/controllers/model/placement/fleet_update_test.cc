// Where copies go while an update replaces workers, and on workers of Dynamo before 1.5.
#include <gmock/gmock.h>

#include "controllers/model/placement/fleet.h"
#include "protocol/placement/rendezvous.h"

namespace dynamod::controllers::model {
namespace {

using ::testing::IsEmpty;

constexpr std::uint64_t kModelKeys = 100;

// Each word is a worker. It starts with the role (`p` or `d`) and the generation's digit, and may
// go on with these signs:
//   *  it has the model's copy      !  it is next to stop      ?  it has not answered yet
//   #  other models fill it         <  it runs Dynamo 1.3      +  it has the edited template
//   g  a gateway is connected
using Words = std::vector<std::string>;

struct Scene {
  explicit Scene(const Words& words, std::uint32_t host_slots = 1) {
    std::vector<WorkerView> workers;
    for (const std::string& word : words) {
      if (word.contains('*')) own.push_back(workers.size());
      WorkerView& worker = workers.emplace_back();
      worker.pod_uid = "w-" + std::to_string(workers.size() - 1);
      worker.key = worker.node = placement::rendezvous_key(worker.pod_uid.view());
      worker.is_prefill = word[0] == 'p';
      worker.group = worker.component = worker.is_prefill ? 1 : 2;
      worker.generation = placement::rendezvous_key(word.substr(1, 1));
      worker.source = word.contains('+') ? 1 : 0;
      worker.host_slots = host_slots;
      worker.callable = worker.is_in_service = worker.pod_ready = worker.is_dynamo = true;
      worker.listed_once = !word.contains('?');
      worker.is_next_to_stop = word.contains('!');
      worker.falls_back_to_base = word.contains('<');
      worker.traits.has_gateway = word.contains('g');
      for (std::uint32_t i = 0; word.contains('#') && i < host_slots; ++i)
        ledger.set({worker.pod_uid.str(), std::to_string(i)}, {.copies = {{worker.pod_uid}}});
    }
    fleet = Fleet(std::move(workers));
    // These make the models too many to keep them all in every generation.
    for (const char* name : {"a", "b"}) ledger.set({"ns", name}, {.wanted = 1});
  }

  [[nodiscard]] Assignment assign(std::uint64_t key, std::size_t copies) const {
    return assign_copies({fleet, ledger, {}}, {.model_key = key, .copies = copies, .own = own});
  }

  // Returns the placements that occur among many models. Each lists the workers' indexes, and then
  // the reason of a shortage.
  [[nodiscard]] std::set<std::string> placements(std::size_t copies) const {
    std::set<std::string> found;
    for (std::uint64_t key = 0; key < kModelKeys; ++key) {
      const Assignment assignment = assign(key, copies);
      std::string text;
      for (const std::size_t index : assignment.workers) text += std::to_string(index);
      found.insert(text + assignment.shortage.value_or(Obstacle()).reason);
    }
    return found;
  }

  Fleet fleet = Fleet();
  Ledger ledger;
  std::vector<std::size_t> own;
};

struct PlacementCase {
  const char* name;
  Words workers;
  std::size_t copies;
  std::set<std::string> placements;
  std::uint32_t host_slots = 1;
};

void expect_placements(const std::vector<PlacementCase>& cases) {
  for (const PlacementCase& one : cases)
    EXPECT_EQ(Scene(one.workers, one.host_slots).placements(one.copies), one.placements)
        << one.name;
}

TEST(OldDynamo, KeepsEveryModelOnEveryWorkerOutsideTheSlots) {
  expect_placements({
      {"with room", {"d1<", "d1<", "d1<"}, 1, {"012"}},
      {"without room", {"d1<#", "d1<#", "p1<#"}, 1, {"012"}},
      {"next to stop", {"d1<!", "d1<"}, 1, {"01"}},
      {"no copies wanted", {"d1<*", "d1<*"}, 0, {""}},
      {"too few workers", {"d1<", "d1<"}, 3, {"01NotEnoughWorkers"}},
      {"a newer or unknown version", {"d1", "d1"}, 1, {"0", "1"}},
      {"a gateway", {"d1<g", "d1<g"}, 1, {"0", "1"}},
      {"a gateway, and no room", {"d1<g#"}, 1, {"CapacityExceeded"}},
  });
}

TEST(OldDynamo, HandsItsModelsToUpgradedWorkers) {
  expect_placements({
      {"a new worker gets its share", {"d1<*", "d1<*", "d2"}, 1, {"01", "012"}},
      {"within its slots", {"d1<*", "d1<*", "d2#"}, 1, {"01"}},
      {"the last old worker", {"d1<*!", "d2", "d2"}, 1, {"01", "02"}},
      {"the last old pair", {"d1<*!", "p1<*!", "d2", "p2"}, 1, {"0123"}},
  });
}

TEST(OldDynamo, LeavesItsSlotsToOtherPolicies) {
  const Scene scene({"d1<#", "d1#"}, 4);
  const Occupancy occupancy{scene.fleet, scene.ledger, {.all_models = 1}};
  EXPECT_EQ(occupancy.free_slots(scene.fleet.workers()[0]), 3U);
  EXPECT_EQ(occupancy.free_slots(scene.fleet.workers()[1]), 0U);
}

TEST(NextToStop, KeepsItsCopiesButDoesNotCount) {
  expect_placements({
      {"a holder", {"d1*!", "d1", "d1"}, 1, {"01", "02"}},
      {"one of two holders", {"d1*!", "d1*", "d1"}, 2, {"012"}},
      {"a new model", {"d1!", "d1", "d1"}, 1, {"1", "2"}},
      {"a new model, with room for all", {"d1!", "d2"}, 1, {"1"}, 0},
      {"no copies wanted", {"d1*!", "d1"}, 0, {""}},
      {"the only worker", {"d1!"}, 1, {"0"}},
      {"the only usable worker", {"d1!", "d1?"}, 1, {"0"}},
      {"the others are full", {"d1*!", "d1#"}, 1, {"0"}},
      {"the others are too few", {"d1*!", "d1*"}, 2, {"01"}},
  });
}

TEST(NextToStop, GetsACompletePairThatStays) {
  expect_placements({
      {"its role has another worker", {"d1*!", "d1", "p1*"}, 1, {"012"}},
      {"the last decode worker", {"d1*!", "p1*", "d2", "p2"}, 1, {"023"}},
      {"the last prefill worker", {"d1*", "p1*!", "d2", "p2"}, 1, {"123"}},
      {"both", {"d1*!", "p1*!", "d2", "p2"}, 1, {"0123"}},
      {"the new generation lacks a role", {"d1*!", "p1*", "d2"}, 1, {"01"}},
      {"the new prefill worker is full", {"d1*!", "d1", "p1*", "d2", "p2#"}, 1, {"012"}},
      {"no pair stays", {"d1!", "d1", "p1!", "d2"}, 1, {"12"}},
  });
}

TEST(NextToStop, GetsTheLastFreeSlotsForFirstCopies) {
  Scene scene({"d1!", "d1", "d1"}, 2);
  const kube::ObjectKey single{"ns", "single"};
  const kube::ObjectKey twice{"ns", "twice"};
  scene.ledger.set(single, {.wanted = 1, .copies = {{"w-0"}}});
  scene.ledger.set(twice, {.wanted = 2, .copies = {{"w-0"}, {"w-1"}}});
  scene.ledger.set({"ns", "other"}, {.wanted = 2, .copies = {{"w-1"}, {"w-2"}}});
  const std::size_t with_room[] = {2};
  const auto moves = [&](const kube::ObjectKey& model) {
    return would_move({scene.fleet, scene.ledger, {}}, scene.ledger.find(model), with_room);
  };

  scene.own = {0, 1};
  EXPECT_EQ(scene.placements(2), std::set<std::string>{"01"});
  EXPECT_THAT(scene.assign(1, 2).full, ::testing::ElementsAre(2));
  EXPECT_FALSE(moves(twice));
  scene.own = {1};
  EXPECT_EQ(scene.placements(1), std::set<std::string>{"1"}) << "a move would take the slot too";
  scene.own = {0};
  EXPECT_EQ(scene.placements(1), std::set<std::string>{"02"});
  EXPECT_TRUE(moves(single));

  scene.ledger.set(single, {});
  scene.own = {0, 1};
  EXPECT_EQ(scene.placements(2), std::set<std::string>{"012"});
  EXPECT_THAT(scene.assign(1, 2).full, IsEmpty());
  EXPECT_TRUE(moves(twice));
}

TEST(UpdateInOneNamespace, UnloadsNothingWithoutAGateway) {
  expect_placements({
      {"during the update", {"d1*", "d1+"}, 1, {"0", "01"}, 0},
      {"before a new worker has come", {"d1*", "d1", "d1!"}, 1, {"0", "01"}, 0},
      {"after the update", {"d1+*", "d1+"}, 1, {"0", "1"}, 0},
      {"components always differ", {"d1*", "d1", "p1+*"}, 1, {"02", "12"}, 0},
      {"with a gateway", {"d1g*", "d1g+"}, 1, {"0", "1"}, 0},
      {"with too few slots", {"d1*", "d1+"}, 1, {"0", "1"}, 1},
  });
}

}  // namespace
}  // namespace dynamod::controllers::model
