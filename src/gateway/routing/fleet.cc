// An agent's counts include this gateway's requests. Each update therefore yields the requests of
// others, as its count minus ours at that moment, and the load is that plus our current count.
#include "gateway/routing/fleet.h"

#include <algorithm>
#include <utility>

#include <boost/container_hash/hash.hpp>
#include <fmt/format.h>

#include "protocol/placement/rendezvous.h"

namespace dynamod::gateway {

namespace {

using placement::CopyState;
using placement::EngineProgress;

// The first update may have been on its way before the agent saw the request.
constexpr std::uint8_t kUpdatesUntilReported = 2;
// For each worker. Older files have probably left its cache.
constexpr std::size_t kEvictionsRemembered = 1024;
constexpr std::size_t kContentBytesMax = 71;  // "sha256:" and its digits

std::uint64_t hash_of(std::initializer_list<std::string_view> texts) {
  std::size_t hash = 0;
  for (const std::string_view text : texts) {
    boost::hash_combine(hash, std::hash<std::string_view>()(text));
  }
  return hash;
}

ModelKey key_of(const placement::Version& version) {
  if (version.uid.empty()) return {};
  return {hash_of({version.uid}),
          hash_of({version.uid, version.source, version.revision, version.digest})};
}

// Without the digest, which a holder may know and a request may not.
std::uint64_t files_key(const placement::Version& version) {
  return hash_of({version.source, version.revision});
}

std::uint32_t others_of(std::uint32_t reported, std::uint32_t own) {
  return reported > own ? reported - own : 0;
}

template <class Range, class Value>
bool has_element(const Range& range, const Value& value) {
  return std::ranges::find(range, value) != range.end();
}

}  // namespace

Wanted Wanted::base_model() {
  static const placement::Version kNone;
  return {kNone, "", {.copies_max = 0, .needs_batch_slot = false}};
}

// Applies a filter to loads_ while it exists.
class Fleet::Exclusion {
 public:
  Exclusion(Fleet& fleet, const WorkerFilter& filter) : fleet_(fleet), filter_(filter) {
    set(true);
  }

  Exclusion(const Exclusion&) = delete;
  Exclusion& operator=(const Exclusion&) = delete;

  ~Exclusion() { set(false); }

 private:
  void set(bool is_applied) {
    const auto hide = [this, is_applied](WorkerId id) {
      fleet_.workers_[id].is_hidden = is_applied;
      fleet_.refresh(id);
    };
    std::ranges::for_each(filter_.hidden, hide);
    for (WorkerId id = 0; filter_.only && id < fleet_.workers_.size(); ++id) {
      if (id != filter_.only) hide(id);
    }
    for (const WorkerId id : filter_.without_loads) {
      fleet_.loads_[id].takes_loads = !is_applied && fleet_.workers_[id].takes_loads;
    }
  }

