#include <algorithm>

#include "controllers/model/planning/plan_parts.h"
#include "controllers/model/planning/trial_round.h"

namespace dynamod::controllers::model {

namespace {

// The limit is low because each agent may wait for the source before it answers from its cache.
constexpr std::size_t kCachesAskedMax = 8;
constexpr Duration kRefusedRetryFirst = std::chrono::seconds(2);
constexpr Duration kRefusedRetryMax = std::chrono::seconds(32);
constexpr Duration kFailedRetryFirst = std::chrono::seconds(30);
constexpr Duration kFailedRetryMax = std::chrono::minutes(5);
constexpr unsigned kTrialDeathsMax = 2;  // the first may have had another cause

void resolve_source(const ModelWorld& world, const Versions& versions, Agenda& agenda) {
  const SourceView& view = world.source;
  if (view.resolution.is_running || !agenda.resolves.empty()) return;
  ResolveCall& call = agenda.resolves.emplace_back(ResolveCall{
      .version = view.version_to_resolve(), .interval = view.interval, .request = view.request});
  // Reporting an overwritten source once lets `rollout undo` pin the digest. A retry takes a cache.
  call.asks_source_first = !view.expected_digest.empty() && !view.resolution.failure;
  // A rollback must not need the store. A cache says nothing about the source's current content or
  // a new Secret, so it answers only for a new source.
  call.takes_cache = versions.accepted && !has_same_source(*versions.accepted, versions.wanted) &&
                     versions.is_unresolved() && (world.placement || !view.expected_digest.empty());
  // A pin is checked by reading the files, so that is left to a worker that will load them.
  const bool fills_cache =
      !view.version.integrity.empty() && world.has_assigned_copy() && !view.resolution.since;
  if (!call.takes_cache && !fills_cache) return;
  for (const WorkerView* worker :
       rank_workers(world, nullptr, call.takes_cache ? kCachesAskedMax : 1))
    call.caches.push_back(worker->origin.str());
}

bool needs_trial(const ModelWorld& world, const Versions& versions) {
  if (!is_on_demand(*world.model) || !versions.is_update || versions.is_unresolved() ||
      versions.is_unverified() || versions.is_promotion() || world.has_assigned_copy())
    return false;
  // Dynamo's frontend would send the accepted version's requests to the new weights.
  return std::ranges::none_of(*world.workers, [](const WorkerView& worker) {
    return worker.is_in_service && worker.is_routed_by_name();
  });
}

std::optional<Duration> retry_period(const WorkerView& /*worker*/, const TrialCopy& copy) {
  // The copy must stay loaded until the frontends list it.
  if (copy.state == TrialCopy::State::kLoaded) return kRefusedRetryFirst;
  if (copy.failures == 0) return std::nullopt;
  return copy.has_failed() ? backoff(kFailedRetryFirst, copy.failures - 1, kFailedRetryMax)
                           : backoff(kRefusedRetryFirst, copy.failures - 1, kRefusedRetryMax);
}

}  // namespace

bool completes_request(const ModelWorld& world, const Versions& versions) {
  const SourceView& view = world.source;
  if (view.request.empty()) return false;
  // A new model reads its source now in any case.
  if (!world.applied || view.resolution.answered_request == view.request) return true;
  if (versions.tracks_revision) return false;
  const bool is_pinned = !view.version.integrity.empty();
  return !world.awaits_worker() && (is_pinned || !view.has_resolver);
}

std::string verified_digest(const Versions& versions, std::span<const EndpointPlan> endpoints) {
  if (versions.is_unresolved() || !versions.is_unverified()) return versions.wanted.digest;
  for (const EndpointPlan& one : endpoints) {
    if (one.loaded == Loaded::kWanted && one.adapter.told) return one.adapter.told->digest;
  }
  return "";
}

void plan_resolve(const ModelWorld& world, const Goal& goal, SteadyTime now, Agenda& agenda) {
  const SourceView& view = world.source;
  const Resolution& resolution = view.resolution;
  const Versions& versions = goal.versions;
  const bool is_needed =
      versions.is_unresolved() || versions.awaits_secret ||
      (versions.tracks_revision && versions.is_unverified() && !world.awaits_worker());
  const bool is_requested = !view.request.empty() && !goal.handles_request &&
                            (versions.tracks_revision || view.has_resolver);
  if (resolution.is_running || !(is_needed || is_requested || view.interval)) return;

  // The files may change while the workers are idle. This call waits for the first that wakes.
  const bool awaits_waking = view.interval && world.idle != kinds::IdleState::kAwake &&
                             std::ranges::none_of(*world.workers, &WorkerView::answers);
  const bool has_new_reason =
      awaits_waking || (is_needed && !resolution.since) ||
      (is_requested && resolution.asked_request != view.request) ||
      (view.interval && resolution.generation != world.model->metadata.generation);
  if (has_new_reason || resolution.next_at <= now) {
    resolve_source(world, versions, agenda);
  } else {
    wake_at(agenda.recheck_at, resolution.next_at);
  }
}

UpdateTrial plan_update_trial(const ModelWorld& world, const Versions& versions, SteadyTime now,
                              Agenda& agenda) {
  using State = UpdateTrial::State;
  if (!needs_trial(world, versions)) return {};
  TrialRound round(world, Track::kWanted, versions.wanted, world.name(), now);
  if (round.deaths() >= kTrialDeathsMax) {
    round.finish(agenda, nullptr);
    return {.state = State::kFailed};
  }
  round.ask_spares(true);  // one of them may have the files when the source has not
  const TrialTally& tally = round.tally();
  UpdateTrial update{.state = State::kPending, .since = round.progress().since.value_or(now)};
  if (tally.loaded > 0) {
    update.listing = check_listing(world, round, now);
    if (!update.listing.holds_back()) update.state = State::kNone;
  } else if (tally.asked > 0 && tally.without_room == tally.asked) {
    update.state = State::kNone;
  } else if (tally.none_can_load() && tally.failed > 0) {
    update = {State::kFailed, tally.failure};
  }
  const TrialPlan& trial =
      round.finish(agenda, update.holds_back() ? TrialRound::Period(retry_period) : nullptr);
  // Files that were corrected in place have another revision.
  if (update.state == State::kFailed && !trial.calls.empty())
    resolve_source(world, versions, agenda);
  return update;
}

}  // namespace dynamod::controllers::model
