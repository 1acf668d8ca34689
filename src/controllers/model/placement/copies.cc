#include "controllers/model/placement/copies.h"

#include <algorithm>
#include <limits>
#include <tuple>

#include "protocol/placement/rendezvous.h"

namespace dynamod::controllers::model {

namespace {

constexpr std::size_t kReserveDivisor = 4;

struct RankedCandidate : Candidate {
  std::uint64_t rank = 0;  // the inverted score, so that the best sorts first
  std::size_t index = 0;
  std::size_t better_on_node = 0;

  [[nodiscard]] auto precedence() const {
    return std::tuple(!is_usable, pairing, is_next_to_stop, takes_scarce_slot);
  }
};

}  // namespace

std::vector<std::size_t> place_copies(std::uint64_t model_key, std::size_t copies,
                                      std::span<const Candidate> candidates) {
  std::vector<RankedCandidate> ranked;
  ranked.reserve(candidates.size());
  for (const Candidate& one : candidates)
    ranked.push_back({one, ~placement::rendezvous_score(model_key, one.key), ranked.size()});
  std::ranges::sort(ranked, {}, [](const RankedCandidate& one) {
    return std::tuple(one.group, one.node, one.precedence(), one.rank);
  });
  for (std::size_t i = 1; i < ranked.size(); ++i) {
    const RankedCandidate& previous = ranked[i - 1];
    if (previous.group == ranked[i].group && previous.node == ranked[i].node)
      ranked[i].better_on_node = previous.better_on_node + 1;
  }
  std::ranges::sort(ranked, {}, [](const RankedCandidate& one) {
    return std::tuple(one.group, one.precedence(), one.better_on_node, one.rank);
  });
  std::vector<std::size_t> chosen;
  std::size_t group_start = 0;
  for (std::size_t i = 0; i < ranked.size(); ++i) {
    if (ranked[i].group != ranked[group_start].group) group_start = i;
    if (i - group_start < copies) chosen.push_back(ranked[i].index);
  }
  std::ranges::sort(chosen);
  return chosen;
}

SlotShares share_slots(std::uint32_t host_slots, SlotDemand demand) {
  if (host_slots == 0)
    return {.all = demand.all_models, .kept = std::numeric_limits<std::size_t>::max()};
  const std::size_t rest = host_slots - std::min<std::size_t>(host_slots, demand.all_models);
  const std::size_t quarter = (host_slots + kReserveDivisor - 1) / kReserveDivisor;
  const std::size_t reserved = demand.has_on_demand ? std::min(rest, quarter) : 0;
  return {.all = demand.all_models, .reserved = reserved, .kept = rest - reserved};
}

}  // namespace dynamod::controllers::model
