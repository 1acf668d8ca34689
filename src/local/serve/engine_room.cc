#include "local/serve/engine_room.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <ranges>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "adapter/cache/room_request.h"
#include "kinds/worker/idle_state.h"
#include "local/serve/engine_flags.h"
#include "local/serve/slot_choice.h"
#include "local/serve/vllm_choice.h"
#include "protocol/engines/lora_ranks.h"
#include "protocol/engines/slot_rules.h"

namespace dynamod::serve {

namespace {

// It takes the rank limit and the vocabulary from the room, and chooses the modules itself.
using SizeRoom = std::function<SlotChoice(const EngineRoom&)>;

void add_higher_rank(RoomChoice& rooms, const Growth& growth, const SizeRoom& size) {
  const EngineRoom first = room_of(rooms.first);
  for (const unsigned limit : std::views::reverse(engines::kRankLimits)) {
    if (limit > kLaterRankMax || limit <= first.rank_limit) continue;
    SlotChoice larger = size({.rank_limit = limit, .has_vocabulary = first.has_vocabulary});
    if (!larger.fits_gpu) continue;
    if (room_of(larger).holds(first)) return rooms.larger.push_back(std::move(larger));
    if (!growth.is_unattended) continue;
    rooms.first = std::move(larger);
    return;
  }
}

RoomChoice with_larger_rooms(SlotChoice first, const Growth& growth, const SizeRoom& size) {
  RoomChoice rooms{.first = std::move(first)};
  if (growth.raises_rank) add_higher_rank(rooms, growth, size);
  if (!growth.adds_vocabulary || room_of(rooms.first).has_vocabulary) return rooms;
  std::vector<EngineRoom> without{room_of(rooms.first)};
  std::ranges::transform(rooms.larger, std::back_inserter(without), room_of);
  for (const EngineRoom& room : without) {
    SlotChoice larger = size({.rank_limit = room.rank_limit, .has_vocabulary = true});
    larger.flags.emplace_back(kVocabularyFlag);
    if (larger.fits_gpu && room_of(larger).holds(room)) rooms.larger.push_back(std::move(larger));
  }
  return rooms;
}

}  // namespace

bool EngineRoom::holds(const EngineRoom& other) const {
  return rank_limit >= other.rank_limit && (has_vocabulary || !other.has_vocabulary) &&
         (modules.empty() ||
          (!other.modules.empty() && std::ranges::includes(modules, other.modules)));
}

bool EngineRoom::meets(const adapter::RoomRequest& request) const {
  return rank_limit >= request.rank && (has_vocabulary || !request.needs_vocabulary);
}

EngineRoom room_of(const SlotChoice& choice) {
  const std::vector<std::string>& targets = choice.settings.targets;
  return {
      choice.settings.rank, {targets.begin(), targets.end()}, choice.settings.has_vocabulary_flag};
}

unsigned first_rank_limit(unsigned rank, bool is_unattended) {
  return rank_limit_for(is_unattended ? std::max(rank, kLaterRankMax) : rank);
}

RoomChoice choose_rooms(const SlotNeeds& needs, const engines::SlotRules& rules, Growth growth) {
  return with_larger_rooms(choose_slots(needs, rules), growth, [&](const EngineRoom& room) {
    SlotNeeds more = needs;
    more.rank_limit = more.rank_limit_min = room.rank_limit;
    more.user.has_vocabulary_flag = room.has_vocabulary;
    return choose_slots(more, rules);
  });
}

RoomChoice choose_rooms(const EngineRoom& first, Growth growth) {
  const auto size = [](const EngineRoom& room) {
    SlotChoice choice;
    choice.settings.rank = room.rank_limit;
    choice.settings.has_vocabulary_flag = room.has_vocabulary;
    return choice;
  };
  return with_larger_rooms(size(first), growth, size);
}

// Each part is offered only if it can be had alone, so that no request goes unanswered.
RoomOffer room_offer(const EngineRoom& room, std::span<const SlotChoice> larger) {
  RoomOffer offer;
  for (const SlotChoice& choice : larger) {
    const EngineRoom other = room_of(choice);
    if (!other.holds(room)) continue;
    const bool adds_rank = other.rank_limit > room.rank_limit;
    const bool adds_vocabulary = other.has_vocabulary != room.has_vocabulary;
    if (adds_rank && !adds_vocabulary) offer.rank_ceiling = other.rank_limit;
    offer.has_vocabulary |= adds_vocabulary && !adds_rank;
  }
  return offer;
}

const SlotChoice* next_room(const EngineRoom& room, std::span<const SlotChoice> larger,
                            std::span<const adapter::RoomRequest> requests) {
  const bool wants_rank = std::ranges::any_of(
      requests, [&](const adapter::RoomRequest& one) { return one.rank > room.rank_limit; });
  const bool wants_vocabulary =
      std::ranges::any_of(requests, &adapter::RoomRequest::needs_vocabulary);
  const SlotChoice* next = nullptr;
  for (const SlotChoice& choice : larger) {
    const EngineRoom other = room_of(choice);
    const bool adds_rank = other.rank_limit > room.rank_limit;
    const bool adds_vocabulary = other.has_vocabulary != room.has_vocabulary;
    if (!other.holds(room) || (adds_rank && !wants_rank) || (adds_vocabulary && !wants_vocabulary))
      continue;
    if (adds_rank && adds_vocabulary) return &choice;
    if (next == nullptr && (adds_rank || adds_vocabulary)) next = &choice;
  }
  return next;
}

RaisePhase next_raise_phase(RaisePhase phase, kinds::IdleState workers) {
  if (phase == RaisePhase::kServing || phase == RaisePhase::kFailed) return phase;
  if (workers == kinds::IdleState::kWakeFailed) return RaisePhase::kFailed;
  if (workers == kinds::IdleState::kStarting) return RaisePhase::kStarting;
  return phase == RaisePhase::kStarting ? RaisePhase::kServing : phase;
}

}  // namespace dynamod::serve
