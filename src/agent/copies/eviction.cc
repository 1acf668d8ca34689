#include "agent/copies/eviction.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <tuple>
#include <utility>

namespace dynamod::agent {

namespace {

constexpr Duration kUrgentRecheck = std::chrono::milliseconds(100);
constexpr Duration kExpiryRecheck = std::chrono::seconds(1);

enum class Standing : std::uint8_t {
  kStaying,  // it cannot leave now
  kLeaving,
  kExpired,
  kIdle,
  kBusy,
};

Standing standing_of(const Resident& spare, SteadyTime now) {
  const Duration in_state = now - spare.state_since;
  if (spare.state == ResidentState::kUnloading) {
    return in_state < kUnloadPatience ? Standing::kLeaving : Standing::kStaying;
  }
  if (spare.state == ResidentState::kLoading) return Standing::kStaying;
  if (spare.state == ResidentState::kUnknown && in_state < kUnloadRetryPause) {
    return Standing::kStaying;
  }
  const bool is_superseded = spare.role == Role::kSuperseded;
  if (spare.leases > 0 || now < spare.reserved_until) {
    return is_superseded ? Standing::kStaying : Standing::kBusy;
  }
  const Duration idle = now - spare.last_used;
  if (spare.role == Role::kUnwanted) return Standing::kExpired;
  if (spare.role == Role::kReleased && idle >= kReleasedIdleMax) return Standing::kExpired;
  if (spare.role != Role::kDemand && idle >= kOldVersionIdleMax) return Standing::kExpired;
  return is_superseded && idle < kSupersededIdleMin ? Standing::kStaying : Standing::kIdle;
}

std::optional<Duration> recheck_after(std::span<const Resident* const> spares,
                                      const SlotPressure& pressure) {
  std::optional<Duration> after;
  for (const Resident* spare : spares) {
    if (pressure.excess > 0 || spare->role == Role::kUnwanted) return kUrgentRecheck;
    if (spare->role != Role::kDemand) after = kExpiryRecheck;
  }
  return after;
}

// `of_spare` says for each spare how many copies its tenant has in recent use. It is 0 for a spare
// that is not in recent use itself.
struct TenantShares {
  std::vector<std::size_t> of_spare;
  std::size_t of_waiting = 0;
};

bool is_in_use(const Resident& spare, SteadyTime now) {
  return spare.role != Role::kReleased &&
         (spare.leases > 0 || now - spare.last_used < kTenantShareIdleMax);
}

TenantShares tenant_shares(std::span<const Resident* const> spares, std::string_view waiting,
                           SteadyTime now) {
  TenantCopies counts = count_tenant_copies(spares, now);
  TenantShares shares{.of_spare = {}, .of_waiting = counts[waiting]};
  for (const Resident* spare : spares) {
    shares.of_spare.push_back(
        is_in_use(*spare, now) ? std::max<std::size_t>(counts[spare->tenant], 1) : 0);
  }
  return shares;
}

// Only a current demand copy can be loaded again by the requests that lose it.
bool may_preempt(const Resident& spare, std::size_t share, std::size_t waiting_share,
                 const SlotPressure& pressure) {
  if (spare.role != Role::kDemand) return false;
  const bool is_overdue = pressure.lasted >= kPreemptionPatience;
  if (is_overdue && pressure.is_contested) return true;
  return !pressure.tenant.empty() && share > (is_overdue ? waiting_share : (2 * waiting_share) + 1);
}

// Returns whether the spare is safe from the waiting load, whose tenant has `waiting_share` copies
// and can replace one of its own instead.
bool is_protected(const Resident& spare, std::size_t share, std::size_t waiting_share,
                  const SlotPressure& pressure, SteadyTime now) {
  if (share == 0 || waiting_share < 2 || spare.tenant == pressure.tenant) return false;
  const bool is_active = spare.leases > 0 || now - spare.last_used < kTenantActiveIdleMax;
  return 2 * share < waiting_share || (is_active && share <= waiting_share);
}

// Keeps the `count` indexes with the lowest keys, in order.
template <class Key>
void keep_lowest(std::vector<std::size_t>& indexes, std::size_t count, const Key& key) {
  count = std::min(count, indexes.size());
  std::ranges::partial_sort(indexes, indexes.begin() + static_cast<std::ptrdiff_t>(count), {}, key);
  indexes.resize(count);
}

}  // namespace

TenantCopies count_tenant_copies(std::span<const Resident* const> spares, SteadyTime now) {
  TenantCopies counts;
  for (const Resident* spare : spares) {
    if (!spare->tenant.empty() && is_in_use(*spare, now)) ++counts[spare->tenant];
  }
  return counts;
}

EvictionPlan plan_evictions(std::span<const Resident* const> spares, const SlotPressure& pressure,
                            SteadyTime now) {
  EvictionPlan plan{.recheck_after = recheck_after(spares, pressure)};
  std::vector<std::size_t> idle;
  std::size_t leaving = 0;
  const TenantShares shares = tenant_shares(spares, pressure.tenant, now);
  for (std::size_t i = 0; i < spares.size(); ++i) {
    const Standing standing = standing_of(*spares[i], now);
    if (standing == Standing::kLeaving) ++leaving;
    if (standing == Standing::kExpired) plan.evict.push_back(i);
    if (is_protected(*spares[i], shares.of_spare[i], shares.of_waiting, pressure, now)) {
      if (standing == Standing::kIdle) plan.spares_idle_copy = true;
      continue;
    }
    if (standing == Standing::kIdle) idle.push_back(i);
    if (standing == Standing::kBusy) plan.close.push_back(i);
  }
  std::size_t needed = pressure.excess - std::min(pressure.excess, leaving + plan.evict.size());
  // The waiting model's own copy is spared if possible: it may be the accepted version, and the
  // load a trial that fails.
  const auto is_own = [&](std::size_t i) {
    return spares[i]->role == Role::kDemand &&
           std::ranges::count(spares[i]->versions, pressure.uid, &placement::Version::uid) > 0;
  };
  const auto others =
      std::ranges::count_if(idle, std::not_fn(is_own)) +
      (pressure.needs_idle_slot ? 0 : std::ranges::count_if(plan.close, std::not_fn(is_own)));
  if (std::cmp_greater_equal(others, needed)) {
    std::erase_if(idle, is_own);
    std::erase_if(plan.close, is_own);
  }
  keep_lowest(idle, needed, [spares, &shares](std::size_t i) {
    const std::size_t share = shares.of_spare[i];
    return std::tuple(spares[i]->role != Role::kReleased, share > 0, SIZE_MAX - share,
                      spares[i]->use_order);
  });
  needed -= idle.size();
  if (needed == 0) plan.spares_idle_copy = false;
  plan.lacks_idle_slot = needed > 0 && pressure.needs_idle_slot;
  if (plan.lacks_idle_slot) --needed;  // the rest is for kept copies
  plan.evict.insert(plan.evict.end(), idle.begin(), idle.end());
  plan.evict.resize(std::min(plan.evict.size(), pressure.unloads_max));
  const auto is_preempted = [&](std::size_t i) {
    return may_preempt(*spares[i], shares.of_spare[i], shares.of_waiting, pressure);
  };
  if (pressure.lasted < kSlotPatience) std::erase_if(plan.close, std::not_fn(is_preempted));
  // What is closed stays closed, so that it does become idle.
  keep_lowest(plan.close, needed, [&](std::size_t i) {
    return std::tuple(!is_preempted(i), spares[i]->is_open(), SIZE_MAX - shares.of_spare[i],
                      spares[i]->leases, spares[i]->use_order);
  });
  std::ranges::copy_if(plan.close, std::back_inserter(plan.preempt), is_preempted);
  return plan;
}

}  // namespace dynamod::agent
