#include "gateway/routing/fleet_health.h"

#include <algorithm>
#include <array>
#include <utility>

#include <boost/container_hash/hash.hpp>

namespace dynamod::gateway {

namespace {

using Event = Breaker::Event;

constexpr std::array<std::string_view, 8> kSickWords = {"unreachable", "not_ready", "stalled",
                                                        "suspect",     "errors",    "model_errors",
                                                        "load_errors", "denied"};

Standing standing_of(const Breaker& breaker, std::uint64_t limit, Caution caution, SteadyTime now) {
  const bool is_cautious = caution == Caution::kAfterFailure;
  if (!breaker.is_closed()) {
    return breaker.is_trial_due(now) && !is_cautious ? Standing::kGood : Standing::kExcluded;
  }
  const bool is_doubted = breaker.awaits_verdict() && breaker.failures() >= limit;
  return is_doubted || (is_cautious && breaker.failures() > 0) ? Standing::kAvoided
                                                               : Standing::kGood;
}

// Returns whether the breaker is closed and has `limit` faults.
bool apply_verdict(Breaker& breaker, const Visit& visit, Verdict verdict, std::uint64_t limit,
                   SteadyTime now) {
  const bool is_fault = verdict == Verdict::kWorkersFault;
  breaker.apply(is_fault ? Event::kFault : Event::kAcquittal, now);
  if (is_fault && visit.is_trial) breaker.apply(Event::kTrialFails, now);
  return is_fault && breaker.is_closed() && breaker.faults() >= limit;
}

void judge_model(Breaker* model, const Visit& visit, Verdict verdict, SteadyTime now) {
  if (model != nullptr && apply_verdict(*model, visit, verdict, kFaultsUntilExcluded, now)) {
    model->apply(Event::kOpen, now);
  }
}

}  // namespace

std::string_view to_string(SickReason reason) {
  return kSickWords.at(static_cast<std::size_t>(reason));
}

ModelKey model_key(const placement::Version& version, TenantKey tenant) {
  if (version.uid.empty()) return {.tenant = tenant};
  const std::hash<std::string> hash;
  std::size_t all = 0;
  for (const std::string* text :
       {&version.uid, &version.source, &version.revision, &version.digest})
    boost::hash_combine(all, hash(*text));
  return {hash(version.uid), all, tenant};
}

void FleetHealth::assess(ModelKey model, Caution caution, SteadyTime now,
                         std::span<Candidate> workers) const {
  for (const auto& [id, trouble] : workers_) {
    const bool is_wide =
        trouble.failures.is_wide && trouble.failures.witnesses.concern(model.tenant);
    const std::uint64_t limit = is_wide ? kFaultsUntilExcluded : UINT64_MAX;
    Health one{.serving = standing_of(trouble.requests, limit, caution, now),
               .is_busy = now < trouble.busy_until,
               .is_trial_due = !trouble.requests.is_closed()};
    const auto failing = trouble.models.find(model.version);
    if (failing != trouble.models.end() && failing->second.witnesses.concern(model.tenant)) {
      const Breaker& breaker = failing->second.breaker;
      one.serving = std::max(one.serving, standing_of(breaker, kFaultsUntilExcluded, caution, now));
      one.is_trial_due = one.is_trial_due || !breaker.is_closed();
    }
    if (one.is_busy) one.serving = std::max(one.serving, Standing::kAvoided);
    if (trouble.is_suspect) one.serving = Standing::kSuspect;
    if (one.serving != Standing::kGood) one.is_trial_due = false;
    if (one.is_busy || now < trouble.no_loads_until ||
        standing_of(trouble.loads, 1, caution, now) != Standing::kGood) {
      one.loading = Standing::kNoLoads;
    }
    workers[id].health = one;
  }
}

std::optional<Sickness> FleetHealth::sickness(WorkerId id, SteadyTime now) const {
  const auto found = workers_.find(id);
  if (found == workers_.end()) return std::nullopt;
  const Trouble& trouble = found->second;
  if (trouble.is_suspect) return Sickness{SickReason::kSuspect};
  if (!trouble.requests.is_closed()) return Sickness{SickReason::kErrors};
  // A busy worker may get no further load, and no further request for that version.
  const auto is_current = [now](const Breaker& breaker) {
    return !breaker.is_closed() && !breaker.is_trial_overdue(now);
  };
  for (const auto& [key, model] : trouble.models) {
    if (is_current(model.breaker) && model.witnesses.are_confirmed)
      return Sickness{SickReason::kModelErrors, model.adapter};
  }
  if (is_current(trouble.loads)) return Sickness{SickReason::kLoadErrors};
  return std::nullopt;
}

bool FleetHealth::has_doubts(const placement::Version& version) const {
  const auto is_doubted = [](const Breaker& breaker) {
    return !breaker.is_closed() || breaker.awaits_verdict() || breaker.faults() > 0;
  };
  return std::ranges::any_of(workers_, [&](const auto& entry) {
    const Trouble& trouble = entry.second;
    const auto model = trouble.models.find(model_key(version).version);
    return is_doubted(trouble.requests) ||
           (model != trouble.models.end() && is_doubted(model->second.breaker));
  });
}

void FleetHealth::begin(Visit& visit, SteadyTime now) {
  visit.began_at = now;
  const auto found = workers_.find(visit.worker);
  if (found == workers_.end()) return;
  Trouble& trouble = found->second;
  const Breaker* model = trouble.find(visit.model);
  visit.is_trial = !trouble.requests.is_closed() || (model != nullptr && !model->is_closed()) ||
                   (visit.needs_load && !trouble.loads.is_closed());
  trouble.apply(visit, Event::kTrialBegins, now);
}

void FleetHealth::end(const Visit& visit, AttemptResult result, std::string_view adapter,
                      std::size_t ejected_max, SteadyTime now) {
  if (result == AttemptResult::kAnswered) last_of(visit.worker).answered_at = now;
  const bool is_trouble = needs_verdict(result) || result == AttemptResult::kBusy ||
                          result == AttemptResult::kStillLoading ||
                          result == AttemptResult::kInterrupted;
  if (!is_trouble && !workers_.contains(visit.worker)) return;
  Trouble& trouble = workers_[visit.worker];
  switch (result) {
    case AttemptResult::kAnswered:
      // The causes of an ejection have ended for all models.
      if (visit.is_trial && !trouble.requests.is_closed()) trouble.models.clear();
      trouble.apply(visit, visit.is_trial ? Event::kTrialPasses : Event::kSuccess, now);
      trouble.failures = trouble.faults = {};
      trouble.interruptions = {};
      // The answer may overtake the agent's report of it. If the agent stays suspicious, as it does
      // of one stuck rank, further answers change nothing.
      if (trouble.is_suspect && visit.began_at < trouble.suspect_since &&
          !std::exchange(trouble.has_answered_as_suspect, true))
        trouble.is_suspect = false;
      return;
    case AttemptResult::kLoadFailed:
      trouble.loads.apply(Event::kFailure, now);
      return;
    case AttemptResult::kBroken:
    case AttemptResult::kDied:
      trouble.requests.apply(Event::kFailure, now);
      trouble.failures.add(visit.model);
      if (Breaker* model = trouble.track(visit.model, adapter)) model->apply(Event::kFailure, now);
      return;
    case AttemptResult::kInterrupted:
      on_interrupted(visit, adapter, ejected_max, now);
      break;
    case AttemptResult::kStillLoading:
      on_still_loading(visit, now);
      break;
    case AttemptResult::kBusy:
      trouble.busy_until = now + kBusyAvoidedFor;
      break;
    default:
      break;
  }
  if (visit.is_trial) trouble.apply(visit, Event::kTrialIsVoid, now);
}

FleetHealth::LastResults& FleetHealth::last_of(WorkerId id) {
  if (last_.size() <= id) last_.resize(id + 1);
  return last_[id];
}

// A large adapter is slow everywhere, so the fault is the worker's only if it has completed no load
// in a time in which another has.
void FleetHealth::on_still_loading(const Visit& visit, SteadyTime now) {
  const auto has_loaded = [&visit](const LastResults& last) {
    return last.loaded_at > visit.began_at;
  };
  if (now - visit.began_at < kSlowLoadMin || has_loaded(last_of(visit.worker)) ||
      std::ranges::none_of(last_, has_loaded))
    return;
  Breaker& loads = workers_[visit.worker].loads;
  loads.apply(Event::kFailure, now);
  if (apply_verdict(loads, visit, Verdict::kWorkersFault, 1, now)) loads.apply(Event::kOpen, now);
}

// The request may be at fault, so at most `ejected_max` workers are excluded for its model. An
// ejection takes several adapters, and another worker whose answers were whole meanwhile.
void FleetHealth::on_interrupted(const Visit& visit, std::string_view adapter,
                                 std::size_t ejected_max, SteadyTime now) {
  last_of(visit.worker).interrupted_at = now;
  Trouble& trouble = workers_[visit.worker];
  if (Breaker* model = trouble.track(visit.model, adapter)) {
    const bool may_exclude = !model->is_closed() || excluded(visit.model) < ejected_max;
    model->apply(Event::kFailure, now);
    judge_model(model, visit, may_exclude ? Verdict::kWorkersFault : Verdict::kUnproven, now);
  }
  Interruptions& run = trouble.interruptions;
  if (visit.model.adapter != 0) {
    if (run.count++ == 0) run.since = now;
    run.spread.add(visit.model);
  }
  const auto is_sound = [&run](const LastResults& last) {
    return last.answered_at >= run.since && last.interrupted_at < run.since;
  };
  const bool is_due = run.count >= kFaultsUntilExcluded && run.spread.is_wide &&
                      run.spread.witnesses.are_confirmed && ejected() < ejected_max &&
                      std::ranges::any_of(last_, is_sound);
  if (trouble.requests.is_closed() && !is_due) return;
  trouble.requests.apply(Event::kFailure, now);
  apply_verdict(trouble.requests, visit, Verdict::kWorkersFault, 1, now);
  trouble.requests.apply(Event::kOpen, now);
}

// Faults with a single adapter exclude the worker only for that version, because its copy may be
// what is broken. Wider faults eject the worker, or stop its loads if too many are ejected already.
void FleetHealth::judge(const Visit& visit, AttemptResult result, Verdict verdict,
                        std::size_t ejected_max, SteadyTime now) {
  const auto found = workers_.find(visit.worker);
  if (found == workers_.end()) return;
  Trouble& trouble = found->second;
  if (result == AttemptResult::kLoadFailed) {
    if (apply_verdict(trouble.loads, visit, verdict, 1, now))
      trouble.loads.apply(Event::kOpen, now);
  } else {
    const auto failing = trouble.models.find(visit.model.version);
    if (verdict == Verdict::kWorkersFault && failing != trouble.models.end())
      failing->second.witnesses.are_confirmed = true;
    judge_model(trouble.find(visit.model), visit, verdict, now);
    const bool is_due = apply_verdict(trouble.requests, visit, verdict, kFaultsUntilExcluded, now);
    if (verdict == Verdict::kWorkersFault && trouble.requests.faults() > 0) {
      trouble.faults.add(visit.model);
    }
    if (is_due && trouble.faults.is_wide && ejected() < ejected_max) {
      trouble.requests.apply(Event::kOpen, now);
    } else if (is_due && trouble.faults.is_wide) {
      trouble.no_loads_until = now + kOpenTimeMax;
    }
  }
  if (visit.is_trial) trouble.apply(visit, Event::kTrialIsVoid, now);
}

void FleetHealth::set_suspect(WorkerId id, bool is_suspect, SteadyTime now) {
  if (!is_suspect && !workers_.contains(id)) return;
  Trouble& trouble = workers_[id];
  if (is_suspect && !trouble.is_suspect) trouble.suspect_since = now;
  if (!is_suspect) trouble.has_answered_as_suspect = false;
  trouble.is_suspect = is_suspect;
}

void FleetHealth::forget(WorkerId id) {
  workers_.erase(id);
  last_of(id) = {};
}

void FleetHealth::expire(std::size_t ejected_max, SteadyTime now) {
  std::size_t count = 0;
  for (auto entry = workers_.begin(); entry != workers_.end();) {
    Trouble& trouble = entry->second;
    std::erase_if(trouble.models,
                  [now](const auto& model) { return model.second.breaker.is_stale(now); });
    if (trouble.loads.is_stale(now)) trouble.loads = {};
    if (trouble.requests.is_stale(now) ||
        (!trouble.requests.is_closed() && ++count > ejected_max)) {
      trouble.requests = {};
      trouble.failures = trouble.faults = {};
    }
    const bool is_over = trouble.requests.is_stale(now) && trouble.loads.is_stale(now) &&
                         trouble.models.empty() && now >= trouble.busy_until && !trouble.is_suspect;
    entry = is_over ? workers_.erase(entry) : std::next(entry);
  }
}

std::size_t FleetHealth::ejected() const {
  return static_cast<std::size_t>(std::ranges::count_if(
      workers_, [](const auto& entry) { return !entry.second.requests.is_closed(); }));
}

std::size_t FleetHealth::excluded(ModelKey model) const {
  return static_cast<std::size_t>(std::ranges::count_if(workers_, [model](const auto& entry) {
    const auto failing = entry.second.models.find(model.version);
    return failing != entry.second.models.end() && !failing->second.breaker.is_closed();
  }));
}

void FleetHealth::Witnesses::add(TenantKey tenant) {
  if (first == 0) first = tenant;
  are_confirmed = are_confirmed || tenant == 0 || tenant != first;
}

void FleetHealth::Spread::add(ModelKey model) {
  witnesses.add(model.tenant);
  if (first_adapter == 0) first_adapter = model.adapter;
  is_wide = is_wide || model.adapter == 0 || model.adapter != first_adapter;
}

void FleetHealth::Trouble::apply(const Visit& visit, Breaker::Event event, SteadyTime now) {
  requests.apply(event, now);
  if (visit.needs_load) loads.apply(event, now);
  if (Breaker* model = find(visit.model)) model->apply(event, now);
}

Breaker* FleetHealth::Trouble::find(ModelKey model) {
  const auto found = models.find(model.version);
  return found == models.end() ? nullptr : &found->second.breaker;
}

Breaker* FleetHealth::Trouble::track(ModelKey model, std::string_view adapter) {
  if (models.size() < kFailingModelsMax) {
    models.try_emplace(model.version, FailingModel{std::string(adapter)});
  }
  const auto found = models.find(model.version);
  if (found == models.end()) return nullptr;
  FailingModel& failing = found->second;
  if (failing.breaker.failures() == 0) failing.witnesses = {};
  failing.witnesses.add(model.tenant);
  return &failing.breaker;
}

}  // namespace dynamod::gateway
