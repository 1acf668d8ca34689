// Plans the calls in which an agent reads a source without loading it.
#include <algorithm>

#include "controllers/model/planning/plan_parts.h"
#include "controllers/model/planning/trial_round.h"
#include "kinds/model/serving.h"

namespace dynamod::controllers::model {

namespace {

// The limit is low because each agent may wait for the source before it answers from its cache.
constexpr std::size_t kCachesAskedMax = 8;
constexpr Duration kRefusedFilesPause = std::chrono::minutes(5);

std::string requests_of(const SourceView& view) {
  return view.request + view.retry;
}

// Returns whether a request is answered by resolving the source again.
bool resolves_on_request(const ModelWorld& world, const Versions& versions) {
  return is_on_demand(*world.model) && !world.source.lacks_agents &&
         (versions.is_open() || versions.needs_resolve);
}

std::vector<std::string> best_agents(const ModelWorld& world, std::size_t count) {
  std::vector<std::string> origins;
  for (const WorkerView* worker : rank_workers(world, nullptr, count))
    origins.push_back(worker->origin.str());
  return origins;
}

// Returns whether a repetition of this call is due, and otherwise schedules a reconcile for it.
bool is_call_due(const Resolution& resolution, SteadyTime now, Agenda& agenda,
                 Duration pause = {}) {
  if (resolution.is_running) return false;
  const SteadyTime due = resolution.next_at + pause;
  if (due > now) wake_at(agenda.recheck_at, due);
  return due <= now;
}

void plan_first_resolve(const ModelWorld& world, const ModelPlan& plan, SteadyTime now,
                        Agenda& agenda) {
  const Versions& versions = plan.goal.versions;
  const SourceView& view = world.source;
  const Resolution& resolution = view.resolution;
  const auto& accepted = world.status().accepted;
  const bool is_stored = versions.keeps_source() && !accepted->revision.empty();
  if (changes_secret(world) || (is_on_demand(*world.model) && !is_stored))
    agenda.resolutions.push_back(Track::kWanted);

  const bool is_needed = versions.needs_resolve || versions.awaits_secret;
  const bool is_requested = !requests_of(view).empty() && !plan.goal.handles_request &&
                            resolves_on_request(world, versions);
  const bool has_new_reason =
      (is_needed && (!resolution.since || (plan.goal.handles_request && versions.awaits_secret))) ||
      (is_requested && resolution.asked_request != requests_of(view));
  // Files that were corrected in place have another revision.
  const bool may_be_corrected =
      versions.is_open() && plan.update.state == UpdateTrial::State::kFailed &&
      std::ranges::any_of(agenda.trials, [](const TrialPlan& one) { return !one.calls.empty(); });
  if (resolution.is_running ||
      !(has_new_reason || may_be_corrected ||
        ((is_needed || is_requested) && is_call_due(resolution, now, agenda))))
    return;
  ResolveCall call{
      .version = view.version, .interval = view.interval, .request = requests_of(view)};
  // A cache says nothing about a new Secret, so it answers only for a new source.
  call.takes_cache = versions.accepted && !versions.keeps_source() && versions.needs_resolve;
  // A pin is checked by reading the files, so that is left to a worker that will load them.
  const bool fills_cache =
      !view.version.integrity.empty() && world.has_assigned_copy() && !resolution.since;
  if (call.takes_cache || fills_cache)
    call.caches = best_agents(world, call.takes_cache ? kCachesAskedMax : 1);
  agenda.resolves.push_back(std::move(call));
}

// A rollback must not need the source, so the caches are asked first.
void plan_lookup(const ModelWorld& world, const Goal& goal, SteadyTime now, Agenda& agenda) {
  const ModelVersion& wanted = goal.versions.wanted;
  const Resolution& lookup = world.source.lookup;
  const auto& accepted = world.status().accepted;
  const bool is_stored =
      accepted && accepted->digest == wanted.digest && !accepted->revision.empty();
  if (goal.versions.needs_lookup || (lookup.has_found(wanted.digest) && !is_stored))
    agenda.resolutions.push_back(Track::kAccepted);
  if (!goal.versions.needs_lookup) return;
  const bool is_fresh =
      lookup.asked_request != wanted.digest || (goal.handles_request && lookup.failure);
  if (!is_fresh && !is_call_due(lookup, now, agenda)) return;
  agenda.resolves.push_back({.track = Track::kAccepted,
                             .version = world.source.version,
                             .request = wanted.digest,
                             .is_fresh = is_fresh,
                             .takes_cache = true,
                             .caches = best_agents(world, kCachesAskedMax),
                             .digest = wanted.digest});
}

bool shows_other_files(const Failure& failure) {
  return failure.reason == lora::EndpointReason::kSourceChanged ||
         failure.reason == lora::EndpointReason::kDigestMismatch;
}

// A worker that does not answer may be restarting, with the files on its disk.
bool may_have_files(const ModelWorld& world, const ModelVersion& accepted) {
  const auto lists_it = [&](const EndpointView& endpoint) {
    return std::ranges::any_of(endpoint.adapters, [](auto& entry) { return entry.second.listed; });
  };
  const auto is_spare = [&](const DemandReport& report) {
    return !report.failure && !report.is_past && report.digest == accepted.digest;
  };
  const auto is_silent = [](const WorkerView& worker) {
    return worker.is_awaited() ||
           (!worker.answers() && !worker.terminating && (worker.has_answered || worker.callable));
  };
  return world.searches_disks ||
         std::ranges::count(world.disk_copies, accepted.digest, &DiskCopy::digest) > 0 ||
         std::ranges::any_of(world.endpoints, lists_it) ||
         std::ranges::any_of(world.demand, is_spare) ||
         std::ranges::any_of(*world.workers, is_silent);
}

// Returns whether the source has other files than the accepted ones, no worker has those, and the
// model allows their replacement. A version that was never loaded has nothing to lose.
bool needs_replacement(const ModelWorld& world, const ModelPlan& plan) {
  const Versions& versions = plan.goal.versions;
  if (!versions.accepted || versions.is_update || versions.wanted.is_pinned()) return false;
  const auto fails = [](const EndpointPlan& one) {
    return one.failure != nullptr && shows_other_files(*one.failure);
  };
  const auto may_load = [&](const EndpointPlan& one) { return one.is_in_rollout() && !fails(one); };
  const bool has_failed = kinds::is_served_on_demand(world.model->spec, plan.accepted)
                              ? plan.check.state == CheckResult::State::kLoadsFailing &&
                                    shows_other_files(plan.check.failure)
                              : std::ranges::any_of(plan.endpoints, fails) &&
                                    std::ranges::none_of(plan.endpoints, may_load);
  if (!has_failed || may_have_files(world, *versions.accepted)) return false;
  return versions.accepted->digest.empty() || world.source.interval ||
         world.model->metadata.annotation(kinds::kIfLostAnnotation) != kinds::kIfLostFails;
}

// The status needs the read until it has reported a refusal, or has accepted the files.
bool keeps_finished_read(const ModelWorld& world, const Versions& versions, SteadyTime now,
                         Agenda& agenda) {
  const Resolution& read = world.source.read;
  if (!read.failure) return versions.is_update && read.revision == versions.wanted.revision;
  if (!world.applied || read.answered_request != world.applied->request ||
      !world.source.request.empty())
    return false;
  // The follower would end the condition FetchFailed before the proposal's sender has seen it.
  return kinds::has_pending_proposal(*world.model) ||
         (world.source.interval && !is_call_due(read, now, agenda));
}

void plan_read(const ModelWorld& world, const ModelPlan& plan, SteadyTime now, Agenda& agenda) {
  const Versions& versions = plan.goal.versions;
  const Resolution& read = world.source.read;
  std::string request = versions.read_request;
  if (request.empty() && needs_replacement(world, plan)) {
    // Only the follower can tell whether an upload has ended.
    const SourceLook& look = world.source.look;
    agenda.wants_look =
        world.source.interval && (look.state == SourceState::kUnknown ||
                                  look.state == SourceState::kSame || look.is_pending);
    if (!world.source.interval) request = lost_request(*versions.accepted);
  }
  if (!request.empty() || versions.begins_update ||
      (read.since && keeps_finished_read(world, versions, now, agenda)))
    agenda.resolutions.push_back(Track::kRead);
  const bool is_proposed = request == world.source.request;
  if (request.empty() || versions.begins_update || (is_proposed && plan.goal.handles_request))
    return;

  const bool is_fresh =
      read.asked_request != request || (plan.goal.handles_request && read.failure);
  // Files that the follower has found bad stay so, unless the workers' settings change.
  const bool is_refused = request == followed_request(world) && read.failure &&
                          (read.failure->reason == lora::EndpointReason::kInvalidAdapter ||
                           read.failure->reason == lora::EndpointReason::kRankTooHigh);
  const Duration pause =
      is_refused ? std::max(kRefusedFilesPause, world.source.look.period) : Duration::zero();
  if (!is_fresh && !is_call_due(read, now, agenda, pause)) return;
  agenda.resolves.push_back({.track = Track::kRead,
                             .version = world.source.version,
                             .interval = world.source.interval,
                             .request = std::move(request),
                             .is_fresh = is_fresh,
                             .caches = best_agents(world, is_fresh ? 1 : 0),
                             .reads_files = true,
                             .is_unattended = !is_proposed});
}

}  // namespace

bool completes_request(const ModelWorld& world, const Versions& versions) {
  const SourceView& view = world.source;
  if (requests_of(view).empty()) return false;
  // A new model reads its source now in any case.
  if (!world.applied || !view.proposal.digest.empty()) return true;
  if (!view.request.empty() && versions.read_request == view.request)
    return view.read.answered_request == view.request;
  if (resolves_on_request(world, versions))
    return view.resolution.answered_request == requests_of(view);
  return !world.awaits_worker();
}

void plan_resolves(const ModelWorld& world, SteadyTime now, ModelPlan& plan) {
  plan_first_resolve(world, plan, now, plan.agenda);
  plan_lookup(world, plan.goal, now, plan.agenda);
  plan_read(world, plan, now, plan.agenda);
}

}  // namespace dynamod::controllers::model
