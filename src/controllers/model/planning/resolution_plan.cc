// A resolve is due at once for a new reason, and otherwise at the time that the resolver has set.
#include "controllers/model/planning/resolution_plan.h"

#include <algorithm>

#include "controllers/model/planning/trial_round.h"

namespace dynamod::controllers::model {

namespace {

// Each may wait for the source before it answers.
constexpr std::size_t kCachesAskedMax = 8;

bool all_workers_asked(const ModelWorld& world) {
  return std::ranges::all_of(world.endpoints, &EndpointView::asked);
}

std::string digest_of_current_copy(const ModelWorld& world, const ModelPlan& plan) {
  for (std::size_t i = 0; i < world.endpoints.size(); ++i) {
    const auto& told = world.endpoints[i].adapter(world.model->spec.model_name).told;
    if (plan.verdicts[i].loaded == Loaded::kWanted && told) return told->digest;
  }
  return "";
}

void schedule_resolve(const ModelWorld& world, ModelPlan& plan, SteadyTime now) {
  const SourceView& view = world.source;
  const Resolution& resolution = view.resolution;
  const Versions& versions = plan.versions;
  const bool is_unverified = versions.tracks_revision && !versions.wanted.integrity.empty() &&
                             versions.wanted.digest.empty() && all_workers_asked(world);
  const bool is_needed = versions.is_unresolved() || is_unverified || versions.awaits_secret;
  const bool is_requested = !view.request.empty() && !plan.handles_request &&
                            (versions.tracks_revision || view.has_resolver);
  if (resolution.is_running || !(is_needed || is_requested || view.interval)) return;

  const bool has_new_reason =
      (is_needed && !resolution.since) ||
      (is_requested && resolution.asked_request != view.request) ||
      (view.interval && resolution.generation != world.model->metadata.generation);
  if (has_new_reason || resolution.next_at <= now) {
    resolve_source(world, plan);
  } else {
    wake_at(plan, resolution.next_at);
  }
}

// A rollback must not need the store. A cache says nothing about the source's current content or a
// new Secret, so it answers only for a new source.
std::optional<std::vector<std::string>> caches_to_ask(const ModelWorld& world,
                                                      const Versions& versions) {
  if (!versions.accepted || has_same_source(*versions.accepted, versions.wanted) ||
      !versions.is_unresolved() || !world.workers)
    return std::nullopt;
  std::vector<std::string> caches;
  for (const TrialWorker* worker : rank_workers(world, nullptr, false, kCachesAskedMax))
    caches.push_back(worker->address.str());
  return caches;
}

void await_revision(const ModelWorld& world, Verdict& verdict) {
  verdict.step.reset();
  verdict.message = "waits until the source is resolved";
  // An OnDemand model may have no endpoint, so its conditions report the failure.
  const std::optional<Failure>& failure = world.source.resolution.failure;
  if (!failure || is_on_demand(*world.model)) return;
  verdict.reason = failure->reason;
  verdict.message = failure->message;
  verdict.failure = failure;
}

void retry_now(Verdict& verdict) {
  verdict.not_before.reset();
  verdict.reason = verdict.step == Operation::Kind::kLoad ? lora::EndpointReason::kLoading
                                                          : lora::EndpointReason::kReloading;
  verdict.message = "the load is tried again, as dynamod.dev/reconcile has requested";
}

}  // namespace

void resolve_source(const ModelWorld& world, ModelPlan& plan) {
  const SourceView& view = world.source;
  if (view.resolution.is_running || !plan.resolves.empty()) return;
  // The failure has an undo pin the digest. If nobody does, the next attempt takes a cached copy.
  const bool reports_overwrite = !view.expected_digest.empty() && !view.resolution.failure;
  plan.resolves.push_back({.version = view.version_to_resolve(),
                           .interval = view.interval,
                           .request = view.request,
                           .cached_at = caches_to_ask(world, plan.versions),
                           .asks_source_first = reports_overwrite});
}

bool completes_request(const ModelWorld& world, const Versions& versions) {
  const SourceView& view = world.source;
  if (view.request.empty()) return false;
  // A new model reads its source now in any case.
  if (!world.applied || view.resolution.answered_request == view.request) return true;
  if (versions.tracks_revision) return false;
  const bool is_pinned = !view.version.integrity.empty();
  return all_workers_asked(world) && (is_pinned || !view.has_resolver);
}

void plan_resolution(const ModelWorld& world, ModelPlan& plan, SteadyTime now) {
  const bool awaits_revision = plan.versions.is_unresolved();
  ModelVersion& wanted = plan.versions.wanted;
  if (!awaits_revision && !wanted.integrity.empty() && wanted.digest.empty())
    wanted.digest = digest_of_current_copy(world, plan);
  schedule_resolve(world, plan, now);
  for (Verdict& verdict : plan.verdicts) {
    if (!verdict.step) continue;
    if (awaits_revision) {
      await_revision(world, verdict);
    } else if (plan.handles_request && verdict.not_before) {
      retry_now(verdict);
    }
  }
}

void withhold_loads(const ModelWorld& world, ModelPlan& plan) {
  const bool is_denied = world.source.denial.has_value();
  for (Verdict& verdict : plan.verdicts) {
    if (!verdict.step) continue;
    verdict.step.reset();
    verdict.failure.reset();
    verdict.reason =
        is_denied ? lora::EndpointReason::kSourceDenied : lora::EndpointReason::kSuspended;
    verdict.message = is_denied ? "the source policy forbids the load: see the condition Stalled"
                                : "the load waits until spec.suspend is removed";
  }
}

}  // namespace dynamod::controllers::model
