// Decides which adapters the engine of `dynamod serve` has room for, and when it gets more. Pure.
//
// vLLM computes its whole rank limit for every adapter, so the engine starts with the limit that
// the present adapters need. A larger room is chosen at the same time, while no engine occupies the
// GPU. The first adapter that needs more gets all of that room, so a run has at most one restart.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>

#include "kinds/worker/idle_state.h"
#include "local/serve/slot_choice.h"
#include "protocol/engines/slot_rules.h"

namespace dynamod::serve {

// No adapter that arrives while `serve` runs gets a higher limit, unless the user has written one.
inline constexpr unsigned kLaterRankMax = 64;

struct EngineRoom {
  unsigned rank_limit = 0;
  std::set<std::string> modules = {};  // If it is empty, the engine has all of them.

  // Returns whether every adapter that fits `other` fits this room too.
  [[nodiscard]] bool holds(const EngineRoom& other) const;
};

[[nodiscard]] EngineRoom room_of(const SlotChoice& choice);

// `rank` is the highest of the adapters that are named or remembered. Each folder or run has its
// highest rank in `source_ranks`, or 0 if none of its adapters is known.
[[nodiscard]] unsigned first_rank_limit(unsigned rank, std::span<const unsigned> source_ranks);

// Says who brings the adapters that come later.
enum class Arrivals : std::uint8_t { kUser, kUnattended };

struct RoomChoice {
  SlotChoice first = {};
  std::optional<SlotChoice> larger = {};  // It is empty if none fits the GPU.
};

// The larger room has the highest limit up to kLaterRankMax that fits, and holds the first. If it
// would have to drop modules, unattended sources start with it instead.
[[nodiscard]] RoomChoice choose_rooms(const SlotNeeds& needs, const engines::SlotRules& rules,
                                      Arrivals arrivals);

//   Ordered  -> Starting  the operator has seen the edit
//   Starting -> Serving   the new workers are ready
//   Starting -> Failed    they cannot start; also from Ordered
enum class RaisePhase : std::uint8_t { kOrdered, kStarting, kServing, kFailed };

[[nodiscard]] RaisePhase next_raise_phase(RaisePhase phase, kinds::IdleState workers);

}  // namespace dynamod::serve
