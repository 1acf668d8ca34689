// One worker: the record of each adapter, the order of its queued operations, and whether it
// answers. No I/O; worker_pool.h makes the calls and passes in their results.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>

#include "base/system/rng.h"
#include "controllers/model/workers/adapter_record.h"
#include "controllers/model/workers/listed_names.h"
#include "protocol/worker/prefix_cache.h"
#include "protocol/worker/worker_client.h"

namespace dynamod::controllers::model {

class WorkerQueue {
 public:
  WorkerQueue(WorkerIdentity identity, RetryTimes retry, Rng& rng)
      : identity_(std::move(identity)), retry_(retry), rng_(rng) {}

  [[nodiscard]] const WorkerIdentity& identity() const { return identity_; }

  // Identifies the incarnation. Results of lists that began in another epoch are ignored.
  [[nodiscard]] std::uint64_t epoch() const { return epoch_; }

  // Moves the count of the listed names to `names`, which outlives the queue. Null ends it.
  void count_names_in(ListedNames* names);

  // The worker is older than this process, whose predecessor's loads may run for `load_limit`.
  void inherit(SteadyTime now, Duration load_limit);
  // Returns true for a new incarnation, which discards all records and the results still to come.
  // A recent call may have reached the new container, so its URI waits until it returns, and its
  // name until the list after that.
  bool update(WorkerIdentity identity, SteadyTime now);

  // Queues the operation. It replaces a queued one for the same name, and keeps that one's turn.
  void submit(Operation operation);
  // Drops a load or reload of the name that has not started. Returns false if there is none.
  bool cancel_load(const std::string& name);
  // Starts the first queued operation whose adapter has no call in flight, if there is one. A stock
  // worker downloads a URI into one directory, without a lock, so it gets one load of it at a time.
  std::optional<Operation> start_next(SteadyTime now);
  // Whether a later operation has made the agent cancel this call.
  [[nodiscard]] bool was_superseded(const Operation& started) {
    return state_.traits.has_agent && find_call(started) == nullptr;
  }

  // The unload of a reload has succeeded. Returns false if the operation was abandoned meanwhile;
  // its load must not be sent then.
  [[nodiscard]] bool unloaded(const Operation& started);
  // The call has returned; ignored if it was abandoned. Returns true if it brought back an adapter
  // that had vanished.
  bool finish(const Operation& started, const worker::Outcome& outcome, SteadyTime now,
              Duration load_limit);

  struct ListChange {
    bool contact = false;            // the worker answers again, which concerns every model
    std::vector<std::string> names;  // adapters whose state changed
  };

  // Returns the ticket to pass to listed().
  [[nodiscard]] std::uint64_t begin_list() { return ++ticket_; }

  // `names` is sorted and has no duplicates.
  ListChange listed(std::uint64_t epoch, std::uint64_t ticket,
                    const std::vector<std::string>& names, SteadyTime now);
  // The agent's reports of the same list, sorted by name. Returns the names whose report changed.
  // Call described() first.
  std::vector<std::string> reported(std::uint64_t epoch,
                                    const std::vector<worker::AdapterReport>& reports,
                                    SteadyTime now = {});
  // What the same list says about the worker. Returns true if that has changed.
  bool described(std::uint64_t epoch, const worker::WorkerTraits& traits, bool is_dynamo = false);
  // Returns true if models must be told. A single failure after an answer is not reported.
  bool list_failed(std::uint64_t epoch, Failure failure);

  // What an unready pod's agent says about its engine's keys; nothing if they are not the cause.
  // Returns true if models must be told.
  bool diagnosed(std::uint64_t epoch, std::optional<Failure> denial);

  // The ledger covers this incarnation. It stays empty for an agent, which resets the cache itself.
  [[nodiscard]] worker::PrefixCacheLedger& prefix_cache() { return state_.prefix_cache; }

  [[nodiscard]] WorkerContact contact() const;
  // Fills in the adapters with these names.
  void show(EndpointView& view, const std::vector<std::string>& names, SteadyTime now) const;

