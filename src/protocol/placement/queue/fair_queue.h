// Decides the order in which requests go to an engine, for both agents and gateways. It does no
// I/O, reads no clock and takes no lock. Choosing a request is linear in the number that wait.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>

#include "base/system/clock.h"
#include "protocol/placement/queue/answer_times.h"
#include "protocol/placement/queue/batch_cap.h"
#include "protocol/placement/queue/departures.h"
#include "protocol/placement/queue/engine_pace.h"

namespace dynamod::placement {

// An adapter that has waited this long for a batch slot has one drained for it, if that takes the
// slot from a better served tenant. Within one tenant it waits this long for each slot, because a
// drain delays more requests than it helps, and one of many slots soon becomes free anyway. An
// adapter keeps a slot for at least this long, unless all its tenants are overloaded.
inline constexpr Duration kBatchSlotPatience = std::chrono::seconds(2);
// After this time without a turn, a tenant or an adapter gets every fourth one, however well it has
// been served. Otherwise an endless series of new tenants could starve it.
inline constexpr Duration kStarvationLimit = std::chrono::seconds(10);
// What a load costs its tenant, in tokens: about the prefill that it delays.
inline constexpr double kLoadTokens = 2000;

// An output token costs as much as this many of a prompt.
inline constexpr double kOutputTokenWeight = 2;

// Owners limit the queue to this length, because choosing a request takes a pass over it.
inline constexpr std::size_t kQueuedRequestsMax = 3072;

// How a request leaves the queue or the engine.
struct Ending {
  enum class Kind : std::uint8_t {
    kOther,  // such as an error, a refusal, a slow reader, or a move to another worker
    kAnswered,
    kClientLeft,
  };

  Kind kind = Kind::kOther;
  // Counts the output so far; 0 if there is none or it is unknown.
  std::uint64_t output_tokens = 0;
};

// Implements start-time fair queueing, with tokens as the unit of service: the tenant that has had
// the fewest for its weight goes first. Service without competition is not held against a tenant.
//
// An engine runs only a few distinct adapters at a time, each in a batch slot, so a request starts
// only if its adapter has or can get one. To free a slot, the queue drains it: its adapter finishes
// its running requests, and starts only those that should end well before them, since holding these
// back would not free the slot any sooner.
//
// A tenant's requests keep their order unless it is overloaded, which means that its clients keep
// giving up (departures.h). Then its newest request goes first, its batch may be capped, and
// further requests may be refused at once.
//
// For each request, the owner calls overload_of() and add(), waits until start_next() returns it,
// and calls remove() when it ends.
class FairQueue {
  // kReleased: the engine has it, but it counts neither for the window nor for a batch slot.
  enum class State : std::uint8_t { kWaiting, kRunning, kReleased };

  struct Tenant {
    double service = 0;  // The tokens that it was served, divided by its weight.
    double weight = 1;
    std::size_t waiting = 0;
    std::size_t started = 0;        // running or released
    SteadyTime waiting_since = {};  // It has waited without a turn since then.
    // `departures` is set when a client gives up under load. It and `cap` are reset together.
    std::optional<Departures> departures = std::nullopt;
    BatchCap cap = {};
    double own_stops = 0;  // the share of its streams that clients close for reasons of their own
    // The engine's time for its recent answers, less that for the requests whose clients have left.
    Duration net_work = {};
    Duration last_stay = {};  // The last client that left had stayed this long.
    SteadyTime unanswered_at = SteadyTime::min();  // A client last left a silent engine then.

    [[nodiscard]] bool closes_streams() const { return own_stops > 0.5; }
  };

  // Says how much longer the running requests of an adapter should keep its slot.
  struct SlotRelease {
    Duration after = {};  // Only the requests from before a drain count.
    // The same for the longest of those that started during the drain, and its limit of tokens.
    Duration late_after = {};
    std::uint32_t late_tokens_max = 0;

    [[nodiscard]] Duration of_all() const { return std::max(after, late_after); }
  };