  Fleet& fleet_;
  const WorkerFilter& filter_;
};

// Every change of a copy goes through here, which maintains the worker's sets and counts. It adds
// the copy if needed, and erases one that is gone and idle, and then perhaps `held` itself.
template <class Change>
void Fleet::change_copy(WorkerId id, HeldVersion& held, Change change) {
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
  if (is_running() && !was_running) ++loads_[id].active_adapters;
  if (!is_running() && was_running) --loads_[id].active_adapters;
  if (is_active() && !was_active) worker.active.insert(&held);
  if (!is_active() && was_active) worker.active.erase(&held);
  if (copy->state != CopyState::kGone || copy->own > 0) return;
  held.copies.erase(copy);
  worker.held.erase(&held);
  if (held.copies.empty()) erase(held);
}

WorkerId Fleet::add_worker(std::string_view pod_uid) {
  const auto free = std::ranges::find_if(workers_, [](const WorkerState& worker) {
    return worker.phase == Phase::kRemoved && worker.own == 0;
  });
  const auto id = static_cast<WorkerId>(free - workers_.begin());
  workers_.resize(std::max(workers_.size(), id + 1));
  loads_.resize(workers_.size());
  workers_[id] = {};
  loads_[id] = {.key = placement::rendezvous_key(pod_uid), .is_available = false};
  return id;
}

void Fleet::set_terminating(WorkerId id) {
  workers_[id].is_terminating = true;
  refresh(id);
}

void Fleet::remove_worker(WorkerId id) {
  drop_copies(id);
  workers_[id].phase = Phase::kRemoved;
  health_.forget(id);
  refresh(id);
}

void Fleet::disconnect(WorkerId id) {
  DYN_ASSERT(workers_[id].phase != Phase::kRemoved);
  workers_[id].phase = Phase::kDisconnected;
  refresh(id);
}

Result<> Fleet::apply(WorkerId id, const placement::HoldingsUpdate& update) {
  WorkerState& worker = workers_[id];
  DYN_ASSERT(worker.phase != Phase::kRemoved);
  if (update.is_snapshot) {
    drop_copies(id);
    worker.phase = Phase::kConnected;
    worker.epoch = update.epoch;
    worker.is_capable = has_element(update.capabilities, capability_);
    worker.enforces_terms = has_element(update.capabilities, placement::kCanEnforceTerms);
    worker.takes_loads = has_element(update.capabilities, placement::kCanLoadOnDemand);
    worker.offers_files = has_element(update.capabilities, placement::kCanUsePeers);
    loads_[id].takes_loads = worker.takes_loads;
  } else if (worker.phase != Phase::kConnected || update.epoch != worker.epoch ||
             update.sequence != worker.sequence + 1) {
    disconnect(id);
    return fail(Error::Kind::kBadRequest,
                fmt::format("update {} does not follow the previous one", update.sequence));
  }
  for (const placement::Copy& copy : update.copies) {
    apply_copy(id, copy);
    if (worker.held.size() <= kCopiesPerWorkerMax) continue;
    drop_copies(id);
    disconnect(id);
    return fail(Error::Kind::kTooLarge,
                fmt::format("the agent reports more than {} copies", kCopiesPerWorkerMax));
  }
  recount_active(id);
  worker.sequence = update.sequence;
  worker.is_ready = update.is_ready;
  worker.is_draining = update.is_draining;
  worker.progress = update.progress;
  health_.set_suspect(id, update.progress == EngineProgress::kSuspect);
  worker.others = others_of(update.requests, worker.own);
  loads_[id].slots = update.slots;
  loads_[id].kept_adapters = update.kept_adapters;
  refresh(id);
  return {};
}

void Fleet::apply_copy(WorkerId id, const placement::Copy& copy) {
  // The version is the key, so the copy may be known under the model's previous name.
  const auto [first, last] = versions_.equal_range(copy.version.uid);
  for (auto entry = first; entry != last; ++entry) {
    HeldVersion& renamed = entry->second;
    if (renamed.name == copy.name || renamed.version != copy.version) continue;
    const auto known = std::ranges::find(renamed.copies, id, &HeldCopy::worker);
    if (known == renamed.copies.end() || known->state == CopyState::kGone) continue;
    change_copy(id, renamed, [](HeldCopy& old) { old.state = CopyState::kGone; });
    break;
  }
  std::deque<std::uint64_t>& evicted = workers_[id].evicted;
  HeldVersion& held = find_or_add(copy.version, copy.name);
  if (!copy.content.empty() && copy.content.size() <= kContentBytesMax) held.content = copy.content;
  change_copy(id, held, [&copy, &evicted](HeldCopy& known) {
    if (known.state == CopyState::kLoaded && copy.state == CopyState::kGone) {
      evicted.push_back(files_key(copy.version));
      if (evicted.size() > kEvictionsRemembered) evicted.pop_front();
    }
    known.state = copy.state;
    known.is_kept = copy.is_kept;
    known.is_canary = copy.is_canary;
    known.updates_left = 0;
    known.reported = copy.requests;
    known.others = others_of(known.reported, known.own);
  });
}

// An update that leaves a copy out confirms its count, while ours may have changed.
void Fleet::recount_active(WorkerId id) {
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

void Fleet::drop_copies(WorkerId id) {
  const auto& all = workers_[id].held;
  for (auto next = all.begin(); next != all.end();) {
    HeldVersion& held = **next++;
    change_copy(id, held, [](HeldCopy& copy) { copy.state = CopyState::kGone; });
  }
}

std::optional<Fleet::Route> Fleet::route(const Wanted& wanted, Constraints constraints) {
  WorkerFilter filter{.hidden = std::move(constraints.excluded),
                      .only = constraints.only,
                      .copies_max = wanted.holders == Holders::kAny ? wanted.demand.copies_max : 0};
  for (WorkerId id = 0; wanted.needs_terms && id < workers_.size(); ++id) {
    if (workers_[id].is_usable && !workers_[id].enforces_terms) filter.hidden.push_back(id);
  }
  const Preferences& preferences = constraints.preferences;
  const ModelKey model = key_of(wanted.version);
  const auto assessments = health_.assess(model, preferences.caution, constraints.now);
  const bool is_plain = filter.only || (assessments.empty() && !preferences.prefers_files);
  std::optional<Route> route = is_plain
                                   ? choose(wanted, filter)
                                   : choose_by_standing(wanted, filter, assessments, preferences);
  if (!route) return std::nullopt;
  if (route->adds_copy) route->held = &find_or_add(wanted.version, wanted.name);
  if (route->held == nullptr) base_turn_ = route->worker + 1;
  route->visit = {.worker = route->worker, .model = model, .needs_load = route->is_loading};
  health_.begin(route->visit, constraints.now);
  return open(*route);
}

std::optional<Fleet::Route> Fleet::choose_by_standing(
    const Wanted& wanted, const WorkerFilter& filter,
    std::span<const FleetHealth::Assessment> assessments, const Preferences& preferences) {
  collect_holders(wanted);
  std::vector<WorkerId> holders(holders_.size());
  std::ranges::transform(holders_, holders.begin(), &placement::Holder::worker);
  std::ranges::sort(holders);
  // The choice prefers a copy that is in use, so by itself it would never test a worker's return.
  for (const FleetHealth::Assessment& one : assessments) {
    if (!one.is_trial_due || !std::ranges::binary_search(holders, one.worker)) continue;
    const auto trial =
        choose(wanted, {.hidden = filter.hidden, .only = one.worker, .copies_max = 0});
    if (trial && !trial->is_loading) return trial;
  }
  using enum Standing;
  std::optional<Route> route;
  for (const Standing standing : {kGood, kAvoided, kNoLoads, kExcluded, kSuspect}) {
    if (route || standing > preferences.worst) break;
    const WorkerFilter within = narrowed(filter, standing, assessments, holders);
    if (preferences.prefers_files) route = choose_with_files(wanted, within);
    if (!route) route = choose(wanted, within);
  }
  return route;
}

// Files on a disk need no store, so the worker's failed downloads do not matter here.
std::optional<Fleet::Route> Fleet::choose_with_files(const Wanted& wanted, WorkerFilter filter) {
  const std::uint64_t files = files_key(wanted.version);
  filter.without_loads.clear();
  for (WorkerId id = 0; id < workers_.size(); ++id) {
    if (!has_element(workers_[id].evicted, files)) filter.without_loads.push_back(id);
  }
  return choose(wanted, filter);
}

std::optional<Fleet::Route> Fleet::choose(const Wanted& wanted, const WorkerFilter& filter) {
  const Exclusion exclusion(*this, filter);
  const std::optional<Route> leaving = collect_holders(wanted);
  // A terminating holder serves while its replacement loads, but not instead of starting one.
  if (leaving && !holders_.empty() &&
      std::ranges::all_of(holders_, &placement::Holder::is_loading)) {
    return leaving;
  }
  placement::Demand demand = wanted.demand;
  demand.copies_max = filter.copies_max;
  if (wanted.version.uid.empty()) demand.turn = base_turn_;
  const std::optional<placement::Choice> choice =
      placement::choose_worker(loads_, holders_, demand);
  if (!choice) return leaving;
  const auto holder = std::ranges::find(holders_, choice->worker, &placement::Holder::worker);
  if (holder == holders_.end())
    return Route{.worker = choice->worker, .adds_copy = true, .is_loading = true};
  return Route{.worker = choice->worker,
               .is_loading = holder->is_loading,
               .held = holder_versions_[static_cast<std::size_t>(holder - holders_.begin())]};
}

// Fills holders_ with the copies on available workers. Returns the least loaded terminating worker
// that has a loaded copy.
std::optional<Fleet::Route> Fleet::collect_holders(const Wanted& wanted) {
  holders_.clear();
  holder_versions_.clear();
  std::optional<Route> leaving;
  const auto add = [this, &leaving](const placement::Holder& holder, HeldVersion* held) {
    const WorkerId id = holder.worker;
    if (loads_[id].is_available) {
      holders_.push_back(holder);
      holder_versions_.push_back(held);
    } else if (!holder.is_loading && workers_[id].is_usable && !workers_[id].is_hidden &&
               (!leaving || loads_[id].requests < loads_[leaving->worker].requests)) {
      leaving = Route{.worker = id, .held = held};
    }
  };
  for (WorkerId id = 0; wanted.version.uid.empty() && id < workers_.size(); ++id)
    add({id}, nullptr);
  const auto [first, last] = versions_.equal_range(wanted.version.uid);
  for (auto entry = first; entry != last; ++entry) {
    HeldVersion& held = entry->second;
    if (!wanted.version.is_served_by(held.version)) continue;
    for (const HeldCopy& copy : held.copies) {
      const bool is_loading = copy.state == CopyState::kLoading;
      if (copy.state == CopyState::kGone) continue;
      if (copy.is_canary && !placement::accepts_canary_copy(wanted.version)) continue;
      if (is_loading && wanted.holders == Holders::kLoadedOnly) continue;
      add({copy.worker, copy.others + copy.own, is_loading}, &held);
    }
  }
  return leaving;
}

Fleet::Route Fleet::open(Route route) {
  ++workers_[route.worker].own;
  ++loads_[route.worker].requests;
  if (route.held == nullptr) return route;
  change_copy(route.worker, *route.held, [](HeldCopy& copy) {
    ++copy.own;
    if (copy.state != CopyState::kGone) return;
    copy.state = CopyState::kLoading;
    copy.updates_left = kUpdatesUntilReported;
  });
  return route;
}

void Fleet::confirm(const Route& route, SteadyTime now) {
  if (route.held == nullptr) return;
  health_.note_load(route.worker, now);
  change_copy(route.worker, *route.held, [](HeldCopy& copy) {
    if (copy.state == CopyState::kLoading) copy.state = CopyState::kLoaded;
  });
}

void Fleet::finish(const Route& route, AttemptResult result, SteadyTime now) {
  WorkerState& worker = workers_[route.worker];
  DYN_ASSERT(worker.own > 0);
  --worker.own;
  --loads_[route.worker].requests;
  if (worker.phase != Phase::kRemoved) {
    health_.end(route.visit, result, route.held == nullptr ? std::string_view() : route.held->name,
                ejected_max(), now);
  }
  if (route.held == nullptr) return;
  change_copy(route.worker, *route.held, [result](HeldCopy& copy) {
    --copy.own;
    const bool is_unreported = copy.updates_left > 0;
    if (!is_final(result) && is_unreported && copy.own == 0) copy.state = CopyState::kGone;
  });
}

void Fleet::judge(const Visit& visit, AttemptResult result, Verdict verdict, SteadyTime now) {
  health_.judge(visit, result, verdict, ejected_max(), now);
}

// A terminating worker, and one whose engine is down, still offer their files.
Fleet::Peers Fleet::peers_for(const placement::Version& version,
                              std::optional<WorkerId> loader) const {
  Peers peers;
  std::vector<WorkerId> loading;
  const auto [first, last] = versions_.equal_range(version.uid);
  for (auto entry = first; entry != last; ++entry) {
    const HeldVersion& held = entry->second;
    if (!version.is_served_by(held.version)) continue;
    if (!held.content.empty()) peers.digest = held.content;
    bool is_earlier = true;
    for (const HeldCopy& copy : held.copies) {
      const WorkerState& worker = workers_[copy.worker];
      if (copy.worker == loader) is_earlier = false;
      if (copy.worker == loader || worker.phase != Phase::kConnected || !worker.offers_files) {
        continue;
      }
      if (copy.state == CopyState::kLoaded) peers.workers.push_back(copy.worker);
      if (copy.state == CopyState::kLoading && is_earlier) loading.push_back(copy.worker);
    }
  }
  if (!peers.workers.empty()) {  // so that loaders begin with different holders
    const auto start = static_cast<std::ptrdiff_t>(loader.value_or(0) % peers.workers.size());
    std::ranges::rotate(peers.workers, peers.workers.begin() + start);
  }
  peers.workers.insert(peers.workers.end(), loading.begin(), loading.end());
  return peers;
}

std::optional<Sickness> Fleet::sickness(WorkerId id, SteadyTime now) const {
  const WorkerState& worker = workers_[id];
  if (worker.is_terminating || worker.is_draining) return std::nullopt;
  if (worker.is_usable) return health_.sickness(id, now);
  const bool is_connected = worker.phase == Phase::kConnected;
  if (is_connected && worker.progress == EngineProgress::kStalled)
    return Sickness{SickReason::kStalled};
  if (!worker.was_usable || (is_connected && worker.progress == EngineProgress::kPaused))
    return std::nullopt;
  return Sickness{is_connected ? SickReason::kNotReady : SickReason::kUnreachable};
}

std::vector<WorkerId> Fleet::conflicts(const placement::Version& version,
                                       std::string_view name) const {
  std::vector<WorkerId> found;
  const auto [first, last] = by_name_.equal_range(name);
  for (auto entry = first; entry != last; ++entry) {
    const HeldVersion& held = *entry->second;
    if (version.is_served_by(held.version)) continue;
    const bool is_other_model = held.version.uid != version.uid;
    // Without revisions neither is OnDemand: the operator is replacing one with the other.
    if (!is_other_model && version.revision.empty() && held.version.revision.empty()) continue;
    for (const HeldCopy& copy : held.copies) {
      if (copy.state == CopyState::kGone) continue;
      // A version that the operator is loading may not be reported as kept yet.
      const bool is_outdated = !copy.is_kept && copy.state == CopyState::kLoaded;
      if (is_other_model || is_outdated) found.push_back(copy.worker);
    }
  }
  std::ranges::sort(found);
  return found;
}

std::vector<WorkerId> Fleet::take_use_reports(const Route& route, SteadyTime now,
                                              Duration interval) {
  std::vector<WorkerId> found;
  if (route.held == nullptr || now < route.held->next_use_report) return found;
  route.held->next_use_report = now + interval;
  for (const HeldCopy& copy : route.held->copies) {
    if (copy.state == CopyState::kLoaded && !copy.is_kept && workers_[copy.worker].is_usable) {
      found.push_back(copy.worker);
    }
  }
  return found;
}

Fleet::HeldVersion& Fleet::find_or_add(const placement::Version& version, std::string_view name) {
  const auto [first, last] = versions_.equal_range(version.uid);
  for (auto entry = first; entry != last; ++entry) {
    if (entry->second.name == name && entry->second.version == version) return entry->second;
  }
  HeldVersion& added =
      versions_.emplace(version.uid, HeldVersion{version, std::string(name)})->second;
  by_name_.emplace(added.name, &added);
  return added;
}

void Fleet::erase(const HeldVersion& held) {
  auto named = by_name_.equal_range(held.name).first;
  while (named->second != &held) ++named;
  by_name_.erase(named);
  auto entry = versions_.equal_range(held.version.uid).first;
  while (&entry->second != &held) ++entry;
  versions_.erase(entry);
}

void Fleet::refresh(WorkerId id) {
  WorkerState& worker = workers_[id];
  const bool is_usable = worker.phase == Phase::kConnected && worker.is_ready &&
                         worker.is_capable && worker.progress != EngineProgress::kStalled &&
                         worker.progress != EngineProgress::kPaused;
  if (is_usable && !worker.is_usable) ++usable_workers_;
  if (!is_usable && worker.is_usable) --usable_workers_;
  worker.is_usable = is_usable;
  worker.was_usable = worker.was_usable || is_usable;
  loads_[id].is_available =
      is_usable && !worker.is_hidden && !worker.is_draining && !worker.is_terminating;
  loads_[id].requests = worker.others + worker.own;
}

}  // namespace dynamod::gateway
