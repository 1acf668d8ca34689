// Manages the engine's adapter slots; every load and unload goes through it. It has two kinds of
// caller. The records of kept adapters use load(), unload() and list(), and see only kept copies,
// under the names that clients use. Requests use place(), which loads demand copies into the
// remaining slots and evicts other spares to make room.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/copies/change_budget.h"
#include "agent/copies/demand_names.h"
#include "agent/copies/engine_names.h"
#include "agent/copies/load_turns.h"
#include "agent/copies/load_waiters.h"
#include "agent/copies/resident_table.h"
#include "agent/engine/engine.h"
#include "agent/fetch/file_holds.h"
#include "agent/progress/probe_gate.h"
#include "base/context.h"
#include "base/task_group.h"
#include "protocol/placement/refusal.h"
#include "protocol/placement/slots.h"

namespace dynamod::agent {

// How long a load or an unload waits for other requests to end, unless a client waits for it.
inline constexpr Duration kSlotWaitLimit = std::chrono::minutes(5);

// A trial waits this long for an idle slot. That outlasts kEnsuredFor (demand/leases.h), for which
// the previous trial's copy is protected from eviction.
inline constexpr Duration kTrialSlotWaitLimit = std::chrono::seconds(4);

struct SlotPressure;

class EngineSlots {
 public:
  // The services must outlive the object.
  struct Services : Context {
    Storage& storage;
    engine::Engine& engine;
    FileHolds& holds;
  };

  EngineSlots(Services services, placement::Slots slots, Naming naming);

  [[nodiscard]] Async<> start();

  Task<> stop() { return tasks_.stop(); }

  [[nodiscard]] ResidentTable& table() { return table_; }

  [[nodiscard]] const ResidentTable& table() const { return table_; }

  [[nodiscard]] ProbeGate& probe_gate() { return probe_gate_; }

  [[nodiscard]] Weights weights_in(const std::string& directory) const;

  // Whether kept copies leave a slot for demand.
  [[nodiscard]] bool has_spare_slots() const { return table_.kept_count() < capacity(); }

  // Returns true if requests are using a copy that can leave once they end.
  [[nodiscard]] bool has_busy_spare() const;

  // Whether a load needs the slot, so that queued requests must release it.
  [[nodiscard]] bool is_preempted(std::uint64_t serial) const {
    return preempted_.contains(serial);
  }

  // A loaded copy, with a lease that keeps it from being evicted.
  struct Placed {
    ResidentPtr resident;  // loaded
    Lease pin;
  };

  struct Demand {
    std::string name;
    placement::Version version;
    Weights weights;
    std::string tenant;
    LoadWaitersPtr waiters;         // they change during the call
    std::function<void()> on_turn;  // called when the engine is about to get the load
  };

  struct Unplaced {
    Error error;
    placement::Refusal::Cause cause = placement::Refusal::Cause::kOther;  // kOther: the engine's
  };

  using PlaceResult = std::expected<Placed, Unplaced>;

  // Loads an adapter for requests, or reuses a resident that has it. Loads run one at a time in the
  // order of LoadTurns, and never exceed the host slots. A call that waits for a conflicting name
  // lets later ones pass. A busy copy is closed to free its slot only while a client's request
  // waits; to free its name, a waiting trial is enough.
  [[nodiscard]] Task<PlaceResult> place(Demand demand);

  // Unloads the idle spare that was used least recently, because the cache has no room. Returns
  // whether its files can go now; otherwise the engine may read them for lingers().
  [[nodiscard]] Task<bool> give_way();

  // Call when the engine has exited. Behind a frontend, this forgets the spares without waiting for
  // a list, because gateways hold a name's requests while another version of it is reported.
  void note_engine_ended();

  // The remaining methods mirror those of engine::Engine, but see only kept adapters.

  // Returns how long the engine may still read an adapter's files after an unload.
  [[nodiscard]] Duration lingers() const;
  // Makes these weights the kept copy of `name`, reusing a resident that has them. It evicts idle
  // spares to make room, and exceeds the host slots if none may go or an eviction is slow. It fails
  // with kConflict if a conflicting copy still has requests after kSlotWaitLimit.
  [[nodiscard]] Async<> load(std::string name, std::string folder);
  // Waits for the adapter's requests, and unloads it. With versioned names, a copy that gateways
  // know becomes a spare instead, because they may still send requests for it.
  [[nodiscard]] Async<> unload(std::string name);
  // Lists the kept adapters in the engine, and updates table() to match the engine's answer.
  [[nodiscard]] Async<std::vector<engine::HeldAdapter>> list();
  [[nodiscard]] Async<engine::NextToken> next_token(std::string adapter);
  [[nodiscard]] std::string warning(const std::string& name) const;

