// Which spare residents leave the engine. Pure.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "agent/copies/resident.h"
#include "protocol/placement/holdings.h"

namespace dynamod::agent {

// Busy residents may never be idle by themselves. After this time without a slot, one is closed.
inline constexpr Duration kSlotPatience = std::chrono::seconds(1);
// Dynamo and SGLang finish an adapter's requests before they unload it. An unload that takes longer
// than this no longer counts as a slot that is about to be free.
inline constexpr Duration kUnloadPatience = std::chrono::seconds(2);
inline constexpr Duration kUnloadRetryPause = std::chrono::seconds(1);
// Idle times after which a resident is unloaded although its slot is not needed.
inline constexpr Duration kReleasedIdleMax = std::chrono::seconds(10);
using placement::kOldVersionIdleMax;
// No request can load a superseded version again, so it keeps its slot until it has been idle for
// this time.
inline constexpr Duration kSupersededIdleMin = std::chrono::seconds(10);
// A copy that has been idle for this time no longer counts as its tenant's share of the slots.
inline constexpr Duration kTenantShareIdleMax = std::chrono::minutes(5);
// Until it has been idle for this time, a tenant with as many copies does not take its slot.
inline constexpr Duration kTenantActiveIdleMax = std::chrono::seconds(10);
// After this time without a slot, a load preempts a copy of any tenant that has more, and a
// contested load any copy that it may evict.
inline constexpr Duration kPreemptionPatience = std::chrono::seconds(10);

// How many copies each tenant has in recent use. The names point into `spares`.
using TenantCopies = std::unordered_map<std::string_view, std::size_t>;
[[nodiscard]] TenantCopies count_tenant_copies(std::span<const Resident* const> spares,
                                               SteadyTime now);

struct SlotPressure {
  std::size_t excess = 0;  // residents, and a load that waits for a slot, beyond the host slots
  Duration lasted = {};
  std::size_t unloads_max = SIZE_MAX;  // that the engine's budget allows now
  std::string_view uid = {};           // of the model whose load waits for a slot
  std::string_view tenant = {};        // of that load
  bool is_contested = false;           // another tenant's load waits behind it, or has passed it
  bool needs_idle_slot = false;        // no request waits for that load, so it closes no copy
};

struct EvictionPlan {
  std::vector<std::size_t> evict = {};    // indexes of spares; none has a request in flight
  std::vector<std::size_t> close = {};    // all others are open
  std::vector<std::size_t> preempt = {};  // closed ones whose queued requests must release them
  std::optional<Duration> recheck_after = {};
  bool spares_idle_copy = false;  // the load waits, although another tenant's could have a slot
  bool lacks_idle_slot = false;   // the load needs one, and none is idle or about to be free
};

// Evicts what has expired, then idle residents for the excess: released ones, those beyond
// kTenantShareIdleMax, and then the least recently used of the tenant that has the most. If that is
// not enough, it closes those with the fewest requests, but none for a load that needs an idle
// slot. Another version of the waiting model that demand loaded leaves only if no other resident
// can. A tenant with more than twice the copies of another takes none of its slots, and waits for
// one of its own; so does one with as many, within kTenantActiveIdleMax. A tenant with N copies
// preempts a busy copy of one with 2 N + 2 at once, so that it waits only for the running requests,
// and not for another tenant's queue.
[[nodiscard]] EvictionPlan plan_evictions(std::span<const Resident* const> spares,
                                          const SlotPressure& pressure, SteadyTime now);

}  // namespace dynamod::agent
