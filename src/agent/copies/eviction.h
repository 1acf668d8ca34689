// Decides which spares (residents that the operator does not keep) leave the engine. Only an idle
// spare is evicted. A busy one is first closed, so that it takes no new requests; if it is also
// preempted, its queued requests must release it. Pure.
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

// How short of slots the engine is, and which load is waiting for one.
struct SlotPressure {
  std::size_t excess = 0;  // residents, and a load that waits for a slot, beyond the host slots
  Duration lasted = {};
  std::size_t unloads_max = SIZE_MAX;  // how many unloads the engine's budget allows now
  std::string_view uid = {};           // the model whose load waits for a slot
  std::string_view tenant = {};        // the tenant of that load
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

// Evicts what has expired, and then idle spares until the excess is covered: first released ones,
// then those beyond kTenantShareIdleMax, then the least recently used of the tenant with the most
// copies. If that is not enough, it closes those with the fewest requests, except for a load that
// needs an idle slot. A demand copy of the waiting model itself leaves only if no other can.
//
// Tenants are protected from each other. One with two or more copies takes no slot from a tenant
// with fewer than half as many, nor a recently used slot (kTenantActiveIdleMax) from one with no
// more copies than itself. A tenant with N copies immediately preempts a busy copy of one with at
// least 2N + 2, so that it waits only for running requests and not for the other's queue.
[[nodiscard]] EvictionPlan plan_evictions(std::span<const Resident* const> spares,
                                          const SlotPressure& pressure, SteadyTime now);

}  // namespace dynamod::agent
