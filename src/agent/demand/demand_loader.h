// Loads an adapter when a request needs it: it fetches the files, gets a slot from EngineSlots, and
// binds the copy to the requested version. Requests for the same version share one load. A load
// that has begun continues when its requests have gone, unless it is superseded, needs a busy slot
// or delays other requests. Demand copies are not journaled.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "agent/adapters.h"
#include "agent/demand/first_loads.h"
#include "agent/demand/load_line.h"
#include "agent/demand/revocations.h"
#include "agent/lease.h"

namespace dynamod::agent {

// One load in progress. Requests wait on `changed` until `outcome` is set.
struct DemandLoad {
  struct Loaded {
    EngineSlots::Placed placed;  // pinned until the last waiting request has its lease
    LoadKind kind = LoadKind::kFetch;
  };

  using Outcome = std::expected<Loaded, placement::Refusal>;

  // A load goes through these in order, and returns to kInLine only if the cache is full.
  enum class Phase : std::uint8_t { kInLine, kFetching, kAwaitingSlot, kAtEngine };

  DemandLoad(Fetcher& fetcher, CarriedRequest wanted);

  // Returns true if it waits behind other loads or requests.
  [[nodiscard]] bool awaits_turn() const {
    return phase == Phase::kInLine || phase == Phase::kAwaitingSlot;
  }

  // Returns the time that its own download and load have taken. Downloads that run together divide
  // the time among them.
  [[nodiscard]] Duration own_time(SteadyTime now) const;

  CarriedRequest request;  // the request that started the load
  Fetcher::Fetch fetch;
  std::shared_ptr<LoadWaiters> waiters = std::make_shared<LoadWaiters>();
  CopyPtr copy;
  Phase phase = Phase::kInLine;
  bool needs_download = true;
  // own_time() was `counted_time` at `counted_at`, and has since grown as one of `sharers`.
  Duration counted_time = {};
  SteadyTime counted_at = {};
  Duration::rep sharers = 1;
  std::uint64_t fetched_bytes = 0;
  SteadyTime fed_at = {};  // Its fetch began then, or last got bytes.
  std::optional<SteadyTime> fetched_at;
  bool has_reached_engine = false;
  SteadyTime reached_engine_at = {};
  std::optional<Outcome> outcome;
  Broadcast changed;
};

// Returns the version to which a load binds `resident`. It has the digest even if the request has
// none, so the copy still answers when the operator has accepted that digest.
[[nodiscard]] placement::Version loaded_version(placement::Version requested,
                                                const Resident& resident);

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
  // Starts a load in the background, or puts it in line (load_line.h). It refuses if the load can
  // neither begin nor wait or, except for the
  // operator's checks, if the same load has just failed. The request must have a URI, and its
  // version must not be loading already.
  [[nodiscard]] std::expected<std::shared_ptr<DemandLoad>, placement::Refusal> start(
      const CarriedRequest& request);
  // Call when a load has lost its last waiter. If it is still in line, it ends.
  void abandon(DemandLoad& load);
  // Returns when the loads that wait for their turn last came nearer to it. That is now while
  // requests run on the copies whose slots they need, unless the engine is busy with a load.
  [[nodiscard]] SteadyTime advanced_at() const;
  // Whether the version is being loaded, or start() would accept it.
  [[nodiscard]] bool would_load(const CarriedRequest& request) const;
  // Makes the requests that wait for loads test their condition again.
  void wake_requests();
  // The member "loading" of GET /v1/loras.
  [[nodiscard]] json::array loads_as_json() const;
  // Returns its member "firstLoads". The first call adds those of earlier agents.
  [[nodiscard]] Task<json::array> first_loads_as_json();

 private:
  using LoadPtr = std::shared_ptr<DemandLoad>;

  [[nodiscard]] LoadCounts count_loads() const;
  [[nodiscard]] bool may_begin(const CarriedRequest& request, const LoadCounts& counts) const;
  [[nodiscard]] bool is_small_tenant(const std::string& tenant) const;
  [[nodiscard]] bool needs_download(const placement::Version& version) const;
  void begin(const LoadPtr& load);
  void advance_line();
  void enter(DemandLoad& load, DemandLoad::Phase phase);
  void end(DemandLoad& load, DemandLoad::Outcome outcome);
  Async<> watch_downloads();
  Async<> run(LoadPtr load);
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
  // Each of those loads is in one of these lists.
  std::list<LoadPtr> line_;
  std::list<LoadPtr> begun_;
  FirstLoads first_loads_;
  SteadyTime advanced_at_ = {};
  bool has_earlier_first_loads_ = false;
  bool is_disk_full_ = false;
  bool is_watching_ = false;
  GaugeMetric queue_metric_;
  HistogramMetric seconds_metric_;
  TaskGroup tasks_;
};

}  // namespace dynamod::agent
