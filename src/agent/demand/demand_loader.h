// The loads that requests cause: at most one for each version, a bounded number in all. A load
// continues when its requests have gone, unless it is superseded or needs a busy slot.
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

// They fetch concurrently, then queue for the engine.
inline constexpr std::size_t kDemandLoadsMax = 128;
// When they are full, a key that has fewer than kSmallTenantLoadsMax of them may use this many
// more.
inline constexpr std::size_t kDemandLoadsReserve = 64;
inline constexpr std::size_t kSmallTenantLoadsMax = 4;

struct DemandLoad {
  struct Loaded {
    EngineSlots::Placed placed;  // pinned until the last waiting request has its lease
    LoadKind kind = LoadKind::kFetch;
  };

  using Outcome = std::expected<Loaded, placement::Refusal>;

  DemandLoad(Fetcher& fetcher, const CarriedRequest& wanted);

  CarriedRequest request;  // the first one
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
  // All outlive the loader.
  struct Services : Context {
    Storage& storage;
    Adapters& adapters;
    const Revocations& revocations;
  };

  explicit DemandLoader(Services services);

  Task<> stop() { return tasks_.stop(); }

  // Null if the version is not being loaded.
  [[nodiscard]] std::shared_ptr<DemandLoad> find(const placement::Version& version) const;
  // The request has a URI, and its version is not being loaded.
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