  struct Adapter {
    std::size_t waiting = 0;
    std::size_t running = 0;  // above 0, it has a batch slot
    SteadyTime since = {};    // when it got its slot, or began to wait for one
    std::optional<SteadyTime> draining_since = std::nullopt;
    std::size_t running_max = SIZE_MAX;
    std::size_t slots = 1;  // It takes this many batch slots.
    AnswerTimes times = {};
    SlotRelease release = {};  // It is kept current while an adapter is starved.
    // These three are valid during review().
    double least_service = 0;  // The least service among the tenants of its running requests.
    std::size_t fresh = 0;     // waiting requests of overloaded tenants that can still be answered
    bool may_rotate = false;   // all its running requests are of overloaded tenants
  };

  using Tenants = std::unordered_map<std::string, Tenant>;
  using Adapters = std::unordered_map<std::string, Adapter>;

  struct Entry {
    std::uint64_t id;
    Tenants::value_type* tenant;
    Adapters::value_type* adapter;  // null if it needs no slot
    double tokens;
    bool is_stream;
    ClientId client;
    SteadyTime added_at;
    bool is_patient = false;  // Its client was known to wait longer than those that give up.
    State state = State::kWaiting;
    SteadyTime started_at = {};
    std::size_t batch_at_start = 0;  // the started requests of all tenants, with this one
    std::uint32_t output_tokens_max = 0;
    bool has_passed_drain = false;
  };

 public:
  struct Request {
    std::string tenant = {};
    std::uint32_t weight = 1;
    std::string adapter = {};  // "" for the base model
    double tokens = 0;         // The size of the input that is not cached.
    bool has_caused_load = false;
    std::size_t running_max = SIZE_MAX;  // From now on, its adapter runs at most this many.
    bool is_stream = false;
    // Its adapter takes this many batch slots: in front of a fleet, one on each holder.
    std::size_t slots = 1;
    bool has_waited = false;  // it has given up a place in a queue, so overload does not refuse it
    ClientId client = 0;
    std::uint32_t output_tokens_max = 0;  // 0 if the client states no limit
  };

  // What the queue does about overload.
  struct Shedding {
    std::size_t overloaded_tenants = 0;
    std::size_t capped_tenants = 0;   // Counts the tenants whose cap holds back waiting requests.
    std::size_t capped_requests = 0;  // Counts the requests that are held back.
  };

  // A handle is valid until remove(). Its `id` is unique.
  using Handle = std::list<Entry>::iterator;

  // With 0 batch slots, any number of adapters may run at a time.
  explicit FairQueue(std::uint32_t batch_slots) : batch_slots_(batch_slots) {}

  void set_batch_slots(std::uint32_t batch_slots) { batch_slots_ = batch_slots; }

  // If the new request should be refused, returns the time after which its tenant's clients give
  // up. That happens only while several of the tenant's requests wait and the engine has no room.
  [[nodiscard]] std::optional<Duration> overload_of(const Request& request, SteadyTime now) const;
  // The request waits until start_next() returns it. A tenant that had none waiting starts level
  // with those that have, so idle time earns no credit.
  [[nodiscard]] Handle add(const Request& request, SteadyTime now);
  // Starts the next request and returns it. Returns nothing if no waiting request may start, or
  // while `window` requests run, except that a drained slot is handed on even then. After each
  // change, call it until it returns nothing.
  [[nodiscard]] std::optional<Handle> start_next(std::size_t window, SteadyTime now);
  // Charges a started request's tenant for further work. `tokens` may be negative, to correct an
  // estimate. Nothing is charged while no request waits.
  void charge(Handle request, double tokens);
  // The running request gives up its place in the window and its batch slot. It still counts for
  // its tenant's cap, because the engine still has it.
  void release(Handle request, SteadyTime now);
  // Removes a request in any state. The queue detects overload from the endings.
  void remove(Handle request, Ending ending, SteadyTime now);

  // Calls EnginePace::note_progress(). It is for an owner that can see the engine's counters.
  void note_progress(bool has_moved, SteadyTime now) { pace_.note_progress(has_moved, now); }

  void set_engine_size(EngineSize size) { pace_.set_engine_size(size); }

  // Returns true if a new request should end well before one of its adapter that has run since
  // before `since`. Holding it back would then not make the adapter idle any sooner.
  [[nodiscard]] bool would_end_first(const Request& request, SteadyTime since,
                                     SteadyTime now) const;

  // Returns the request that a full queue should refuse: the newest of the tenant that has the most
  // waiting. At least one request must be waiting.
  [[nodiscard]] Handle newest_of_largest();

