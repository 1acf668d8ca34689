#include "controllers/model/workers/adapter_record.h"

#include <utility>

namespace dynamod::controllers::model {

namespace {

using Answer = worker::Outcome::Kind;

// An unload takes milliseconds, or as long as the requests that use the adapter.
constexpr Duration kDrainAfter = std::chrono::seconds(5);
// A model that wants a vanished adapter back has asked for it by then.
constexpr Duration kRepairLimit = std::chrono::minutes(1);

// Where a failure of the current operation is kept.
Rare<FailedOperation>& failure_of_current(AdapterRecord& record) {
  return record.current->falls_back ? record.failed_fallback : record.failed;
}

void record_failure(Transition& next, Failure failure, const RecordTimes& times) {
  AdapterRecord& record = next.record;
  Rare<FailedOperation>& failed = failure_of_current(record);
  const bool repeats = failed && failed->operation.update == record.current->update;
  const unsigned earlier = repeats ? failed->attempts : 0;
  Duration wait = times.retry.failed;
  // An unanswered unload has already waited for its whole deadline. An engine that is starting gets
  // its previous version back from its agent, and would serve that during the wait.
  if (failure.reason == lora::EndpointReason::kUnreachable ||
      failure.reason == lora::EndpointReason::kWorkerStarting || record.unload_may_run)
    wait = backoff(times.retry.unreachable_first, earlier, wait);
  failed = FailedOperation{*record.current, std::move(failure), times.now + wait, earlier + 1,
                           times.now};
  next.failed = !record.current->falls_back;
}

void on(Transition& next, const event::Submitted& submitted, const RecordTimes& /*times*/) {
  AdapterRecord& record = next.record;
  Operation as_current = submitted.operation;
  as_current.call_id = record.current ? record.current->call_id : 0;
  if (record.current == as_current) {
    record.queued.reset();
  } else {
    record.queued = submitted.operation;
  }
}

void on(Transition& next, const event::Cancelled& /*cancelled*/, const RecordTimes& /*times*/) {
  next.record.queued.reset();
}

// A call may also start in kConfirming, because the list after it shows the effect of both calls.
void on(Transition& next, const event::Started& started, const RecordTimes& times) {
  AdapterRecord& record = next.record;
  DYN_ASSERT(record.queued && !record.has_call());
  record.current = std::exchange(record.queued, std::nullopt);
  record.current->call_id = started.call_id;
  record.since = times.now;
  record.phase =
      record.current->kind == Operation::Kind::kLoad ? Phase::kLoading : Phase::kUnloading;
}

void on(Transition& next, const event::Superseded& /*superseded*/, const RecordTimes& times) {
  AdapterRecord& record = next.record;
  DYN_ASSERT(record.phase == Phase::kLoading);
  record.phase = Phase::kIdle;
  record.current.reset();
  record.load = PendingLoad::unanswered(times.now + times.load_limit);
}

void on(Transition& next, const event::Unloaded& /*unloaded*/, const RecordTimes& /*times*/) {
  DYN_ASSERT(next.record.is_unloading());
  next.record.unload_may_run = false;
  next.record.phase = Phase::kLoading;
}

void on(Transition& next, const event::Returned& returned, const RecordTimes& times) {
  AdapterRecord& record = next.record;
  DYN_ASSERT(record.has_call());
  const Operation& operation = *record.current;
  const Answer answer = returned.outcome.kind;
  const bool answered = answer != Answer::kUnknown;
  const bool was_unloading = record.is_unloading();
  record.phase = Phase::kConfirming;
  record.last_ticket = returned.last_ticket;
  record.unload_may_run = !answered && (was_unloading || record.unload_may_run);

  // A worker serializes the calls for one name. "Not found" says nothing of a load that is running.
  const bool is_unobserved = record.load.state() == PendingLoad::State::kUnobserved;
  if (!answered && !was_unloading) {
    record.load = PendingLoad::unanswered(times.now + times.load_limit);
  } else if (answered && (operation.loads() || (answer == Answer::kDone && is_unobserved))) {
    record.load = {};
  }

  if (answer == Answer::kDone || answer == Answer::kAlreadyThere || answer == Answer::kAbsent) {
    record.source = operation.loads() && answer == Answer::kDone ? operation.source : Text();
    record.failed_fallback.reset();
    if (!operation.falls_back) record.failed.reset();
    if (record.failed) record.failed->is_restored = answer == Answer::kDone;
    next.repaired =
        std::exchange(record.vanished, false) && operation.kind == Operation::Kind::kLoad;
    return;
  }
  // The unload may have happened, so the next list and the annotation decide what is there.
  if (operation.kind != Operation::Kind::kLoad) record.source = {};
  record_failure(
      next, {returned.outcome.reason, returned.outcome.message, {}, returned.outcome.cause}, times);
}

void confirm(Transition& next, const RecordTimes& times) {
  AdapterRecord& record = next.record;
  const bool loads = record.current->loads();
  if (!failure_of_current(record) && record.listed != loads) {
    const char* message =
        loads ? "the worker said it loaded the adapter, but its list does not name it"
              : "the worker said it unloaded the adapter, but its list still names it";
    record_failure(next, {lora::EndpointReason::kLoadFailed, message}, times);
  }
  record.current.reset();
  record.phase = Phase::kIdle;
  next.changed = true;
}

void on(Transition& next, const event::Listed& list, const RecordTimes& times) {
  AdapterRecord& record = next.record;
  const bool is_after_call = record.last_ticket < list.ticket;
  next.changed = std::exchange(record.listed, list.present) != list.present;
  // During an operation the list changes because of it, so only an idle record draws conclusions.
  if (record.phase == Phase::kIdle) {
    if (list.present && record.load.state() == PendingLoad::State::kUnobserved) record.load = {};
    if (!list.present) record.source = {};
    if (next.changed) {
      record.vanished = !list.present && !record.unload_may_run;
      record.since = times.now;
    }
    const bool is_wanted = record.queued || record.failed;
    if (!is_wanted && times.now - record.since >= kRepairLimit) record.vanished = false;
  }
  if (!list.present && is_after_call) record.unload_may_run = false;

  const bool waits_long = list.present && times.now - record.since >= kDrainAfter;
  if (record.phase == Phase::kUnloading && waits_long && list.may_drain)
    record.phase = Phase::kDraining;
  if (record.phase == Phase::kConfirming && is_after_call) confirm(next, times);
}

void on(Transition& next, const event::Reported& reported, const RecordTimes& times) {
  AdapterRecord& record = next.record;
  const bool is_quiet = reported.lists_calls && record.phase == Phase::kIdle &&
                        (reported.report == nullptr || !reported.report->is_busy);
  if (is_quiet && record.load.deadline() > times.now + kCallTransit) {
    record.load = PendingLoad::unanswered(times.now + kCallTransit);
    next.changed = true;
  }
  if (reported.report == nullptr) {
    next.changed |= static_cast<bool>(std::exchange(record.report, std::nullopt));
    return;
  }
  // The agent knows the source even of what an earlier operator loaded.
  const std::string& source = reported.report->source;
  if (record.listed && record.phase == Phase::kIdle && !source.empty() && record.source != source)
    record.source = source;
  if (record.report == *reported.report) return;
  record.report = *reported.report;
  next.changed = true;
}

void on(Transition& next, const event::ContactLost& lost, const RecordTimes& /*times*/) {
  AdapterRecord& record = next.record;
  if (!record.is_unloading()) return;
  record.phase = Phase::kIdle;
  record.current.reset();
  record.source = {};
  record.last_ticket = lost.last_ticket;
  record.unload_may_run = true;
}

void assert_invariants(const AdapterRecord& record) {
  DYN_ASSERT((record.phase == Phase::kIdle) == !record.current);
  DYN_ASSERT(!record.current || record.current->call_id != 0);
  DYN_ASSERT(record.phase != Phase::kLoading || record.current->loads());
  DYN_ASSERT(!record.is_unloading() || record.current->kind != Operation::Kind::kLoad);
  DYN_ASSERT(record.load.state() != PendingLoad::State::kInFlight);
}

PendingLoad pending_load(const AdapterRecord& record, SteadyTime now, SteadyTime inherited_until) {
  if (record.has_call() && record.current->loads()) return PendingLoad::in_flight();
  if (record.phase == Phase::kIdle && record.report && record.report->is_busy)
    return PendingLoad::unanswered(now + kCallTransit);
  const bool is_unobserved = record.load.state() == PendingLoad::State::kUnobserved;
  return (is_unobserved ? PendingLoad::unobserved(inherited_until) : record.load).at(now);
}

}  // namespace

Transition transition(AdapterRecord record, const RecordEvent& event, const RecordTimes& times) {
  Transition next{std::move(record)};
  std::visit([&](const auto& happened) { on(next, happened, times); }, event);
  assert_invariants(next.record);
  return next;
}

AdapterView view_of(const AdapterRecord& record, SteadyTime now, SteadyTime inherited_until) {
  AdapterView view;
  view.listed = record.listed;
  if (!record.source.empty()) view.source = record.source;
  // A queued operation counts as running: it will run, and the plan must not request it again.
  view.running = record.queued ? record.queued.copy() : record.current.copy();
  view.failed = record.failed.copy();
  view.failed_fallback = record.failed_fallback.copy();
  view.load = pending_load(record, now, inherited_until);
  view.unload_may_run = record.unload_may_run;
  view.told = record.report.copy();
  return view;
}

bool is_blank(const AdapterRecord& record, SteadyTime now, SteadyTime inherited_until) {
  if (record.listed || record.vanished || record.unload_may_run) return false;
  if (record.current || record.queued || record.failed || record.report) return false;
  if (record.failed_fallback) return false;
  return pending_load(record, now, inherited_until) == pending_load({}, now, inherited_until);
}

}  // namespace dynamod::controllers::model