  [[nodiscard]] bool lists(std::string_view name) const;
  [[nodiscard]] std::vector<Text> listed_names() const;
  // Whether an operation for the name is queued, in flight or unconfirmed.
  [[nodiscard]] bool works_on(const std::string& name) const;

  // The agent replaces an adapter in one call.
  [[nodiscard]] bool has_agent() const { return has_agent_; }

  [[nodiscard]] const worker::WorkerTraits& traits() const { return state_.traits; }

  // A new agent that is set up for a gateway, to which none has connected yet.
  [[nodiscard]] bool expects_gateway() const;

  [[nodiscard]] bool reports_progress() const { return state_.reports_progress; }

  [[nodiscard]] bool asked() const { return state_.listed_once || state_.contact.has_value(); }

  [[nodiscard]] bool answers() const { return state_.listed_once && state_.list_failures == 0; }

  [[nodiscard]] unsigned list_failures() const { return state_.list_failures; }

  [[nodiscard]] bool unconfirmed() const { return count(Phase::kConfirming) > 0; }

  [[nodiscard]] std::size_t slots_in_use() const {
    return count(Phase::kUnloading) + count(Phase::kLoading);
  }

  [[nodiscard]] std::size_t draining() const { return count(Phase::kDraining); }

  [[nodiscard]] bool has_waiting() const { return !state_.waiting.empty(); }

  // The number of adapters in the last list.
  [[nodiscard]] std::size_t resident() const { return state_.resident; }

 private:
  struct NameHash : std::hash<std::string_view> {
    using is_transparent = void;
  };

  // A call that began before the restart was reported, and may have reached the new container.
  struct EarlierCall {
    std::uint64_t call_id = 0;
    std::uint64_t last_ticket = UINT64_MAX;  // Once it has returned, later lists show its effect.
  };

  // Everything that a restart of the worker invalidates.
  struct Incarnation {
    boost::unordered_flat_map<Text, AdapterRecord, NameHash, std::equal_to<>> records;
    std::deque<Text> waiting;                            // queued or cancelled; may repeat
    std::array<std::size_t, kPhaseCount> by_phase = {};  // kIdle is not counted; see apply()
    std::map<Text, std::uint64_t> downloads;  // the ID of the call in flight, by URI
    std::map<Text, EarlierCall, std::less<>> earlier_calls;  // The key is the name.
    std::size_t resident = 0;
    std::optional<Failure> contact;  // why lists fail, once models have been told
    worker::PrefixCacheLedger prefix_cache;
    std::map<Text, CopyTerms, std::less<>> amended;  // see AdapterView
    worker::WorkerTraits traits;
    std::size_t lists = 0;
    unsigned list_failures = 0;
    bool listed_once = false;
    bool is_dynamo = false;
    bool reports_progress = false;
  };

  [[nodiscard]] std::size_t count(Phase phase) const {
    return state_.by_phase.at(static_cast<std::size_t>(phase));
  }

  Transition apply(AdapterRecord& record, const RecordEvent& event, SteadyTime now = {},
                   Duration load_limit = {});
  [[nodiscard]] Incarnation next_incarnation(SteadyTime now) const;
  [[nodiscard]] bool downloads_unlocked(const Operation& operation) const;
  [[nodiscard]] AdapterRecord* find_call(const Operation& started);

  WorkerIdentity identity_;
  RetryTimes retry_;
  Rng& rng_;
  Incarnation state_;
  ListedNames* listed_names_ = nullptr;
  std::optional<SteadyTime> terminating_since_;
  SteadyTime inherited_at_{};
  SteadyTime inherited_until_{};
  std::uint64_t epoch_ = 1;
  std::uint64_t ticket_ = 0;
  std::uint64_t last_call_id_ = 0;
  bool has_agent_ = false;
  bool inherited_ = false;
  bool awaits_gateway_ = false;  // see WorkerContact
  bool has_answered_ = false;  // in any incarnation
};

}  // namespace dynamod::controllers::model