  // Call several times a second while requests wait, and then start_next(). Returns the number of
  // slots that it begins to drain.
  std::size_t review(SteadyTime now);

  [[nodiscard]] std::size_t waiting() const { return waiting_.size(); }

  [[nodiscard]] std::size_t running() const { return running_.size(); }

  // This is linear in the number of tenants.
  [[nodiscard]] Shedding shedding(SteadyTime now) const;

  // Returns how many requests have overtaken an older one of their tenant since the last call.
  [[nodiscard]] std::uint64_t take_reordered() { return std::exchange(reordered_, 0); }

 private:
  struct Starvation {
    std::size_t adapters = 0;
    // The least service among their tenants, or minus infinity after kStarvationLimit.
    double least_service = 0;
    bool takes_from_equals = false;
  };

  [[nodiscard]] std::size_t batch() const { return running_.size() + released_.size(); }

  // These are in fair_queue.cc.
  [[nodiscard]] bool may_start(const Entry& entry, SteadyTime now) const;
  [[nodiscard]] std::optional<Handle> choose_for_drained_slot(SteadyTime now);
  [[nodiscard]] std::optional<Handle> choose_starved_tenant(SteadyTime now);
  template <class Predicate>
  [[nodiscard]] std::optional<Handle> least_served(const Predicate& is_eligible);
  template <class Predicate>
  [[nodiscard]] Handle choose_for_tenant(Handle oldest, const Predicate& is_eligible,
                                         SteadyTime now);
  Handle start(Handle request, SteadyTime now);
  void leave_slot(Entry& entry, SteadyTime now);

  // These are in fair_queue_overload.cc.
  void learn(const Entry& entry, Ending ending, SteadyTime now);
  [[nodiscard]] Run run_of(const Entry& entry, SteadyTime now) const;
  void learn_from_departure(const Entry& entry, const Run& run, Tokens tokens);
  static void learn_own_stops(const Entry& entry, Ending ending, SteadyTime now);
  static void forget_old_departures(Tenant& tenant, SteadyTime now);
  [[nodiscard]] static bool is_overloaded(const Tenant& tenant, SteadyTime now);
  [[nodiscard]] bool is_due(const Entry& entry, SteadyTime now) const;
  [[nodiscard]] bool is_capped(const Tenant& tenant, SteadyTime now) const;
  [[nodiscard]] Duration slack_of(const Tenant& tenant, SteadyTime now) const;
  [[nodiscard]] bool is_queue_short(const Tenant& tenant, SteadyTime now) const;

  // These are in fair_queue_slots.cc.
  [[nodiscard]] static bool is_starved(const Adapter& adapter, SteadyTime now);
  [[nodiscard]] Starvation find_starvation(SteadyTime now) const;
  [[nodiscard]] Duration expected_time(const Adapter& adapter, std::uint32_t tokens_max) const;
  [[nodiscard]] Duration time_left(const Entry& entry, SteadyTime now) const;
  void estimate_releases(SteadyTime now);
  [[nodiscard]] bool passes_drain(const Entry& entry) const;
  [[nodiscard]] std::size_t end_needless_drains(std::size_t starved);
  [[nodiscard]] bool end_slower_drain(const Adapter& quicker, SteadyTime now);
  [[nodiscard]] std::size_t rotate_slots(SteadyTime now);
  [[nodiscard]] Adapter* choose_to_drain(const Starvation& starvation, SteadyTime now);

  std::uint32_t batch_slots_;
  std::size_t window_ = SIZE_MAX;  // The last call of start_next() had this window.
  std::list<Entry> waiting_;       // They are in order of arrival.
  std::list<Entry> running_;
  std::list<Entry> released_;
  Tenants tenants_;  // Only tenants with requests have an entry.
  Adapters adapters_;
  EnginePace pace_;
  double level_ = 0;  // the service at which tenants start
  std::size_t used_slots_ = 0;
  std::size_t drained_slots_ = 0;  // free, and not yet handed on
  AnswerTimes times_;              // It stands in for an adapter that has had no answer yet.
  std::uint64_t last_id_ = 0;
  std::uint64_t turns_ = 0;
  std::uint64_t handovers_ = 0;
  std::uint64_t reordered_ = 0;
};

}  // namespace dynamod::placement
