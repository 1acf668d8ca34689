// A resolve is due at once for a new reason, and otherwise at the time that the resolver has set.
#include "controllers/model/planning/resolution_plan.h"

#include <algorithm>

namespace dynamod::controllers::model {

namespace {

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
  const bool tracks = tracks_revision(world);
  const bool is_unverified =
      !view.integrity.empty() && plan.target.digest.empty() && all_workers_asked(world);
  const bool is_needed = tracks && (plan.target.revision.empty() || is_unverified);
  const bool is_requested =
      !view.request.empty() && !plan.handles_request && (tracks || view.has_resolver);
  if (resolution.is_running || !(is_needed || is_requested || view.interval)) return;
  const bool has_new_reason =
      (is_needed && !resolution.since) ||
      (is_requested && resolution.asked_request != view.request) ||
      (view.interval && resolution.generation != world.model->metadata.generation);
  plan.resolves = has_new_reason || resolution.next_at <= now;
  if (!plan.resolves) wake_at(plan, resolution.next_at);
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

bool completes_request(const ModelWorld& world) {
  const SourceView& view = world.source;
  if (view.request.empty()) return false;
  // A new model reads its source now in any case.
  if (!world.applied || view.resolution.answered_request == view.request) return true;
  if (tracks_revision(world)) return false;
  const bool is_pinned = !view.integrity.empty();
  return all_workers_asked(world) && (is_pinned || !view.has_resolver);
}

void plan_resolution(const ModelWorld& world, ModelPlan& plan, SteadyTime now) {
  const bool awaits_revision = tracks_revision(world) && plan.target.revision.empty();
  if (!awaits_revision && !world.source.integrity.empty() && plan.target.digest.empty())
    plan.target.digest = digest_of_current_copy(world, plan);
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
