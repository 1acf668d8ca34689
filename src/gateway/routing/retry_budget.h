// Limits the retries after broken attempts, so that errors cannot multiply a fleet's load: 20 % of
// the requests plus 10 a second, with a burst of 100. A tenant can always use the 20 % of its own
// requests, so another's failures do not cost it its retries.
#pragma once

#include <algorithm>
#include <chrono>
#include <unordered_map>

#include "base/system/clock.h"
#include "gateway/routing/fleet_health.h"

namespace dynamod::gateway {

class RetryBudget {
 public:
  void note_request(TenantKey tenant, SteadyTime now) {
    shared_.earn(now);
    const auto own = tenants_.find(tenant);
    if (own == tenants_.end()) return;
    own->second.earn(now);
    if (own->second.full_at <= now) tenants_.erase(own);
  }

  [[nodiscard]] bool has_retry(TenantKey tenant, SteadyTime now) const {
    if (shared_.has_retry(now)) return true;
    const auto own = tenants_.find(tenant);
    return own == tenants_.end() || own->second.has_retry(now);
  }

  void spend(TenantKey tenant, SteadyTime now) {
    shared_.spend(now);
    auto& own = tenants_[tenant];
    if (own.has_retry(now)) own.spend(now);
  }

  // Frees the buckets that are full again. Call it periodically.
  void forget_idle_tenants(SteadyTime now) {
    std::erase_if(tenants_, [now](const auto& own) { return own.second.full_at <= now; });
  }

 private:
  // A token bucket, kept as the time at which it is full again.
  template <int RetryMilliseconds, int Burst>
  struct Bucket {
    static constexpr Duration kRetryCost = std::chrono::milliseconds(RetryMilliseconds);

    void earn(SteadyTime now) { full_at = std::max(full_at, now) - (kRetryCost / 5); }

    [[nodiscard]] bool has_retry(SteadyTime now) const {
      return full_at <= now + ((Burst - 1) * kRetryCost);
    }

    void spend(SteadyTime now) { full_at = std::max(full_at, now) + kRetryCost; }

    SteadyTime full_at = SteadyTime::min();
  };

  Bucket<100, 100> shared_;
  std::unordered_map<TenantKey, Bucket<10'000, 5>> tenants_;  // those that have retried lately
};

}  // namespace dynamod::gateway
