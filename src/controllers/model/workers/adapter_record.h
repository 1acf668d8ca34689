// What the operator knows about one adapter on one worker, as a state machine. Pure: worker_queue.h
// feeds it events, and worker_pool.h makes the calls.
//
//                 start unload or reload             still listed after 5 s
//      Idle ---------------------------> Unloading -------------------------> Draining
//       | ^                                 |    \___ unloaded (reload) ___     |
//       | | a later list        answer      v                              v    v
//       | +-------------- Confirming <------+------------- answer ------- Loading
//       +--------------------------------- start load ---------------------^
//
// Failed calls also pass through Confirming. The end of a call triggers a list, and only that list
// triggers a reconcile. If it contradicts a successful answer, the call counts as failed. Nothing
// here retries: the planner submits the operation again. Superseded and ContactLost abandon a call,
// and return to Idle without waiting for its answer.
#pragma once

#include <cstdint>
#include <variant>

#include "base/rare.h"
#include "controllers/model/state/world.h"
#include "protocol/worker/meaning.h"

namespace dynamod::controllers::model {

enum class Phase : std::uint8_t {
  kIdle,
  kUnloading,  // an unload waits for its answer; it may be the first half of a reload
  // The same, after it has waited a while for requests that use the adapter. It holds no slot.
  kDraining,
  kLoading,     // a load waits for its answer
  kConfirming,  // the call has returned; only a list that begins later shows its effect
};

inline constexpr std::size_t kPhaseCount = 5;

// A call that was sent has reached its worker by then, or never will.
inline constexpr Duration kCallTransit = std::chrono::seconds(2);

// The state of one adapter on one worker. It has at most one call in flight and one operation
// queued. A call's answer is not final: a list that began after it must confirm the effect. There
// are many records, so fields that are usually empty are stored as Rare.
struct AdapterRecord {
  Rare<Operation> current = {};  // set in every phase but kIdle
  Rare<Operation> queued = {};   // starts after `current`
  Rare<FailedOperation> failed = {};
  Rare<FailedOperation> failed_fallback = {};  // see Operation::falls_back
  Rare<worker::AdapterReport> report = {};     // It comes from the agent.
  Text source = {};  // the source hash of the worker's copy; "" if it is unknown
  // It is never kInFlight, which the phase implies. The queue supplies the deadline of kUnobserved.
  PendingLoad load = PendingLoad::unobserved({});
  SteadyTime since{};  // when the call started, or when the adapter vanished
  // Lists are numbered by tickets. This is the last one that began before the call ended, so only a
  // list with a higher ticket can confirm the call.
  std::uint64_t last_ticket = 0;
  Phase phase = Phase::kIdle;
  bool listed = false;
  bool is_in_list = false;      // It is meaningful only while WorkerQueue applies a list.
  bool vanished = false;        // it left the list although nothing unloaded it
  bool unload_may_run = false;  // an unload got no answer

  [[nodiscard]] bool has_call() const {
    return phase != Phase::kIdle && phase != Phase::kConfirming;
  }

  // Whether the queued operation makes the load in flight useless.
  [[nodiscard]] bool is_overtaken() const {
    return phase == Phase::kLoading && queued &&
           (queued->source != current->source ||
            queued->terms.revision != current->terms.revision ||
            !same_terms(queued->terms.source, current->terms.source));
  }

  [[nodiscard]] bool is_unloading() const {
    return phase == Phase::kUnloading || phase == Phase::kDraining;
  }
};

namespace event {

// Replaces the queued operation, or cancels it if the same one is current.
struct Submitted {
  Operation operation;
};

// Drops the queued operation.
struct Cancelled {};

// The queued operation's call begins. Requires that there is none in flight.
struct Started {
  std::uint64_t call_id = 0;
};

// The load in flight is abandoned, because the next call makes the agent cancel it.
struct Superseded {};

// The first half of a reload has succeeded.
struct Unloaded {};

// The call in flight has ended, with or without an answer.
struct Returned {
  worker::Outcome outcome;
  std::uint64_t last_ticket = 0;
};

// A list of the worker's adapters has arrived. `present` says whether it names this adapter.
struct Listed {
  bool present = false;
  std::uint64_t ticket = 0;
  bool may_drain = true;  // the worker has room for another draining call
};

// What the agent reports with a list; null if it reports nothing of this adapter.
struct Reported {
  const worker::AdapterReport* report = nullptr;
  bool lists_calls = false;  // the agent reports every call that it has not finished
};

// The worker stopped answering. An unload in flight is abandoned, and requested again later.
struct ContactLost {
  std::uint64_t last_ticket = 0;
};

}  // namespace event

using RecordEvent =
    std::variant<event::Submitted, event::Started, event::Unloaded, event::Returned, event::Listed,
                 event::Reported, event::ContactLost, event::Cancelled, event::Superseded>;

// These determine FailedOperation::retry_at. The planner waits longer, from 5 to 30 minutes, if the
// retry would unload the last good version from a stock worker and no worker has loaded the new
// source since the failure; see retry_is_disruptive().
struct RetryTimes {
  Duration failed = std::chrono::seconds(30);            // Dynamo documents this interval.
  Duration unreachable_first = std::chrono::seconds(1);  // It doubles up to `failed`.
  double spread = 0.1;  // jitter, so that workers that failed together do not retry together
};

struct RecordTimes {
  SteadyTime now{};
  RetryTimes retry = {};
  Duration load_limit = {};  // how long a worker may go on with an unanswered load
};

struct Transition {
  AdapterRecord record;
  bool changed = false;   // a list or a report showed something new
  bool failed = false;    // record.failed is new; its retry time has no jitter yet
  bool repaired = false;  // a load brought back an adapter that had vanished
};

// Returns the record after `event`. It asserts that the event is possible in the record's phase,
// and that the result meets the record's invariants.
[[nodiscard]] Transition transition(AdapterRecord record, const RecordEvent& event,
                                    const RecordTimes& times);

// Returns the planner's view of the record, in which a queued operation counts as running.
// `inherited_until` is the time by which all loads of an earlier operator process have ended.
[[nodiscard]] AdapterView view_of(const AdapterRecord& record, SteadyTime now,
                                  SteadyTime inherited_until);
// Returns whether the record holds no more information than a new one, so that it can be dropped.
[[nodiscard]] bool is_blank(const AdapterRecord& record, SteadyTime now,
                            SteadyTime inherited_until);

}  // namespace dynamod::controllers::model
