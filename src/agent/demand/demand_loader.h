// Loads an adapter when a request needs it: it fetches the files, gets a slot from EngineSlots, and
// binds the copy to the requested version. Requests for the same version share one load. A load
// continues when its requests have gone, unless it is superseded or needs a busy slot. Demand
// copies are not journaled.
#pragma once

#include <cstddef>
#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "agent/adapters.h"
#include "agent/demand/revocations.h"
#include "agent/lease.h"

namespace dynamod::agent {

// Limits the loads in progress. They fetch concurrently, and then queue for the engine.
inline constexpr std::size_t kDemandLoadsMax = 128;
// Beyond that limit, this many more loads are reserved for tenants that have fewer than
// kSmallTenantLoadsMax in progress.
inline constexpr std::size_t kDemandLoadsReserve = 64;
inline constexpr std::size_t kSmallTenantLoadsMax = 4;

// One load in progress. Requests wait on `changed` until `outcome` is set.
struct DemandLoad {
  struct Loaded {
    EngineSlots::Placed placed;  // pinned until the last waiting request has its lease
    LoadKind kind = LoadKind::kFetch;
  };

  using Outcome = std::expected<Loaded, placement::Refusal>;

  DemandLoad(Fetcher& fetcher, const CarriedRequest& wanted);

  CarriedRequest request;  // the request that started the load
  Fetcher::Fetch fetch;
  std::shared_ptr<LoadWaiters> waiters = std::make_shared<LoadWaiters>();
  std::optional<SteadyTime> fetched_at;
  bool has_reached_engine = false;
  SteadyTime reached_engine_at = {};
  std::optional<Outcome> outcome;
  Broadcast changed;
};

class DemandLoader {
 public:
  // The services must outlive the loader.
  struct Services : Context {
    Storage& storage;
    Adapters& adapters;
    const Revocations& revocations;
  };

  explicit DemandLoader(Services services);

  Task<> stop() { return tasks_.stop(); }

  // Returns null if the version is not being loaded.
  [[nodiscard]] std::shared_ptr<DemandLoad> find(const placement::Version& version) const;
  // Starts a load in the background. It refuses if too many loads are running or, except for the
  // operator's checks, if the same load has just failed. The request must have a URI, and its
  // version must not be loading already.
  [[nodiscard]] std::expected<std::shared_ptr<DemandLoad>, placement::Refusal> start(
      const CarriedRequest& request);
  // Whether the version is being loaded, or start() would accept it.
  [[nodiscard]] bool would_load(const CarriedRequest& request) const;
  // Makes the requests that wait for loads test their condition again.
  void wake_requests();
  // The member "loading" of GET /v1/loras.
  [[nodiscard]] json::array loads_as_json() const;

 private:
  [[nodiscard]] bool has_room_for(const std::string& tenant) const;
  Async<> run(std::shared_ptr<DemandLoad> load, CopyPtr copy);
  Task<DemandLoad::Outcome> fetch_and_place(std::shared_ptr<DemandLoad> load);
  Task<placement::Refusal> refuse_unplaced(std::shared_ptr<DemandLoad> load,
                                           EngineSlots::Unplaced unplaced);
  [[nodiscard]] std::optional<placement::Refusal> bind(const CarriedRequest& request,
                                                       const ResidentPtr& resident);
  // Logs and remembers `refusal`. Clients see `shown` instead of its message, unless that is "".
  [[nodiscard]] std::unexpected<placement::Refusal> refuse(const CarriedRequest& request,
                                                           const Refusal& refusal,
                                                           std::string_view shown = "") const;

  Services services_;
  ResidentTable& table_;
  std::map<placement::Version, std::shared_ptr<DemandLoad>> loads_;
  GaugeMetric queue_metric_;
  HistogramMetric seconds_metric_;
  TaskGroup tasks_;
};

}  // namespace dynamod::agent