 private:
  using Listed = std::map<std::string, std::string>;  // the engine's name to its directory

  [[nodiscard]] bool is_routed_by_name() const {
    return traits_.has_frontend && naming_ == Naming::kUnchanged;
  }

  // Kept names: engine_slots.cc
  [[nodiscard]] Resident describe(const std::string& name, Weights weights) const;
  [[nodiscard]] ResidentPtr staged(const std::string& name) const;
  [[nodiscard]] std::string staged_name(const std::string& name) const;
  [[nodiscard]] bool clear_way_for_kept(const Resident& wanted);
  Async<> load_into_engine(ResidentPtr resident);
  Async<> release(ResidentPtr resident);
  Async<> drain_and_unload(ResidentPtr resident);
  Async<> drop_spare(ResidentPtr resident);
  void forget(const ResidentPtr& resident);

  // The engine's list: engine_slots_list.cc
  Async<std::vector<engine::HeldAdapter>> list_with_directories();
  void note_call(const std::string& engine_name);
  void reconcile(const Listed& listed, std::uint64_t calls_before);
  void discover(const std::string& engine_name, const std::string& directory);
  void restage(const std::string& name);

  // Demand and eviction: engine_slots_demand.cc
  enum class Step : std::uint8_t { kWaitForName, kWaitForSlot, kReuse, kLoad, kRefuse };

  // The call of place() whose turn it is.
  struct CurrentLoad {
    std::string uid;
    std::string tenant;
    SteadyTime since;  // its first turn
    unsigned yields = 0;
    LoadWaitersPtr waiters = {};
  };

  [[nodiscard]] std::size_t capacity() const;
  [[nodiscard]] ResidentPtr reusable(const Resident& wanted) const;
  [[nodiscard]] std::vector<ResidentPtr> rivals(const Resident& wanted,
                                                const ResidentTable::Residents& among) const;
  [[nodiscard]] Step next_step(const Resident& wanted);
  void set_wants_slot(bool wants_slot);
  [[nodiscard]] Placed reuse(const ResidentPtr& resident);
  [[nodiscard]] std::vector<const Resident*> spare_views() const;
  [[nodiscard]] std::optional<LoadTurns::Turn> turn_of_other_tenant() const;
  [[nodiscard]] std::optional<LoadTurns::Turn> turn_to_yield_to() const;
  [[nodiscard]] SlotPressure pressure(std::size_t excess, SteadyTime now) const;
  [[nodiscard]] bool is_ahead_of_batch() const;
  [[nodiscard]] bool delays_requests() const;
  [[nodiscard]] bool should_give_up() const;
  Task<Step> wait_for_name(Resident wanted, LoadWaitersPtr waiters, SteadyTime deadline);
  Task<Step> wait_for_slot(Resident wanted, std::string uid, LoadWaitersPtr waiters);
  Task<PlaceResult> load_spare(Resident wanted, placement::Version version);
  Async<> sweep_forever();
  [[nodiscard]] std::optional<Duration> sweep();
  Async<> evict(ResidentPtr resident);

  Services services_;
  placement::Slots slots_;
  Naming naming_;
  const engine::Traits traits_ = services_.engine.traits();
  ResidentTable table_;
  DemandNames demand_names_;
  ChangeBudget budget_;
  ProbeGate probe_gate_;

  LoadTurns turns_;  // Orders the calls of place().
  Broadcast turn_ended_;
  bool wants_slot_ = false;  // the call whose turn it is waits for one
  CurrentLoad current_;
  std::set<const Resident*> awaiting_name_;
  std::set<const LoadWaiters*> awaiting_slot_;
  bool spares_idle_copy_ = false;      // see EvictionPlan
  bool lacks_idle_slot_ = false;       // See EvictionPlan.
  std::set<std::uint64_t> preempted_;  // serials of residents
  std::optional<SteadyTime> short_since_;

  // A list says nothing about a name whose load or unload ended after the list began.
  std::uint64_t calls_ = 0;
  std::size_t running_lists_ = 0;
  bool has_listed_ = false;
  std::map<std::string, std::uint64_t> last_calls_;  // only while a list is running

  GaugeMetric resident_metric_;
  CounterMetric evictions_metric_;
  TaskGroup tasks_;
};

}  // namespace dynamod::agent
