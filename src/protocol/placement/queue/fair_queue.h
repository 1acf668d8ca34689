// The order in which requests go to the engine: the least served tenant first, and only adapters
// that have a batch slot. Pure. Choosing a request is linear in the number that wait.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>

#include "base/system/clock.h"

namespace dynamod::placement {

// An adapter that has waited this long for a batch slot has one drained for it, if that takes the
// slot from a better served tenant. Within one tenant it waits this long for each slot, because a
// drain delays more requests than it helps, and one of many slots soon becomes free anyway. An
// adapter keeps a slot for at least this long.
inline constexpr Duration kBatchSlotPatience = std::chrono::seconds(2);
// After this time without a turn, a tenant or an adapter gets every fourth one, however well it has
// been served. Otherwise an endless series of new tenants could starve it.
inline constexpr Duration kStarvationLimit = std::chrono::seconds(10);
// What a load costs its tenant, in tokens: about the prefill that it delays.
inline constexpr double kLoadTokens = 2000;

// An output token costs as much as this many of a prompt.
inline constexpr double kOutputTokenWeight = 2;

// Choosing a request takes a pass over these.
inline constexpr std::size_t kQueuedRequestsMax = 3072;

class FairQueue {
  struct Tenant {
    double service = 0;  // tokens over its weight
    double weight = 1;
    std::size_t waiting = 0;
    std::size_t running = 0;
    SteadyTime waiting_since = {};  // without a turn
  };

  struct Adapter {
    std::size_t waiting = 0;
    std::size_t running = 0;  // above 0, it has a batch slot
    SteadyTime since = {};    // when it got its slot, or began to wait for one
    std::optional<SteadyTime> draining_since = std::nullopt;
    std::size_t running_max = SIZE_MAX;
    double least_service = 0;  // of its running requests' tenants, during review()
  };

  using Tenants = std::unordered_map<std::string, Tenant>;
  using Adapters = std::unordered_map<std::string, Adapter>;

  struct Entry {
    std::uint64_t id;
    Tenants::value_type* tenant;
    Adapters::value_type* adapter;  // null if it needs no slot
    double tokens;
    bool is_running = false;
  };

 public:
  struct Request {
    std::string tenant = {};
    std::uint32_t weight = 1;
    std::string adapter = {};  // "" for the base model
    double tokens = 0;         // of its uncached input
    bool has_caused_load = false;
    std::size_t running_max = SIZE_MAX;  // for its adapter, from now on
  };

  // Valid until remove(). Its `id` is unique.
  using Handle = std::list<Entry>::iterator;

  // 0 is no limit.
  explicit FairQueue(std::uint32_t batch_slots) : batch_slots_(batch_slots) {}

  // The request waits until start_next() returns it. A tenant that had none waiting starts level
  // with those that have, so idle time earns no credit.
  [[nodiscard]] Handle add(const Request& request, SteadyTime now);
  // Returns nothing while `window` requests run, or no waiting one may. Call it after each change,
  // until it does.
  [[nodiscard]] std::optional<Handle> start_next(std::size_t window, SteadyTime now);
  // Further work for a running request. It may be negative, to correct an estimate. It is free
  // while no request waits.
  void charge(Handle request, double tokens);
  void remove(Handle request, SteadyTime now);

  // The newest waiting request of the tenant that has the most. There must be one.
  [[nodiscard]] Handle newest_of_largest();

  // Call several times a second while requests wait. Returns true if it begins to drain a slot.
  bool review(SteadyTime now);

  [[nodiscard]] std::size_t waiting() const { return waiting_.size(); }

  [[nodiscard]] std::size_t running() const { return running_.size(); }

 private:
  struct Starvation {
    std::size_t adapters = 0;
    double least_service = 0;  // of their tenants; minus infinity after kStarvationLimit
    bool takes_from_equals = false;
  };

  [[nodiscard]] bool may_start(const Entry& entry) const;
  [[nodiscard]] static bool is_starved(const Adapter& adapter, SteadyTime now);
  [[nodiscard]] std::optional<Handle> choose_for_drained_slot(SteadyTime now);
  [[nodiscard]] std::optional<Handle> choose_starved_tenant(SteadyTime now);
  template <class Predicate>
  [[nodiscard]] std::optional<Handle> least_served(const Predicate& is_eligible);
  Handle start(Handle request, SteadyTime now);
  [[nodiscard]] Starvation find_starvation(SteadyTime now) const;
  [[nodiscard]] Adapter* choose_to_drain(const Starvation& starvation, SteadyTime now);

  std::uint32_t batch_slots_;
  std::list<Entry> waiting_;  // in order of arrival
  std::list<Entry> running_;
  Tenants tenants_;  // those with requests
  Adapters adapters_;
  double level_ = 0;  // the service at which tenants start
  std::size_t used_slots_ = 0;
  std::size_t drained_slots_ = 0;  // free, and not yet handed on
  Duration drain_limit_ = kStarvationLimit;
  std::uint64_t last_id_ = 0;
  std::uint64_t turns_ = 0;
  std::uint64_t handovers_ = 0;
};

}  // namespace dynamod::placement
