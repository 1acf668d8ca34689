#include <algorithm>
#include <functional>
#include <set>
#include <string_view>
#include <utility>

#include "controllers/model/planning/plan_parts.h"
#include "controllers/model/planning/trial_round.h"
#include "kinds/model/canary_validation.h"
#include "kinds/model/reasons.h"
#include "kinds/model/serving.h"
#include "kube/condition.h"
#include "protocol/lora/load_failure.h"

namespace dynamod::controllers::model {

namespace {

// The first worker that answers and passes the test; null if there is none.
const WorkerView* find_worker(const ModelWorld& world, const auto& test) {
  const auto found = std::ranges::find_if(*world.workers, [&](const WorkerView& worker) {
    return worker.takes_trials() && test(worker);
  });
  return found == world.workers->end() ? nullptr : &*found;
}

bool lacks_gateway(const ModelWorld& world) {
  return std::ranges::any_of(*world.workers, &WorkerView::takes_trials) &&
         find_worker(world, [](auto& one) { return one.traits.has_gateway; }) == nullptr;
}

// Returns the reason of the stored condition, or "" if that describes an earlier spec.
std::string_view stored_reason(const ModelWorld& world) {
  const kube::Condition* stored =
      kube::find_condition(world.status().conditions, kinds::kCanaryReadyCondition);
  if (stored == nullptr || stored->observed_generation != world.model->metadata.generation)
    return {};
  return stored->reason;
}

// A gateway connects only after a pod is ready, so the first lists of an agent may not show it.
// A reported rejection stays, or each restart of a worker or the operator would change the status.
CanaryState state_without_gateway(const ModelWorld& world) {
  const bool is_expected = find_worker(world, std::mem_fn(&WorkerView::awaits_gateway)) != nullptr;
  return is_expected && stored_reason(world) != kinds::Reason::kGatewayRequired
             ? CanaryState::kWaiting
             : CanaryState::kRejected;
}

std::optional<CanaryResult> obstacle_in_workers(const ModelWorld& world, bool needs_gateway) {
  constexpr CanaryState kRejected = CanaryState::kRejected;
  if (const auto* found = find_worker(world, [](auto& one) { return one.is_routed_by_name(); }))
    return {{kRejected, CanaryCause::kOneVersionPerName, found->pod_name}};
  if (needs_gateway && lacks_gateway(world))
    return {{state_without_gateway(world), CanaryCause::kNoGateway}};
  if (const auto* found = find_worker(world, [](auto& one) { return !one.traits.holds_versions; }))
    return {{kRejected, CanaryCause::kOneVersionPerName, found->pod_name}};
  return std::nullopt;
}

CanaryResult serving_result(const ModelWorld& world, const ModelPlan& plan,
                            const ModelVersion& version, kinds::CanaryStatus status) {
  status.accepted = to_status(version, plan.accepted->model_name);
  status.weight = world.model->spec.canary->weight;
  return {.state = CanaryState::kServing, .status = std::move(status)};
}

// A canary that calls workers.
struct ActiveCanary {
  std::optional<ModelVersion> stored = {};  // the accepted one, if the spec still names it
  std::optional<ModelVersion> chosen = {};  // Its files, also if the spec has other terms now.
  ModelVersion tried = {};                  // its revision is "" until the source is resolved
  Resolution resolution = {};

