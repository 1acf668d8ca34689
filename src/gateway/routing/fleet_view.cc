#include "gateway/routing/fleet_view.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "protocol/placement/rendezvous.h"

namespace dynamod::gateway {

namespace {

using placement::CopyState;
using placement::EngineProgress;

// The first update may have been on its way before the agent saw the request.
constexpr std::uint8_t kUpdatesUntilReported = 2;
// After a background copy or a detour has failed, its model and its worker get neither for these
// times.
constexpr Duration kModelCopyPause = std::chrono::seconds(2);
constexpr Duration kWorkerCopyPause = std::chrono::seconds(10);
constexpr std::size_t kContentBytesMax = 71;  // "sha256:" and its digits

std::uint32_t others_of(std::uint32_t reported, std::uint32_t own) {
  return reported > own ? reported - own : 0;
}

template <class Range, class Value>
bool has_element(const Range& range, const Value& value) {
  return std::ranges::find(range, value) != range.end();
}

void erase_sorted(std::vector<std::uint64_t>& values, std::uint64_t value) {
  const auto place = std::ranges::lower_bound(values, value);
  if (place != values.end() && *place == value) values.erase(place);
}

}  // namespace

// Every change of a copy goes through here, which maintains the worker's sets and counts. It adds
// the copy if needed, and erases one that is gone and idle, and then perhaps `held` itself.
template <class Change>
void FleetView::change_copy(WorkerId id, HeldVersion& held, Change change) {
  WorkerState& worker = workers_[id];
  auto copy = std::ranges::find(held.copies, id, &HeldCopy::worker);
  if (copy == held.copies.end()) {
    copy = held.copies.insert(copy, {.worker = id});
    worker.held.insert(&held);
  }
  const auto is_running = [&copy] { return copy->others + copy->own > 0; };
  const auto is_active = [&copy] { return copy->reported > 0 || copy->updates_left > 0; };
  const bool was_running = is_running();
  const bool was_active = is_active();
  change(*copy);
  if (copy->state == CopyState::kGone) *copy = {.worker = id, .own = copy->own};
  if (is_running() && !was_running) ++candidates_[id].load.active_adapters;
  if (!is_running() && was_running) --candidates_[id].load.active_adapters;
  if (is_active() && !was_active) worker.active.insert(&held);
  if (!is_active() && was_active) worker.active.erase(&held);
  if (copy->state != CopyState::kGone || copy->own > 0) return;
  held.copies.erase(copy);
  worker.held.erase(&held);
  if (held.copies.empty()) erase(held);
}

WorkerId FleetView::add_worker(std::string_view pod_uid) {
  const auto free = std::ranges::find_if(workers_, [](const WorkerState& worker) {
    return worker.phase == Phase::kRemoved && worker.own == 0;
  });
  const auto id = static_cast<WorkerId>(free - workers_.begin());
  // A pod leaves the fleet while its agent restarts, and the epoch shows that when it returns.
  const auto key = placement::rendezvous_key(pod_uid);
  const auto has_key = [key](const Candidate& one) { return one.load.key == key; };
  const auto former =
      static_cast<WorkerId>(std::ranges::find_if(candidates_, has_key) - candidates_.begin());
  const std::string epoch = former < workers_.size() ? workers_[former].epoch : "";
  workers_.resize(std::max(workers_.size(), id + 1));
  candidates_.resize(workers_.size());
  workers_[id] = {};
  workers_[id].epoch = epoch;
  candidates_[id].load = {.key = key, .availability = Availability::kDisconnected};
  estimates_.reset(id);
  return id;
}

void FleetView::set_terminating(WorkerId id) {
  workers_[id].is_terminating = true;
  update_availability(id);
}

void FleetView::remove_worker(WorkerId id) {
  drop_copies(id);
  workers_[id].phase = Phase::kRemoved;
  health_.forget(id);
  index_.forget(id);
  estimates_.reset(id);
  update_availability(id);
}

void FleetView::disconnect(WorkerId id) {
  DYN_ASSERT(workers_[id].phase != Phase::kRemoved);
  workers_[id].phase = Phase::kDisconnected;
  update_availability(id);
}

Result<> FleetView::apply(WorkerId id, const placement::HoldingsUpdate& update, SteadyTime now) {
  WorkerState& worker = workers_[id];
  DYN_ASSERT(worker.phase != Phase::kRemoved);
  if (update.is_snapshot) {
    if (!worker.epoch.empty() && update.epoch != worker.epoch)
      unreported_unloads_at_ = now + placement::kOldVersionIdleMax;
    drop_copies(id);
    worker.phase = Phase::kConnected;
    worker.epoch = update.epoch;
    worker.is_capable = has_element(update.capabilities, capability_);
    worker.reports_queue = has_element(update.capabilities, placement::kCanRecall);
  } else if (worker.phase != Phase::kConnected || update.epoch != worker.epoch ||
             update.sequence != worker.sequence + 1) {
    disconnect(id);
    return fail(Error::Kind::kBadRequest,
                fmt::format("update {} does not follow the previous one", update.sequence));
  }
  for (const placement::Copy& copy : update.copies) {
    apply_copy(id, copy, now);
    if (worker.held.size() <= kCopiesPerWorkerMax) continue;
    drop_copies(id);
    disconnect(id);
    return fail(Error::Kind::kTooLarge,
                fmt::format("the agent reports more than {} copies", kCopiesPerWorkerMax));
  }
  recount_active(id);
  index_.apply(id, update);
  estimates_.apply(id, update.work, now);
  worker.sequence = update.sequence;
  worker.is_ready = update.is_ready && !update.is_closed;
  worker.is_draining = update.is_draining;
  worker.progress = update.progress;
  health_.set_suspect(id, update.progress == EngineProgress::kSuspect, now);
  WorkerLoad& load = candidates_[id].load;
  load.requests = std::max(update.requests, worker.own);
  load.slots = update.slots;
  load.kept_adapters = update.kept_adapters;
  load.is_suspect = update.progress == EngineProgress::kSuspect;
  const placement::QueueReport& queue = update.work.queue;
  load.started = worker.reports_queue ? others_of(update.requests, queue.waiting) : 0;
  load.waiting_since = queue.waiting > 0 ? now - queue.longest_wait : SteadyTime::max();
  update_availability(id);
  return {};
}

void FleetView::apply_copy(WorkerId id, const placement::Copy& copy, SteadyTime now) {
  // The version is the key, so the copy may be known under the model's previous name.
  for (auto& [uid, renamed] : entries_of(versions_, copy.version.uid)) {
    if (renamed.name == copy.name || renamed.version != copy.version) continue;
    const auto known = std::ranges::find(renamed.copies, id, &HeldCopy::worker);
    if (known == renamed.copies.end() || known->state == CopyState::kGone) continue;
    change_copy(id, renamed, [](HeldCopy& old) { old.state = CopyState::kGone; });
    break;
  }
  HeldVersion& held = find_or_add(copy.version, copy.name);
  const bool has_content = !copy.content.empty() && copy.content.size() <= kContentBytesMax;
  if (has_content && held.content.view() != copy.content) held.content = copy.content;
  const Text content = has_content ? held.content : Text();  // the copies share its memory
  change_copy(id, held, [&](HeldCopy& known) {
    if (known.content != content) held.changed_at = now;
    if (known.state == CopyState::kLoaded && copy.state == CopyState::kGone) {
      index_.note_eviction(id, copy.version);
    }
    known.state = copy.state;
    known.is_kept = copy.is_kept;
    known.is_canary = copy.is_canary;
    if (std::exchange(known.content, content) != content || copy.is_kept ||
        copy.state != CopyState::kLoaded) {
      known.is_outdated = false;
    }
    known.updates_left = 0;
    known.reported = copy.requests;
    known.others = others_of(known.reported, known.own);
  });
}

// An update that leaves a copy out confirms its count, while ours may have changed.
void FleetView::recount_active(WorkerId id) {
  const auto& active = workers_[id].active;
  for (auto next = active.begin(); next != active.end();) {
    HeldVersion& held = **next++;
    change_copy(id, held, [](HeldCopy& copy) {
      copy.others = others_of(copy.reported, copy.own);
      if (copy.updates_left == 0 || copy.own > 0) return;
      if (--copy.updates_left == 0) copy.state = CopyState::kGone;
    });
  }
}

void FleetView::drop_copies(WorkerId id) {
  const auto& all = workers_[id].held;
  for (auto next = all.begin(); next != all.end();) {
    HeldVersion& held = **next++;
    change_copy(id, held, [](HeldCopy& copy) { copy.state = CopyState::kGone; });
  }
}

std::span<const Candidate> FleetView::candidates(const Wanted& wanted,
                                                 const Constraints& constraints) {
  const std::span<Candidate> workers = candidates_;
  for (WorkerId id = 0; id < candidates_.size(); ++id) {
    const std::uint32_t host_slots = candidates_[id].load.slots.host;
    Candidate& worker = workers[id];
    worker.affinity = {};
    worker.health = {};
    worker.held = nullptr;
    worker.is_excluded = constraints.only.value_or(id) != id;
    // A WorkerState is rarely in the processor's cache, so it is read only if the request needs it.
    worker.is_full =
        !wanted.is_base_model() && host_slots > 0 && workers_[id].held.size() >= host_slots;
  }
  for (const WorkerId id : constraints.excluded) workers[id].is_excluded = true;
  if (!constraints.only) {
    health_.assess(model_key(wanted.version, wanted.tenant), constraints.preferences.caution,
                   constraints.now, workers);
  }
  index_.look_up(*wanted.prompt, wanted.version, workers);
  if (wanted.is_base_model()) {
    for (Candidate& worker : workers) worker.affinity.presence = Presence::kLoaded;
  } else {
    find_holders(versions_, wanted.version, wanted.holders, workers);
  }
  return workers;
}

WorkerRoute FleetView::open(WorkerRoute route, const Wanted& wanted, Duration work,
                            SteadyTime now) {
  const WorkerId id = route.worker;
  if (route.adds_copy) route.held = &find_or_add(wanted.version, wanted.name);
  route.visit = {.worker = id,
                 .model = model_key(wanted.version, wanted.tenant),
                 .needs_load = route.is_loading};
  health_.begin(route.visit, now);
  route.work = estimates_.add(id, work, now);
  index_.note_request(id, *wanted.prompt, wanted.version);
  route.order = ++last_ticket_;
  if (wanted.is_movable) {
    Backlog& backlog = workers_[id].backlog;
    route.first_tokens_seen = backlog.first_tokens;
    route.ticket = backlog.tickets.emplace_back(route.order);
  }
  return count(route);
}

WorkerRoute FleetView::count(const WorkerRoute& route) {
  ++workers_[route.worker].own;
  ++candidates_[route.worker].load.requests;
  if (route.held == nullptr) return route;
  change_copy(route.worker, *route.held, [](HeldCopy& copy) {
    ++copy.own;
    if (copy.state != CopyState::kGone) return;
    copy.state = CopyState::kLoading;
    copy.updates_left = kUpdatesUntilReported;
  });
  return route;
}

WorkerRoute FleetView::open_copy(const Wanted& wanted, WorkerId id, SteadyTime now) {
  return count({.worker = id,
                .adds_copy = true,
                .is_loading = true,
                .held = &find_or_add(wanted.version, wanted.name),
                .visit = {.worker = id},
                .is_background = true,
                .work = estimates_.add(id, candidates_[id].load.speeds.load, now)});
}

void FleetView::note_first_token(const WorkerRoute& route) {
  ++workers_[route.worker].backlog.first_tokens;
  stop_waiting(route);
}

void FleetView::stop_waiting(const WorkerRoute& route) {
  erase_sorted(workers_[route.worker].backlog.tickets, route.ticket);
}

std::size_t FleetView::place_in_queue(WorkerRoute& route) {
  std::vector<std::uint64_t>& queued = workers_[route.worker].queued;
  auto place = std::ranges::lower_bound(queued, route.order);
  if (!std::exchange(route.is_queued, true)) place = queued.insert(place, route.order);
  const auto rank = static_cast<std::size_t>(place - queued.begin());
  return rank * candidates_[route.worker].load.waiting() / queued.size();
}

void FleetView::leave_queue(const WorkerRoute& route) {
  if (route.is_queued) erase_sorted(workers_[route.worker].queued, route.order);
}

void FleetView::confirm(const WorkerRoute& route, SteadyTime now) {
  if (route.held == nullptr) return;
  health_.note_load(route.worker, now);
  change_copy(route.worker, *route.held, [](HeldCopy& copy) {
    if (copy.state == CopyState::kLoading) copy.state = CopyState::kLoaded;
  });
}

void FleetView::finish(const WorkerRoute& route, AttemptResult result, SteadyTime now) {
  WorkerState& worker = workers_[route.worker];
  DYN_ASSERT(worker.own > 0);
  --worker.own;
  --candidates_[route.worker].load.requests;
  stop_waiting(route);
  leave_queue(route);
  estimates_.remove(route.worker, route.work, now);
  if (worker.phase != Phase::kRemoved) {
    health_.end(route.visit, result, route.held == nullptr ? std::string_view() : route.held->name,
                ejected_max(), now);
  }
  if (route.held == nullptr) return;
  if ((route.is_background || route.detour_limit) && !is_final(result)) {
    candidates_[route.worker].load.copies_from = now + kWorkerCopyPause;
    for (auto& [uid, held] : entries_of(versions_, route.held->version.uid))
      held.copies_from = now + kModelCopyPause;
  }
  change_copy(route.worker, *route.held, [result](HeldCopy& copy) {
    --copy.own;
    const bool is_unreported = copy.updates_left > 0;
    if (!is_final(result) && is_unreported && copy.own == 0) copy.state = CopyState::kGone;
  });
}

void FleetView::judge(const Visit& visit, AttemptResult result, Verdict verdict, SteadyTime now) {
  health_.judge(visit, result, verdict, ejected_max(), now);
}

// A terminating worker, and one whose engine is down, still offer their files.
FleetView::Peers FleetView::peers_for(const placement::Version& version,
                                      std::optional<WorkerId> loader) const {
  Peers peers;
  std::vector<WorkerId> loading;
  Text kept;  // a spare copy may be from before an overwrite
  for (const auto& [uid, held] : versions_of(version.uid)) {
    if (!version.is_served_by(held.version)) continue;
    if (!held.content.empty()) peers.digest = held.content.str();
    bool is_earlier = true;
    for (const HeldCopy& copy : held.copies) {
      const WorkerState& worker = workers_[copy.worker];
      if (copy.is_kept && copy.state == CopyState::kLoaded && worker.phase == Phase::kConnected)
        kept = copy.content;
      if (copy.worker == loader) is_earlier = false;
      if (copy.worker == loader || worker.phase != Phase::kConnected) continue;
      if (copy.state == CopyState::kLoaded) peers.workers.push_back(copy.worker);
      if (copy.state == CopyState::kLoading && is_earlier) loading.push_back(copy.worker);
    }
  }
  if (!kept.empty()) peers.digest = kept.str();
  if (!peers.workers.empty()) {  // so that loaders begin with different holders
    const auto start = static_cast<std::ptrdiff_t>(loader.value_or(0) % peers.workers.size());
    std::ranges::rotate(peers.workers, peers.workers.begin() + start);
  }
  peers.workers.insert(peers.workers.end(), loading.begin(), loading.end());
  return peers;
}

std::vector<bool> FleetView::loaded_on(const placement::Version& version, Copies copies) const {
  std::vector<bool> is_loaded(candidates_.size());
  for (const auto& [uid, held] : versions_of(version.uid)) {
    if (!version.is_served_by(held.version)) continue;
    for (const HeldCopy& copy : held.copies) {
      if (copy.state == CopyState::kLoaded && (copy.is_kept || copies == Copies::kAny))
        is_loaded[copy.worker] = true;
    }
  }
  return is_loaded;
}

std::vector<FleetView::ReplacedCopy> FleetView::replaced_copies() const {
  std::vector<ReplacedCopy> found;
  for (const auto& [uid, held] : versions_) {
    if (versions_.count(uid) == 1) continue;
    std::vector<bool> keeps_other(candidates_.size());
    for (const auto& [same_uid, other] : versions_of(uid)) {
      for (const HeldCopy& copy : other.copies) {
        if (copy.is_kept) keeps_other[copy.worker] = true;
      }
    }
    for (const HeldCopy& copy : held.copies) {
      if (!copy.is_kept && copy.state == CopyState::kLoaded && keeps_other[copy.worker])
        found.push_back({copy.worker, &held});
    }
  }
  return found;
}

std::optional<Sickness> FleetView::sickness(WorkerId id, SteadyTime now) const {
  const WorkerState& worker = workers_[id];
  if (worker.is_terminating || worker.is_draining) return std::nullopt;
  if (candidates_[id].load.is_usable()) return health_.sickness(id, now);
  const bool is_connected = worker.phase == Phase::kConnected;
  if (is_connected && worker.progress == EngineProgress::kStalled)
    return Sickness{SickReason::kStalled};
  if (!worker.was_usable || (is_connected && worker.progress == EngineProgress::kPaused))
    return std::nullopt;
  return Sickness{is_connected ? SickReason::kNotReady : SickReason::kUnreachable};
}

bool FleetView::has_doubts(const placement::Version& version) const {
  for (WorkerId id = 0; id < workers_.size(); ++id) {
    const WorkerState& worker = workers_[id];
    if (worker.phase != Phase::kRemoved && worker.was_usable && !candidates_[id].load.is_usable())
      return true;
  }
  return health_.has_doubts(version);
}

HeldVersion& FleetView::find_or_add(const placement::Version& version, std::string_view name) {
  for (auto& [uid, held] : entries_of(versions_, version.uid)) {
    if (held.name == name && held.version == version) return held;
  }
  HeldVersion& added =
      versions_.emplace(version.uid, HeldVersion{version, std::string(name)})->second;
  by_name_.emplace(added.name, &added);
  return added;
}

void FleetView::erase(const HeldVersion& held) {
  auto named = by_name_.equal_range(held.name).first;
  while (named->second != &held) ++named;
  by_name_.erase(named);
  auto entry = versions_.equal_range(held.version.uid).first;
  while (&entry->second != &held) ++entry;
  versions_.erase(entry);
}

void FleetView::update_availability(WorkerId id) {
  WorkerState& worker = workers_[id];
  WorkerLoad& load = candidates_[id].load;
  if (load.is_usable()) --usable_workers_;
  load.is_stopping = worker.is_draining || worker.is_terminating;
  if (worker.phase != Phase::kConnected) {
    load.availability = Availability::kDisconnected;
  } else if (!worker.is_ready || !worker.is_capable ||
             worker.progress == EngineProgress::kStalled ||
             worker.progress == EngineProgress::kPaused) {
    load.availability = Availability::kUnusable;
  } else {
    load.availability = load.is_stopping ? Availability::kLeaving : Availability::kAvailable;
    worker.was_usable = true;
    ++usable_workers_;
  }
}

}  // namespace dynamod::gateway
