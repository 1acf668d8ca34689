// Decides for each request whether it is served now, waits for a load, or is refused.
#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/demand/demand_loader.h"
#include "agent/demand/drain.h"
#include "base/lru_map.h"
#include "protocol/placement/queue/fair_queue.h"
#include "protocol/placement/replacement.h"

namespace dynamod::agent {

// As many requests may wait for loads as may wait in the queue.
inline constexpr std::size_t kHeldRequestsMax = placement::kQueuedRequestsMax;
// Beyond that limit, this many more requests can be held for tenants that have fewer than
// kSmallTenantHeldMax held requests.
inline constexpr std::size_t kHeldRequestsReserve = 256;
inline constexpr std::size_t kSmallTenantHeldMax = 16;
// ensure() protects a copy from eviction for this long. A gateway retries the frontend for 2 s
// after a load.
inline constexpr Duration kEnsuredFor = std::chrono::seconds(3);
// An engine that has not answered a check's request by then is busy. The operator waits longer.
inline constexpr Duration kCheckLimit = std::chrono::seconds(3);

// The last replacement of this many published models is remembered, until a restart.
inline constexpr std::size_t kReplacementsMax = 10'000;

enum class CheckResult : std::uint8_t { kPassed, kFailed, kDropped };

// A request whose version is loaded gets its lease without suspending. Any other is held, either
// for a kept copy that is on its way or for a load by DemandLoader, which all requests for that
// version share. Only a request that carries the source's URI can start a load, but one without it
// also waits for a load that is running. A request that names a version never gets a copy that does
// not match it, however stale its gateway's view is.
//
// A request with CarriedRequest::waiting spends its hold only on its own download and load. It
// waits behind other loads and requests for as long as those advance, or until it is recalled.
class Leases final : public LeaseSource {
 public:
  // All outlive the object.
  struct Services : Context {
    Storage& storage;
    Adapters& adapters;
    const Drain& drain;
  };

  explicit Leases(const Services& services);

  Task<> stop() { return loader_.stop(); }

  [[nodiscard]] DemandLoader& loader() { return loader_; }

  [[nodiscard]] Task<LeaseResult> acquire(CarriedRequest request) override;
  [[nodiscard]] bool is_downloading(const placement::Version& version) const override;
  [[nodiscard]] std::optional<placement::Refusal> confirm(const Lease& lease) const override;
  [[nodiscard]] bool is_preempted(const CarriedRequest& request, const Lease& lease) const override;
  [[nodiscard]] Task<bool> recheck(Lease lease) override;
  void note_success(const CarriedRequest& request) override;
  void note_failure(const CarriedRequest& request, lora::EndpointReason reason,
                    const std::string& message) override;

  [[nodiscard]] std::string base_name_for(const std::string& name) const override {
    return services_.adapters.base_name_for(name);
  }

  [[nodiscard]] bool is_terminating() const override { return services_.drain.is_terminating(); }

  [[nodiscard]] WorkTracker* work() override { return &services_.adapters.work(); }

  // Works like acquire(), for a request that will reach the engine without passing the agent. The
  // copy is then protected from eviction for kEnsuredFor.
  [[nodiscard]] Task<LeaseResult> ensure(CarriedRequest request);
  // Sends the engine one minimal request for a copy that the caller has leased. It passes unless
  // the engine fails or drops it.
  [[nodiscard]] Task<CheckResult> check(CarriedRequest request, std::string engine_name);

  // Refuses requests for these models. Only the latest kRevocationsMax UIDs are remembered, and
  // only in memory. Kept copies stay until the operator releases them.
  void revoke(const std::vector<std::string>& uids);
  // Refuses the new requests that the replacement outdates. Those that wait or run are not
  // affected.
  void replace(placement::Replacement replacement);
  // Makes held requests test whether they are now refused.
  void wake_requests();

 private:
  class Held;

  [[nodiscard]] std::optional<placement::Refusal> refusal_for(const CarriedRequest& request) const;
  [[nodiscard]] CopyPtr usable_copy(const CarriedRequest& request) const;
  // Returns nothing if the request has to wait or needs a load.
  [[nodiscard]] std::optional<LeaseResult> answer_now(const CarriedRequest& request, LoadKind kind);
  [[nodiscard]] std::optional<LeaseResult> answer_by_name(const std::string& name, LoadKind kind);
  [[nodiscard]] bool is_kept_copy_coming(const CarriedRequest& request) const;
  [[nodiscard]] std::optional<placement::Refusal> why_not_load(const CarriedRequest& request) const;
  [[nodiscard]] bool has_room_to_hold(const std::string& tenant) const;
  Task<LeaseResult> hold(CarriedRequest request);
  // Each returns nothing if the request has to start over.
  // They take the time that counts against the hold off `request->hold`.
  Task<std::optional<LeaseResult>> wait_for_kept(CarriedRequest* request);
  Task<std::optional<LeaseResult>> wait_for_demand(CarriedRequest* request);
  // Each returns false if the request cannot wait any longer.
  Task<bool> wait_for_own_load(CarriedRequest* request, DemandLoad* load);
  Task<bool> wait_for_turn(const CarriedRequest* request, DemandLoad* load);
  [[nodiscard]] std::optional<LeaseResult> lease_loaded(const CarriedRequest& request,
                                                        const DemandLoad& load);
  void count(const LeaseResult& result);

  Services services_;
  ResidentTable& table_;
  Revocations revocations_;
  base::LruMap<std::string, placement::Replacement> replacements_{kReplacementsMax};  // by UID
  std::size_t held_ = 0;
  std::multiset<std::string> held_tenants_;
  GaugeMetric held_metric_;
  std::array<CounterMetric, 3> request_metrics_;  // The index is a LoadKind.
  DemandLoader loader_;
};

}  // namespace dynamod::agent