  [[nodiscard]] bool tries_successor() const {
    return stored && compare(*stored, tried) != Match::kSame;
  }
};

CanaryResult active_result(const ModelWorld& world, const ModelPlan& plan,
                           const ActiveCanary& canary, const TrialTally& tally) {
  const bool is_lost = tally.has_failed() && !canary.tries_successor();
  if (tally.loaded > 0 || (canary.stored && !is_lost)) {
    kinds::CanaryStatus status = canary.stored ? *world.status().canary : kinds::CanaryStatus();
    ModelVersion serving = tally.loaded > 0 ? canary.tried : *canary.stored;
    if (serving.digest.empty()) serving.digest = tally.digest;
    status.digest = serving.digest;
    status.ready_endpoints =
        std::clamp(status.ready_endpoints, tally.loaded, tally.loaded + tally.inherited);
    // A new revision replaces the accepted one when a worker has loaded it.
    return serving_result(world, plan, serving, std::move(status));
  }
  if (tally.asked == 0) return {CanaryState::kWaiting, CanaryCause::kNoWorker};
  if (canary.resolution.failure || tally.none_can_load()) return {CanaryState::kFailed};
  if (tally.unknown > 0 && lora::is_load_failure(stored_reason(world)))
    return {CanaryState::kFailed, CanaryCause::kStoredFailure};
  return {CanaryState::kLoading};
}

// Returns the result for a canary that calls no workers, or nothing if the canary is active.
std::optional<CanaryResult> inactive_result(const ModelWorld& world, const ModelPlan& plan) {
  const kinds::DynamoModel& model = *world.model;
  const kinds::DynamoModelSpec& spec = model.spec;
  const std::optional<ModelVersion>& promoted = plan.goal.versions.promoted;
  if (promoted && plan.accepted &&
      compare(from_status(*plan.accepted), *promoted) != Match::kSame) {
    CanaryResult result{.state = CanaryState::kPromoting, .status = *model.status.canary};
    result.status.accepted = to_status(*promoted, plan.accepted->model_name);
    if (spec.canary && !kinds::is_same_source(*spec.source, spec.canary->source))
      result.cause = CanaryCause::kPredecessor;
    result.owes_answer = !world.canary.request.empty();
    return result;
  }
  if (!spec.canary || model.metadata.deleting()) return CanaryResult();
  if (world.canary.rejection) return {{CanaryState::kRejected, CanaryCause::kSpec}};
  if (!plan.accepted) return {{CanaryState::kWaiting, CanaryCause::kNoStableVersion}};
  const std::optional<ModelVersion> stored = as_accepted_canary(model, world.canary.version);
  const bool follows_spec = !spec.suspend && plan.goal.mode != Mode::kIdle;
  const bool is_parked = plan.goal.mode == Mode::kParked;
  if (is_parked ||
      (kinds::wants_no_copies(spec) && (follows_spec || model.status.ready_endpoints == 0))) {
    return {
        {CanaryState::kWaiting, is_parked ? CanaryCause::kModelIdle : CanaryCause::kScaledToZero}};
  }
  if (follows_spec) return std::nullopt;
  if (stored) return serving_result(world, plan, *stored, *model.status.canary);
  return {
      {CanaryState::kWaiting, spec.suspend ? CanaryCause::kSuspended : CanaryCause::kModelIdle}};
}

// Each edit and each request is a fresh attempt for a canary that has not been accepted.
bool starts_afresh(const ModelWorld& world, const Goal& goal, bool is_accepted) {
  const Resolution& resolution = world.canary.resolution;
  const std::string& request = world.canary.request;
  if (!request.empty()) {
    if (resolution.asked_request != request) return true;
  } else if (!is_accepted && goal.handles_request && !world.source.retry.empty()) {
    return true;
  }
  return !is_accepted && resolution.generation != world.model->metadata.generation;
}

// Returns the version to load. The accepted canary stays as it is while its content does.
ModelVersion version_to_try(const ModelWorld& world, const ActiveCanary& canary) {
  ModelVersion found = world.canary.version;
  if (canary.resolution.revision.empty()) return canary.chosen.value_or(found);
  found.revision = canary.resolution.revision;
  found.digest = canary.resolution.digest;
  return canary.stored && compare(*canary.stored, found) == Match::kSame ? *canary.stored : found;
}

// A stable version that was never loaded would get the canary's files too.
bool has_stable_files(const ModelVersion& canary, const kinds::AcceptedVersion& stable) {
  if (canary.source != stable.source_hash || canary.revision.empty()) return false;
  return stable.digest.empty() || (canary.digest.empty() ? canary.revision == stable.revision
                                                         : canary.digest == stable.digest);
}

CanaryResult plan_active_canary(const ModelWorld& world, const ModelPlan& plan, SteadyTime now,
                                Agenda& agenda) {
  ActiveCanary canary{.stored = as_accepted_canary(*world.model, world.canary.version),
                      .chosen = with_canary_files(*world.model, world.canary.version)};
  const bool is_chosen = canary.chosen.has_value();
  const std::string& request = world.canary.request;
  const bool is_fresh = starts_afresh(world, plan.goal, is_chosen);
  if (!is_fresh) canary.resolution = world.canary.resolution;
  const Resolution& resolution = canary.resolution;
  const bool is_unanswered = !request.empty() && resolution.answered_request != request;
  canary.tried = version_to_try(world, canary);
  // Files that are written later must not become the canary without a new request.
  const bool stays_rejected = request.empty() && canary.tried.revision.empty() &&
                              stored_reason(world) == kinds::Reason::kSameSource;
  if (stays_rejected || (!is_unanswered && has_stable_files(canary.tried, *plan.accepted)))
    return {.state = CanaryState::kRejected, .cause = CanaryCause::kSameFiles, .is_active = true};

  TrialRound round(world, Track::kCanary, canary.tried, plan.accepted->model_name, now);
  const auto earlier = world.trials.find(Track::kCanary);
  const SteadyTime seen_at =
      earlier != world.trials.end() && lacks_gateway(world) ? earlier->second.gateway_seen_at : now;
  wake_at(agenda.recheck_at, now + kCanaryRoundPeriod);
  if (auto obstacle =
          obstacle_in_workers(world, !canary.stored || now >= seen_at + kGatewayAbsenceLimit)) {
    round.finish(agenda, nullptr).gateway_seen_at = seen_at;
    return *std::move(obstacle);
  }

  std::set<Text> holders;
  for (const EndpointView& endpoint : world.endpoints) {
    if (endpoint.should_hold) holders.insert(endpoint.worker->pod_uid);
  }
  round.ask(holders);
  // A new canary that fails would fail everywhere. An accepted one may be in other workers' caches.
  round.ask_spares(canary.stored.has_value());
  const TrialTally& tally = round.tally();
  CanaryResult result = active_result(world, plan, canary, tally);
  result.status.total_endpoints =
      static_cast<std::int32_t>(holders.size()) + (tally.spares > 0 ? 1 : 0);
  result.load_failure = tally.failure;
  result.resolve_failure = resolution.failure;
  result.is_active = true;
  if (tally.none_can_load() && canary.tries_successor()) agenda.canary_refusal = tally.failure;
  const bool is_tried = tally.loaded > 0 || (tally.none_can_load() && !agenda.canary_refusal);
  result.owes_answer = is_unanswered || (!request.empty() && !resolution.failure && !is_tried);

  // The source is resolved again until the canary is accepted, so corrected files are found. After
  // that, only a request reads it, also if the accepted files are lost.
  const bool is_accepted = is_chosen || result.is_ready();
  const bool is_retried =
      (!is_accepted || is_unanswered) && !tally.is_running && !resolution.is_running;
  const bool resolves = tally.asked > 0 && (is_fresh || (is_retried && resolution.next_at <= now));
  if (resolves) {
    agenda.resolves.push_back({.track = Track::kCanary,
                               .version = world.canary.version,
                               .interval = kCanaryRoundPeriod,
                               .request = request,
                               .is_fresh = is_fresh,
                               .reads_files = canary.tried.source == plan.accepted->source_hash});
  } else if (is_retried && tally.asked > 0) {
    wake_at(agenda.recheck_at, resolution.next_at);
  }
  const bool loads = !resolves && !agenda.canary_refusal && !resolution.is_running &&
                     !canary.tried.revision.empty() && (!resolution.failure || is_accepted);
  const TrialRound::Period period = [](const auto& /*worker*/, const auto& /*copy*/) {
    return kCanaryRoundPeriod;
  };
  round.finish(agenda, loads ? period : nullptr).gateway_seen_at = seen_at;
  return result;
}

// A canary that takes no traffic keeps its version, so that the same weights serve later, whatever
// its source has then. One that has become the stable version must not return after the next
// update.
bool keeps_files(const ModelWorld& world, const CanaryResult& result) {
  const kinds::DynamoModel& model = *world.model;
  const auto& status = model.status.canary;
  if (!model.spec.canary || !status || !status->accepted || model.metadata.deleting()) return false;
  const auto& rejection = world.canary.rejection;
  return kinds::is_source_of(model.spec.canary->source, *status->accepted) &&
         result.cause != CanaryCause::kSameFiles &&
         !(rejection && rejection->reason == kinds::Reason::kSameSource);
}

}  // namespace

CanaryResult plan_canary(const ModelWorld& world, const ModelPlan& plan, SteadyTime now,
                         Agenda& agenda) {
  std::optional<CanaryResult> inactive = inactive_result(world, plan);
  CanaryResult result =
      inactive ? *std::move(inactive) : plan_active_canary(world, plan, now, agenda);
  if (!result.status.accepted && keeps_files(world, result)) {
    result.status.accepted = world.status().canary->accepted;
    result.status.accepted->loads_denied = world.canary.rejection.has_value();
    result.status.digest = world.status().canary->digest;
  }
  return result;
}

}  // namespace dynamod::controllers::model
