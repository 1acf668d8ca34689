// The part of Fleet that chooses: it filters the workers by their standing, and has
// placement::choose_worker() compare the rest.
#include <algorithm>
#include <utility>

#include <boost/container_hash/hash.hpp>

#include "gateway/routing/fleet.h"

namespace dynamod::gateway {

namespace {

using placement::Presence;

// A move must save this much, or requests would go back and forth.
constexpr Duration kMoveGainMin = std::chrono::milliseconds(250);
// A burst that an engine starts all at once is no backlog, and shows progress only once.
constexpr std::uint32_t kProgressSeenMin = 2;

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

const placement::Prompt& prompt_of(const Wanted& wanted) {
  static const placement::Prompt kEmpty;
  return wanted.prompt != nullptr ? *wanted.prompt : kEmpty;
}

// For the base model, so that gateways agree on a new session or prefix before it is reported.
std::uint64_t tie_key_of(const placement::Prompt& prompt) {
  return prompt.session != 0 || prompt.blocks.empty() ? prompt.session : prompt.blocks.front();
}

}  // namespace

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

std::optional<Fleet::Route> Fleet::route(const Wanted& wanted, Constraints constraints) {
  look_up(wanted, constraints.now);
  const WorkerFilter filter = filter_for(wanted, constraints);
  const Preferences& preferences = constraints.preferences;
  const auto assessments =
      health_.assess(key_of(wanted.version), preferences.caution, constraints.now);
  const bool is_plain = filter.only || (assessments.empty() && !preferences.prefers_files);
  const std::optional<Route> route =
      is_plain ? choose(filter) : choose_by_standing(filter, assessments, preferences);
  if (!route) return std::nullopt;
  return begin(*route, wanted);
}

Fleet::Relief Fleet::reconsider(Route& route, const Wanted& wanted, Constraints constraints) {
  const WorkerState& worker = workers_[route.worker];
  if (std::exchange(route.first_tokens_seen, worker.first_tokens) == worker.first_tokens ||
      ++route.progress_seen < kProgressSeenMin) {
    return {};
  }
  const auto assessments =
      health_.assess(key_of(wanted.version), Caution::kAfterFailure, constraints.now);
  if (!loads_[route.worker].is_available ||
      std::ranges::count(assessments, route.worker, &FleetHealth::Assessment::worker) > 0) {
    return {};
  }
  look_up(wanted, constraints.now);
  const std::optional<Route> better = choose_for_backlog(
      route,
      narrowed(filter_for(wanted, constraints), Standing::kGood, assessments, available_holders()));
  if (!better) return {};
  if (better->adds_copy) {
    if (constraints.now < loads_[better->worker].copies_from) return {};
    return {.background_copy = better->worker};
  }
  Relief relief{.background_copy = better->background_copy};
  if (better->worker != route.worker && !better->is_loading) relief.move = begin(*better, wanted);
  return relief;
}

// The request's own worker counts without the request, and without those behind it.
std::optional<Fleet::Route> Fleet::choose_for_backlog(const Route& route,
                                                      const WorkerFilter& filter) {
  const std::vector<std::uint64_t>& waiting = workers_[route.worker].waiting;
  const auto ahead =
      static_cast<std::size_t>(std::ranges::lower_bound(waiting, route.ticket) - waiting.begin());
  if (ahead < kBacklogMin || affinities_[route.worker].presence != Presence::kLoaded) {
    return std::nullopt;
  }
  placement::WorkerLoad& load = loads_[route.worker];
  const placement::WorkerLoad whole = load;
  const Duration queued = std::max(load.queue_end - demand_.now, Duration::zero());
  load.queue_end = demand_.now + (queued / static_cast<Duration::rep>(waiting.size()) *
                                  static_cast<Duration::rep>(ahead));
  load.requests -= static_cast<std::uint32_t>(waiting.size() - ahead);
  affinities_[route.worker].bonus += kMoveGainMin;
  const std::optional<Route> better = choose(filter);
  load = whole;
  return better;
}

void Fleet::look_up(const Wanted& wanted, SteadyTime now) {
  const placement::Prompt& prompt = prompt_of(wanted);
  demand_ = wanted.demand;
  demand_.prompt_bytes = prompt.size_bytes;
  demand_.now = now;
  affinities_.resize(workers_.size());
  held_versions_.assign(workers_.size(), nullptr);
  index_.look_up(prompt, wanted.version, affinities_);
  if (wanted.version.uid.empty()) {
    demand_.key = tie_key_of(prompt);
    demand_.turn = base_turn_;
    for (placement::Affinity& affinity : affinities_) affinity.presence = Presence::kLoaded;
    return;
  }
  const bool names_content = placement::accepts_canary_copy(wanted.version);
  if (!names_content) mark_outdated(wanted.version);
  const auto [first, last] = versions_.equal_range(wanted.version.uid);
  for (auto entry = first; entry != last; ++entry) {
    HeldVersion& held = entry->second;
    if (!wanted.version.is_served_by(held.version)) continue;
    for (const HeldCopy& copy : held.copies) {
      placement::Affinity& affinity = affinities_[copy.worker];
      const bool is_loading = copy.state == placement::CopyState::kLoading;
      if (copy.state == placement::CopyState::kGone) continue;
      if ((copy.is_canary || copy.is_outdated) && !names_content) continue;
      if (is_loading && wanted.holders == Holders::kLoadedOnly) continue;
      if (is_loading && held_versions_[copy.worker] != nullptr) continue;
      const Presence pending =
          affinity.presence == Presence::kOnDisk ? Presence::kLoading : Presence::kDownloading;
      affinity.presence = is_loading ? pending : Presence::kLoaded;
      affinity.requests = copy.others + copy.own;
      held_versions_[copy.worker] = &held;
    }
  }
}

// For a version that names only its source, the kept copies define the content. A spare copy with
// other content is from before an overwrite, and stays outdated while there is no kept copy.
void Fleet::mark_outdated(const placement::Version& wanted) {
  std::vector<std::pair<const HeldVersion*, std::size_t>> kept;
  const auto [first, last] = versions_.equal_range(wanted.uid);
  const auto for_each_loaded = [&](bool is_kept, const auto& visit) {
    for (auto entry = first; entry != last; ++entry) {
      if (!wanted.is_served_by(entry->second.version)) continue;
      // NOLINTNEXTLINE(misc-const-correctness): some visitors change it
      for (HeldCopy& copy : entry->second.copies) {
        if (copy.is_kept != is_kept || copy.state != placement::CopyState::kLoaded) continue;
        visit(entry->second, copy);
      }
    }
  };
  bool has_spare = false;
  for_each_loaded(false, [&](const HeldVersion&, const HeldCopy&) { has_spare = true; });
  if (!has_spare) return;
  for_each_loaded(true, [&](const HeldVersion& held, const HeldCopy& copy) {
    if (workers_[copy.worker].phase != Phase::kConnected) return;
    const std::pair entry(&held, copy.content);
    if (std::ranges::find(kept, entry) == kept.end()) kept.push_back(entry);
  });
  if (kept.empty()) return;
  std::vector<bool> has_outdated(workers_.size());
  for_each_loaded(false, [&](const HeldVersion& held, HeldCopy& copy) {
    copy.is_outdated = std::ranges::none_of(kept, [&](const auto& other) {
      const auto& [version, content] = other;
      return content != 0 && copy.content != 0 ? content == copy.content : version == &held;
    });
    if (copy.is_outdated && !copy.is_canary) has_outdated[copy.worker] = true;
  });
  // An agent that does not know which of its spares is outdated may answer with any.
  for_each_loaded(false, [&](const HeldVersion&, HeldCopy& copy) {
    copy.is_outdated = copy.is_outdated || has_outdated[copy.worker];
  });
}

WorkerFilter Fleet::filter_for(const Wanted& wanted, Constraints& constraints) const {
  WorkerFilter filter{.hidden = std::move(constraints.excluded),
                      .only = constraints.only,
                      .copies_max = wanted.holders == Holders::kAny ? wanted.demand.copies_max : 0};
  for (WorkerId id = 0; wanted.needs_terms && id < workers_.size(); ++id) {
    if (workers_[id].is_usable && !workers_[id].enforces_terms) filter.hidden.push_back(id);
  }
  return filter;
}

std::vector<WorkerId> Fleet::available_holders() const {
  std::vector<WorkerId> holders;
  for (WorkerId id = 0; id < loads_.size(); ++id) {
    if (loads_[id].is_available && affinities_[id].presence >= Presence::kDownloading) {
      holders.push_back(id);
    }
  }
  return holders;
}

// The least loaded terminating worker that has a loaded copy.
std::optional<WorkerId> Fleet::leaving_holder() const {
  std::optional<WorkerId> leaving;
  for (WorkerId id = 0; id < loads_.size(); ++id) {
    if (affinities_[id].presence != Presence::kLoaded || loads_[id].is_available) continue;
    if (!workers_[id].is_usable || workers_[id].is_hidden) continue;
    if (!leaving || loads_[id].requests < loads_[*leaving].requests) leaving = id;
  }
  return leaving;
}

std::optional<Fleet::Route> Fleet::choose_by_standing(
    const WorkerFilter& filter, std::span<const FleetHealth::Assessment> assessments,
    const Preferences& preferences) {
  const std::vector<WorkerId> holders = available_holders();
  // The choice prefers warm caches, so by itself it might never test a worker's return.
  for (const FleetHealth::Assessment& one : assessments) {
    if (!one.is_trial_due || !std::ranges::binary_search(holders, one.worker)) continue;
    const auto trial = choose({.hidden = filter.hidden, .only = one.worker, .copies_max = 0});
    if (trial && !trial->is_loading) return trial;
  }
  using enum Standing;
  std::optional<Route> route;
  for (const Standing standing : {kGood, kAvoided, kNoLoads, kExcluded, kSuspect}) {
    if (route || standing > preferences.worst) break;
    const WorkerFilter within = narrowed(filter, standing, assessments, holders);
    if (preferences.prefers_files) route = choose_with_files(within);
    if (!route) route = choose(within);
    if (route && (standing != kGood || preferences.prefers_files)) route->background_copy.reset();
  }
  return route;
}

// Files on a disk need no store, so the worker's failed downloads do not matter here.
std::optional<Fleet::Route> Fleet::choose_with_files(WorkerFilter filter) {
  filter.without_loads.clear();
  for (WorkerId id = 0; id < workers_.size(); ++id) {
    if (affinities_[id].presence == Presence::kAbsent) filter.without_loads.push_back(id);
  }
  return choose(filter);
}

std::optional<Fleet::Route> Fleet::choose(const WorkerFilter& filter) {
  const Exclusion exclusion(*this, filter);
  demand_.copies_max = filter.copies_max;
  const std::optional<placement::Choice> choice =
      placement::choose_worker(loads_, affinities_, demand_);
  const bool is_loaded = choice && affinities_[choice->worker].presence == Presence::kLoaded;
  // A terminating holder serves while its replacement loads, but not instead of starting one.
  if (const std::optional<WorkerId> leaving = is_loaded ? std::nullopt : leaving_holder()) {
    const std::vector<WorkerId> holders = available_holders();
    const bool is_replacement_loading =
        !holders.empty() && std::ranges::none_of(holders, [this](WorkerId id) {
          return affinities_[id].presence == Presence::kLoaded;
        });
    if (!choice || is_replacement_loading) {
      return Route{.worker = *leaving, .held = held_versions_[*leaving]};
    }
  }
  if (!choice) return std::nullopt;
  Route route{.worker = choice->worker,
              .adds_copy = choice->adds_copy,
              .is_loading = !is_loaded,
              .held = held_versions_[choice->worker]};
  if (route.held != nullptr && demand_.now >= route.held->copies_from) {
    route.background_copy = choice->background_copy;
  }
  return route;
}

Fleet::Route Fleet::begin(Route route, const Wanted& wanted) {
  const WorkerId id = route.worker;
  if (route.adds_copy) route.held = &find_or_add(wanted.version, wanted.name);
  if (route.held == nullptr) base_turn_ = id + 1;
  route.visit = {.worker = id, .model = key_of(wanted.version), .needs_load = route.is_loading};
  health_.begin(route.visit, demand_.now);
  route.work =
      estimates_.add(id, placement::work_of(loads_[id], affinities_[id], demand_), demand_.now);
  index_.note_request(id, prompt_of(wanted), wanted.version);
  if (wanted.is_movable) {
    WorkerState& worker = workers_[id];
    route.is_backlog = worker.waiting.size() >= kBacklogMin;
    route.first_tokens_seen = worker.first_tokens;
    route.ticket = worker.waiting.emplace_back(++last_ticket_);
  }
  return open(route);
}

}  // namespace dynamod::gateway
