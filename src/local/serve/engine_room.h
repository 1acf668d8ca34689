// Decides which adapters the engine of `dynamod serve` has room for, and when it gets more. Pure.
//
// vLLM computes its whole rank limit for every adapter, and refuses prompt_logprobs if it has slots
// for the vocabulary. So the engine starts with the room that the present adapters need. The larger
// rooms are chosen at the same time, while no engine occupies the GPU. They have only one higher
// rank limit, so a run has at most one restart for the rank, and one for the vocabulary.
#pragma once

#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "adapter/cache/room_request.h"
#include "kinds/worker/idle_state.h"
#include "local/serve/slot_choice.h"
#include "protocol/engines/slot_rules.h"

namespace dynamod::serve {

// No adapter that arrives while `serve` runs gets a higher limit, unless the user has written one.
inline constexpr unsigned kLaterRankMax = 64;

struct EngineRoom {
  unsigned rank_limit = 0;
  std::set<std::string> modules = {};  // If it is empty, the engine has all of them.
  bool has_vocabulary = false;         // The engine has kVocabularyFlag.

  // Returns whether every adapter that fits `other` fits this room too.
  [[nodiscard]] bool holds(const EngineRoom& other) const;
  [[nodiscard]] bool meets(const adapter::RoomRequest& request) const;
};

[[nodiscard]] EngineRoom room_of(const SlotChoice& choice);

// `rank` is the highest of the adapters that are named or remembered. An engine whose later
// adapters arrive unattended starts with kLaterRankMax.
[[nodiscard]] unsigned first_rank_limit(unsigned rank, bool is_unattended);

// Says what `serve` may add to a room. It changes nothing that the user has written.
struct Growth {
  bool raises_rank = false;
  bool adds_vocabulary = false;
  bool is_unattended = false;  // A watch, a folder or a trainer brings the later adapters.
};

struct RoomChoice {
  SlotChoice first = {};
  std::vector<SlotChoice> larger = {};  // Each fits the GPU, and holds the first.
};

// The higher rank limit is the highest up to kLaterRankMax that fits. If its room would have to
// drop modules, an unattended engine starts with that room instead.
[[nodiscard]] RoomChoice choose_rooms(const SlotNeeds& needs, const engines::SlotRules& rules,
                                      Growth growth);
// This one is for a model whose slots have no known cost. It assumes that every room fits.
[[nodiscard]] RoomChoice choose_rooms(const EngineRoom& first, Growth growth);

// What the agents may ask for. They refuse, or warn of, an adapter that needs anything else.
struct RoomOffer {
  unsigned rank_ceiling = 0;  // It is 0 if the rank limit is final.
  bool has_vocabulary = false;

  friend bool operator==(const RoomOffer&, const RoomOffer&) = default;
};

[[nodiscard]] RoomOffer room_offer(const EngineRoom& room, std::span<const SlotChoice> larger);

// Returns the one of `larger` that adds the most of what was requested and nothing else, or null.
[[nodiscard]] const SlotChoice* next_room(const EngineRoom& room,
                                          std::span<const SlotChoice> larger,
                                          std::span<const adapter::RoomRequest> requests);

//   Ordered  -> Starting  the operator has seen the edit
//   Starting -> Serving   the new workers are ready
//   Starting -> Failed    they cannot start; also from Ordered
enum class RaisePhase : std::uint8_t { kOrdered, kStarting, kServing, kFailed };

[[nodiscard]] RaisePhase next_raise_phase(RaisePhase phase, kinds::IdleState workers);

}  // namespace dynamod::serve
