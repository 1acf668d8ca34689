#include "local/serve/engine_room.h"

#include <algorithm>
#include <ranges>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "kinds/worker/idle_state.h"
#include "local/serve/engine_flags.h"
#include "local/serve/slot_choice.h"
#include "protocol/engines/lora_ranks.h"
#include "protocol/engines/slot_rules.h"

namespace dynamod::serve {

bool EngineRoom::holds(const EngineRoom& other) const {
  return rank_limit >= other.rank_limit &&
         (modules.empty() ||
          (!other.modules.empty() && std::ranges::includes(modules, other.modules)));
}

EngineRoom room_of(const SlotChoice& choice) {
  const std::vector<std::string>& targets = choice.settings.targets;
  return {choice.settings.rank, {targets.begin(), targets.end()}};
}

unsigned first_rank_limit(unsigned rank, std::span<const unsigned> source_ranks) {
  for (const unsigned one : source_ranks) rank = std::max(rank, one == 0 ? kLaterRankMax : one);
  return rank_limit_for(rank);
}

RoomChoice choose_rooms(const SlotNeeds& needs, const engines::SlotRules& rules,
                        Arrivals arrivals) {
  RoomChoice rooms{.first = choose_slots(needs, rules)};
  if (needs.user.rank != 0) return rooms;
  for (const unsigned limit : std::views::reverse(engines::kRankLimits)) {
    if (limit > kLaterRankMax || limit <= rooms.first.settings.rank) continue;
    SlotNeeds more = needs;
    more.rank_limit = more.rank_limit_min = limit;
    SlotChoice larger = choose_slots(more, rules);
    if (!larger.fits_gpu) continue;
    if (room_of(larger).holds(room_of(rooms.first))) {
      rooms.larger = std::move(larger);
      break;
    }
    if (arrivals == Arrivals::kUnattended) return {.first = std::move(larger)};
  }
  return rooms;
}

RaisePhase next_raise_phase(RaisePhase phase, kinds::IdleState workers) {
  if (phase == RaisePhase::kServing || phase == RaisePhase::kFailed) return phase;
  if (workers == kinds::IdleState::kWakeFailed) return RaisePhase::kFailed;
  if (workers == kinds::IdleState::kStarting) return RaisePhase::kStarting;
  return phase == RaisePhase::kStarting ? RaisePhase::kServing : phase;
}

}  // namespace dynamod::serve
