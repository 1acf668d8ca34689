// The choice of workers, and the shares of a worker's slots.
#include "controllers/model/placement/copies.h"

#include <algorithm>
#include <set>

#include <gmock/gmock.h>

#include "protocol/placement/rendezvous.h"

namespace dynamod::controllers::model {
namespace {

constexpr std::size_t kManyModels = 500;

std::uint64_t numbered_key(const char* prefix, std::size_t number) {
  return placement::rendezvous_key(prefix + std::to_string(number));
}

std::vector<Candidate> candidates_on(std::size_t workers, std::size_t nodes) {
  std::vector<Candidate> candidates;
  for (std::size_t i = 0; i < workers; ++i)
    candidates.push_back({.key = numbered_key("pod-", i), .node = i % nodes});
  return candidates;
}

TEST(PlaceCopies, TakesTheFirstWorkerInTheOrderOfGateways) {
  const auto candidates = candidates_on(10, 3);
  for (std::size_t model = 0; model < 50; ++model) {
    const std::uint64_t key = numbered_key("model-", model);
    const auto best = std::ranges::max_element(candidates, {}, [&](const Candidate& candidate) {
      return placement::rendezvous_score(key, candidate.key);
    });
    EXPECT_THAT(place_copies(key, 1, candidates),
                ::testing::ElementsAre(best - candidates.begin()));
  }
}

TEST(PlaceCopies, SpreadsOverNodes) {
  const struct {
    std::size_t workers, nodes, copies, placed, nodes_used;
  } cases[] = {{12, 3, 3, 3, 3}, {12, 3, 2, 2, 2}, {12, 3, 7, 7, 3},
               {12, 1, 4, 4, 1}, {2, 2, 5, 2, 2},  {4, 2, 0, 0, 0}};

  for (const auto& one : cases) {
    const auto candidates = candidates_on(one.workers, one.nodes);
    for (std::size_t model = 0; model < 20; ++model) {
      const auto chosen = place_copies(numbered_key("model-", model), one.copies, candidates);
      std::set<std::uint64_t> nodes;
      for (const std::size_t index : chosen) nodes.insert(candidates[index].node);
      EXPECT_EQ(chosen.size(), one.placed);
      EXPECT_EQ(nodes.size(), one.nodes_used);
    }
  }
}

TEST(PlaceCopies, MovesOnlyTheShareOfANewWorker) {
  const auto before = candidates_on(9, 5);
  const auto after = candidates_on(10, 5);
  std::size_t moved = 0;
  for (std::size_t model = 0; model < kManyModels; ++model) {
    const auto old_places = place_copies(numbered_key("model-", model), 2, before);
    for (const std::size_t index : place_copies(numbered_key("model-", model), 2, after)) {
      if (std::ranges::binary_search(old_places, index)) continue;
      EXPECT_EQ(index, 9U);
      ++moved;
    }
  }
  // A tenth of the 1,000 copies.
  EXPECT_GT(moved, 70U);
  EXPECT_LT(moved, 130U);
}

TEST(PlaceCopies, KeepsItsCopiesWhenOneIsAdded) {
  const auto candidates = candidates_on(8, 3);
  for (std::size_t copies = 0; copies < 8; ++copies) {
    EXPECT_THAT(place_copies(7, copies, candidates),
                ::testing::IsSubsetOf(place_copies(7, copies + 1, candidates)));
  }
}

TEST(PlaceCopies, FillsEachGroupAndTakesUnusableWorkersLast) {
  const std::vector<Candidate> candidates = {{.key = 1, .node = 1, .group = 1, .is_usable = false},
                                             {.key = 2, .node = 2, .group = 1},
                                             {.key = 3, .node = 2, .group = 1},
                                             {.key = 4, .node = 1, .group = 2, .is_usable = false},
                                             {.key = 5, .node = 1, .group = 2}};
  for (std::uint64_t model = 0; model < 20; ++model)
    EXPECT_THAT(place_copies(model, 2, candidates), ::testing::ElementsAre(1, 2, 3, 4));
}

TEST(ShareSlots, ServesAllModelsFirstAndReservesAQuarterForDemand) {
  const struct {
    std::uint32_t host;
    SlotDemand demand;
    SlotShares shares;
  } cases[] = {
      {32, {0, false}, {0, 0, 32}},     {32, {4, false}, {4, 0, 28}}, {32, {4, true}, {4, 8, 20}},
      {2, {0, true}, {0, 1, 1}},        {8, {7, true}, {7, 1, 0}},    {8, {20, true}, {20, 0, 0}},
      {0, {5, true}, {5, 0, SIZE_MAX}},
  };

  for (const auto& one : cases)
    EXPECT_EQ(share_slots(one.host, one.demand), one.shares) << one.host;
}

}  // namespace
}  // namespace dynamod::controllers::model
