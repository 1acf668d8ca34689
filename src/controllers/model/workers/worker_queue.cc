// Turns calls and lists into events of the adapters' records.
#include "controllers/model/workers/worker_queue.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

namespace dynamod::controllers::model {

namespace {

// One lost answer is no reason to call a thousand models not ready.
constexpr unsigned kUnreportedListFailures = 1;
constexpr std::size_t kDrainingMax = 256;  // each holds a socket
// A pod's status reports a restart late, so an earlier process may have called the new container.
constexpr Duration kPodStatusLag = std::chrono::seconds(30);
// A gateway connects soon after the pod is ready. An agent gets this many quick lists to show it.
constexpr std::size_t kListsAwaitingGateway = 15;
// How many loads that wait for a download of their URI others may overtake. It bounds each search.
constexpr std::size_t kOvertakenLoadsMax = 16;

// The agent's next list shortens this; see event::Reported.
constexpr Duration kSupersededLimit = std::chrono::hours(1);

bool is_in_progress(const worker::AdapterReport& report) {
  return report.state != worker::AdapterState::kLoaded &&
         report.state != worker::AdapterState::kFailed;
}

}  // namespace

// The only place that changes a record, so the counts follow from the phases. The result's own
// record is moved out.
Transition WorkerQueue::apply(AdapterRecord& record, const RecordEvent& event, SteadyTime now,
                              Duration load_limit) {
  if (record.phase != Phase::kIdle) --state_.by_phase.at(std::to_underlying(record.phase));
  Transition next = transition(std::move(record), event, {now, retry_, load_limit});
  record = std::exchange(next.record, {});
  if (record.phase != Phase::kIdle) ++state_.by_phase.at(std::to_underlying(record.phase));
  if (next.failed)
    record.failed->retry_at = now + rng_.jitter(record.failed->retry_at - now, retry_.spread);
  return next;
}

void WorkerQueue::count_names_in(ListedNames* names) {
  for (const auto& [name, record] : state_.records) {
    if (record.listed && listed_names_ != nullptr) listed_names_->add(name, -1);
    if (record.listed && names != nullptr) names->add(name, 1);
  }
  listed_names_ = names;
}

void WorkerQueue::inherit(SteadyTime now, Duration load_limit) {
  inherited_ = true;
  inherited_at_ = now;
  inherited_until_ = now + load_limit;
}

// A call to the old container ends at once, with a broken connection. One that is still open and
// younger than the delay of the pod's status is probably running in the new container. An agent
// needs no such care, because it joins or supersedes calls.
WorkerQueue::Incarnation WorkerQueue::next_incarnation(SteadyTime now) const {
  Incarnation next;
  if (state_.traits.has_agent) return next;
  for (const auto& [name, record] : state_.records) {
    if (!record.has_call() || now - record.since >= kPodStatusLag) continue;
    const Operation& call = *record.current;
    next.earlier_calls.emplace(name, EarlierCall{.call_id = call.call_id});
    if (downloads_unlocked(call)) next.downloads.emplace(call.uri, call.call_id);
  }
  return next;
}

bool WorkerQueue::update(WorkerIdentity identity, SteadyTime now) {
  const bool has_moved = identity.address != identity_.address;
  const bool restarted = has_moved || identity.incarnation != identity_.incarnation;
  identity_ = std::move(identity);
  if (identity_.terminating && !terminating_since_) terminating_since_ = now;
  if (!identity_.callable && !identity_.has_unready_agent) diagnosed(epoch_, std::nullopt);
  if (!restarted) return false;
  if (now > inherited_at_ + kPodStatusLag) inherited_until_ = {};
  ++epoch_;
  ListedNames* names = listed_names_;
  count_names_in(nullptr);
  state_ = has_moved ? Incarnation() : next_incarnation(now);
  count_names_in(names);
  return true;
}

void WorkerQueue::submit(Operation operation) {
  const Text name = operation.name;
  AdapterRecord& record = state_.records[name];
  const bool was_queued = static_cast<bool>(record.queued);
  apply(record, event::Submitted{std::move(operation)});
  if (record.queued && !was_queued) state_.waiting.push_back(name);
  if (!record.queued && was_queued) std::erase(state_.waiting, name);
}

// The name stays in `waiting`, because one change of the source policy can cancel every load.
bool WorkerQueue::cancel_load(const std::string& name) {
  const auto found = state_.records.find(name);
  if (found == state_.records.end() || !found->second.queued || !found->second.queued->loads())
    return false;
  apply(found->second, event::Cancelled{});
  if (state_.waiting.size() > 2 * state_.records.size()) {
    std::set<Text> seen;
    std::erase_if(state_.waiting, [&](const Text& other) {
      return !state_.records.contains(other) || !seen.insert(other).second;
    });
  }
  return true;
}

bool WorkerQueue::downloads_unlocked(const Operation& operation) const {
  return operation.loads() && !has_agent_ && !state_.traits.has_agent &&
         !operation.uri.view().starts_with("file:");
}

std::optional<Operation> WorkerQueue::start_next(SteadyTime now) {
  std::size_t overtaken = 0;
  auto first = state_.waiting.begin();
  while (first != state_.waiting.end()) {
    const auto found = state_.records.find(*first);
    const bool is_cancelled = found == state_.records.end() || !found->second.queued;
    if (!is_cancelled && state_.traits.has_agent && found->second.is_overtaken())
      apply(found->second, event::Superseded{}, now, kSupersededLimit);
    if (!is_cancelled && !found->second.has_call() && !state_.earlier_calls.contains(*first)) {
      if (!state_.downloads.contains(found->second.queued->uri)) break;
      if (++overtaken > kOvertakenLoadsMax) return std::nullopt;
    }
    first = is_cancelled ? state_.waiting.erase(first) : std::next(first);
  }
  if (first == state_.waiting.end()) return std::nullopt;
  AdapterRecord& record = state_.records.at(*first);
  state_.waiting.erase(first);
  apply(record, event::Started{++last_call_id_}, now);
  if (downloads_unlocked(*record.current))
    state_.downloads.emplace(record.current->uri, last_call_id_);
  // The content at a URI can change, so the weights count as unknown.
  if (record.is_unloading() && !has_agent_ && !state_.traits.has_agent)
    state_.prefix_cache.unloaded(record.current->name.str(), "");
  return *record.current;
}

// Null if the call was abandoned.
AdapterRecord* WorkerQueue::find_call(const Operation& started) {
  const auto found = state_.records.find(started.name);
  if (found == state_.records.end()) return nullptr;
  AdapterRecord& record = found->second;
  return record.has_call() && record.current->call_id == started.call_id ? &record : nullptr;
}

bool WorkerQueue::unloaded(const Operation& started) {
  AdapterRecord* record = find_call(started);
  if (record != nullptr) apply(*record, event::Unloaded{});
  return record != nullptr;
}

bool WorkerQueue::finish(const Operation& started, const worker::Outcome& outcome, SteadyTime now,
                         Duration load_limit) {
  const auto download = state_.downloads.find(started.uri);
  if (download != state_.downloads.end() && download->second == started.call_id)
    state_.downloads.erase(download);
  const auto earlier = state_.earlier_calls.find(started.name);
  if (earlier != state_.earlier_calls.end() && earlier->second.call_id == started.call_id)
    earlier->second.last_ticket = ticket_;
  AdapterRecord* record = find_call(started);
  if (record == nullptr) return false;
  state_.amended.erase(started.name);
  const bool keeps_source = started.kind == Operation::Kind::kReload && record->report &&
                            record->report->source == started.source;
  if ((started.amends || keeps_source) && outcome.ok())
    state_.amended.emplace(started.name, started.terms);
  if (record->phase == Phase::kLoading && outcome.kind != worker::Outcome::Kind::kFailed)
    state_.prefix_cache.loaded(started.name.str(), "");
  return apply(*record, event::Returned{outcome, ticket_}, now, load_limit).repaired;
}

WorkerQueue::ListChange WorkerQueue::listed(std::uint64_t epoch, std::uint64_t ticket,
                                            const std::vector<std::string>& names, SteadyTime now) {
  if (epoch != epoch_) return {};
  ListChange change{.contact = !state_.listed_once || state_.contact, .names = {}};
  state_.listed_once = true;
  ++state_.lists;
  has_answered_ = true;
  state_.resident = names.size();
  state_.list_failures = 0;
  state_.contact.reset();
  auto& records = state_.records;
  for (const std::string& name : names) {
    const auto known = records.find(name);
    (known != records.end() ? known->second : records[name]).is_in_list = true;
  }
  for (auto next = records.begin(); next != records.end();) {
    const auto entry = next++;
    auto& [name, record] = *entry;
    const bool present = std::exchange(record.is_in_list, false);
    if (listed_names_ != nullptr && present != record.listed)
      listed_names_->add(name, present ? 1 : -1);
    const event::Listed list{present, ticket, draining() < kDrainingMax};
    if (apply(record, list, now).changed) change.names.push_back(name.str());
    if (is_blank(record, now, inherited_until_)) records.erase(entry);
  }
  std::erase_if(state_.earlier_calls,
                [ticket](const auto& call) { return call.second.last_ticket < ticket; });
  std::ranges::sort(change.names);
  return change;
}

std::vector<std::string> WorkerQueue::reported(std::uint64_t epoch,
                                               const std::vector<worker::AdapterReport>& reports,
                                               SteadyTime now) {
  std::vector<std::string> changed;
  const bool lists_calls = state_.traits.has_agent;
  if (epoch != epoch_ || (reports.empty() && !has_agent_ && !lists_calls)) return changed;
  has_agent_ = !reports.empty();
  state_.reports_progress = std::ranges::any_of(reports, is_in_progress);
  for (const worker::AdapterReport& report : reports) state_.records.try_emplace(report.name);
  for (auto& [name, record] : state_.records) {
    event::Reported reported{.lists_calls = lists_calls};
    const auto report =
        std::ranges::lower_bound(reports, name.view(), std::less(), &worker::AdapterReport::name);
    if (report != reports.end() && report->name == name) reported.report = &*report;
    if (apply(record, reported, now).changed) changed.push_back(name.str());
  }
  return changed;
}

bool WorkerQueue::described(std::uint64_t epoch, const worker::WorkerTraits& traits,
                            bool is_dynamo) {
  if (epoch != epoch_) return false;
  if (traits.has_agent) inherited_until_ = std::min(inherited_until_, inherited_at_ + kCallTransit);
  const WorkerContact before = contact();
  state_.traits = traits;
  state_.is_dynamo = is_dynamo;
  awaits_gateway_ = expects_gateway();
  return contact() != before;
}

bool WorkerQueue::expects_gateway() const {
  const worker::WorkerTraits& traits = state_.traits;
  const bool is_set_up = traits.holds_versions || (traits.has_agent && state_.is_dynamo);
  return is_set_up && !traits.has_gateway && state_.lists < kListsAwaitingGateway;
}

bool WorkerQueue::list_failed(std::uint64_t epoch, Failure failure) {
  if (epoch != epoch_) return false;
  ++state_.list_failures;
  const bool is_first =
      state_.listed_once && !state_.contact && state_.list_failures <= kUnreportedListFailures;
  if (is_first || state_.contact == failure) return false;
  state_.contact = std::move(failure);
  for (auto& [name, record] : state_.records) apply(record, event::ContactLost{ticket_});
  return true;
}

bool WorkerQueue::diagnosed(std::uint64_t epoch, std::optional<Failure> denial) {
  const bool was_denied =
      state_.contact && state_.contact->reason == lora::EndpointReason::kEngineDenied;
  if (epoch != epoch_ || identity_.callable || (!denial && !was_denied)) return false;
  return std::exchange(state_.contact, denial) != denial;
}

WorkerContact WorkerQueue::contact() const {
  return {.traits = state_.traits,
          .contact = state_.contact,
          .listed_once = state_.listed_once,
          .has_answered = has_answered_,
          .is_dynamo = state_.is_dynamo,
          .predates_process = inherited_,
          .awaits_gateway = awaits_gateway_,
          .terminating_since = terminating_since_};
}

void WorkerQueue::show(EndpointView& view, const std::vector<std::string>& names,
                       SteadyTime now) const {
  for (const std::string& name : names) {
    if (const auto found = state_.records.find(name); found != state_.records.end()) {
      AdapterView& adapter = view.adapters[name] = view_of(found->second, now, inherited_until_);
      adapter.warning = adapter.told ? adapter.told->warning : state_.prefix_cache.warning(name);
      if (const auto terms = state_.amended.find(name); terms != state_.amended.end())
        adapter.amended = terms->second;
      if (adapter.amended || found->second.current) adapter.called_at = found->second.since;
    } else if (now < inherited_until_) {
      view.adapters[name] = view_of({}, now, inherited_until_);
    }
    // A deletion must wait for a load that may be running in the new container.
    if (state_.earlier_calls.contains(name))
      view.adapters[name].load = PendingLoad::unanswered(now + kCallTransit);
  }
}

bool WorkerQueue::lists(std::string_view name) const {
  const auto found = state_.records.find(name);
  return found != state_.records.end() && found->second.listed;
}

std::vector<Text> WorkerQueue::listed_names() const {
  std::vector<Text> names;
  for (const auto& [name, record] : state_.records) {
    if (record.listed) names.push_back(name);
  }
  return names;
}

bool WorkerQueue::works_on(const std::string& name) const {
  const auto found = state_.records.find(name);
  return found != state_.records.end() && (found->second.queued || found->second.current);
}

}  // namespace dynamod::controllers::model
