// First what keeps a canary from the workers, then what its copies say.
#include "controllers/model/planning/canary_plan.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "controllers/model/planning/trial_round.h"
#include "kinds/model/canary_validation.h"
#include "kube/condition.h"
#include "protocol/lora/load_failure.h"

namespace dynamod::controllers::model {

namespace {

std::optional<Obstacle> fleet_obstacle(const ModelWorld& world, bool excuses_gateway) {
  const auto first_that = [&](const auto& test) -> const TrialWorker* {
    const auto found = std::ranges::find_if(
        *world.workers, [&](const TrialWorker& worker) { return worker.answers && test(worker); });
    return found == world.workers->end() ? nullptr : &*found;
  };
  const auto blame = [](std::string reason, const TrialWorker& worker, std::string_view cause) {
    return Obstacle{std::move(reason), fmt::format("{} {}", worker.pod_name.view(), cause)};
  };
  if (first_that([](const auto& /*worker*/) { return true; }) == nullptr) return std::nullopt;
  if (const auto* found = first_that([](const auto& worker) { return worker.is_dynamo; })) {
    return blame("CanaryUnsupported", *found,
                 "is a Dynamo worker, which cannot hold two versions of a name: remove "
                 "spec.canary, and test the new version as a DynamoModel with another modelName");
  }
  const bool has_gateway =
      first_that([](const auto& worker) { return worker.traits.has_gateway; }) != nullptr ||
      excuses_gateway;
  if (!has_gateway) {
    return Obstacle{
        "GatewayRequired",
        fmt::format("A canary needs a gateway, and none is connected to the workers: "
                    "add the annotation {}: \"true\" to the graph, or run `dynamod "
                    "gateway` in front of workers with agents. The engines must be plain "
                    "vLLM or SGLang, not Dynamo's workers",
                    kinds::kGatewayAnnotation)};
  }
  if (const auto* found = first_that([](const auto& one) { return !one.traits.holds_versions; })) {
    return blame("CanaryUnsupported", *found,
                 "cannot hold two versions of a name: start its agent with --versioned-names");
  }
  const auto* outdated = first_that([](const auto& one) { return !one.traits.enforces_terms; });
  if (!world.canary.version.needs_agent || outdated == nullptr) return std::nullopt;
  return blame("AgentRequired", *outdated, "needs a newer dynamod agent for this source");
}

CanaryResult without_traffic(CanaryState state, Obstacle cause) {
  return {.state = state,
          .status = kinds::CanaryStatus(),
          .reason = std::move(cause.reason),
          .message = std::move(cause.message)};
}

CanaryResult serving_result(const ModelWorld& world, const ModelPlan& plan,
                            const ModelVersion& version, kinds::CanaryStatus status) {
  status.accepted = to_status(version, plan.accepted->model_name);
  status.weight = world.model->spec.canary->weight;
  std::string message = fmt::format("Gets {} % of the requests; loaded on {} of {} worker(s)",
                                    status.weight, status.ready_endpoints, status.total_endpoints);
  return {.state = CanaryState::kServing,
          .status = std::move(status),
          .is_ready = true,
          .reason = "Loaded",
          .message = std::move(message)};
}

CanaryResult failed_result(const Failure& failure) {
  return without_traffic(CanaryState::kFailed,
                         {std::string(to_string(failure.reason)),
                          "Takes no traffic: " + kinds::with_canary_paths(failure.message)});
}

// A restarted operator keeps a stored failure until it has tried the canary itself.
const kube::Condition* stored_canary_failure(const kinds::DynamoModel& model) {
  const kube::Condition* stored =
      kube::find_condition(model.status.conditions, kinds::kCanaryReadyCondition);
  const bool holds = stored != nullptr && lora::is_load_failure(stored->reason) &&
                     stored->observed_generation == model.metadata.generation;
  return holds ? stored : nullptr;
}

// A canary that calls workers.
struct ActiveCanary {
  std::optional<ModelVersion> stored = {};  // the accepted one, if the spec still names it
  ModelVersion tried = {};                  // its revision is "" until the source is resolved
  Resolution resolution = {};
  std::int32_t total = 0;  // workers that are to hold it
};

CanaryResult accepted_result(const ModelWorld& world, const ModelPlan& plan,
                             const ActiveCanary& canary, const TrialTally& tally) {
  kinds::CanaryStatus status = canary.stored ? *world.model->status.canary : kinds::CanaryStatus();
  if (tally.loaded > 0) status.digest = tally.digest;
  status.ready_endpoints =
      std::clamp(status.ready_endpoints, tally.loaded, tally.loaded + tally.inherited);
  status.total_endpoints = canary.total;
  // A new revision replaces the accepted one when a worker has loaded it.
  const ModelVersion& version = tally.loaded > 0 ? canary.tried : *canary.stored;
  CanaryResult result = serving_result(world, plan, version, std::move(status));
  if (const auto& failure = tally.failure)
    result.message += fmt::format("; {} on {}", to_string(failure->reason), failure->message);
  if (const auto& failure = canary.resolution.failure)
    result.message += "; the source could not be resolved again: " + failure->message;
  return result;
}

CanaryResult active_result(const ModelWorld& world, const ModelPlan& plan,
                           const ActiveCanary& canary, const TrialTally& tally) {
  const bool is_lost = tally.none_can_load() && tally.failed > 0;
  if (tally.loaded > 0 || (canary.stored && !is_lost))
    return accepted_result(world, plan, canary, tally);
  if (tally.asked == 0) {
    return without_traffic(CanaryState::kWaiting,
                           {"NoReadyEndpoints", "No worker is ready to load the canary"});
  }
  if (canary.resolution.failure) return failed_result(*canary.resolution.failure);
  if (tally.none_can_load()) return failed_result(*tally.failure);
  const kube::Condition* stored = stored_canary_failure(*world.model);
  if (stored != nullptr && tally.unknown > 0)
    return without_traffic(CanaryState::kFailed, {stored->reason, stored->message});
  // One message for both states saves a write.
  return without_traffic(
      canary.tried.revision.empty() ? CanaryState::kResolving : CanaryState::kLoading,
      {"Loading", "Takes no traffic until a worker has loaded it"});
}

CanaryResult promoting_result(const ModelWorld& world, const ModelPlan& plan) {
  const kinds::DynamoModelSpec& spec = world.model->spec;
  CanaryResult result{.state = CanaryState::kPromoting, .status = world.model->status.canary};
  result.status->accepted = to_status(*plan.versions.promoted, plan.accepted->model_name);
  // The condition is about spec.canary if that names the next canary already.
  result.is_ready = !spec.canary || kinds::is_same_source(*spec.source, spec.canary->source);
  result.reason = result.is_ready ? "Promoting" : "Waiting";
  result.message = result.is_ready
                       ? fmt::format(
                             "Keeps {} % of the requests until spec.source is rolled out: see the "
                             "condition Ready",
                             result.status->weight)
                       : "The canary waits until its promoted predecessor is rolled out: see the "
                         "condition Ready";
  return result;
}

// The accepted revision stays, so that the same weights serve after a scale-up.
CanaryResult scaled_to_zero_result(const ModelWorld& world) {
  CanaryResult result = without_traffic(
      CanaryState::kWaiting,
      {"Waiting", "The canary takes no traffic while spec.placement.replicas is 0"});
  if (as_accepted_canary(*world.model, world.canary.version)) {
    result.status->accepted = world.model->status.canary->accepted;
    result.status->digest = world.model->status.canary->digest;
  }
  return result;
}

// Nothing if the canary is active.
std::optional<CanaryResult> inactive_result(const ModelWorld& world, const ModelPlan& plan) {
  const kinds::DynamoModel& model = *world.model;
  const std::optional<ModelVersion>& promoted = plan.versions.promoted;
  if (promoted && plan.accepted && !has_same_source(*promoted, from_status(*plan.accepted)))
    return promoting_result(world, plan);
  if (!model.spec.canary || model.metadata.deleting()) return CanaryResult();
  if (world.canary.rejection)
    return without_traffic(CanaryState::kRejected, *world.canary.rejection);
  const auto waiting = [](std::string reason, std::string_view awaited) {
    return without_traffic(CanaryState::kWaiting, {std::move(reason), std::string(awaited)});
  };
  if (!plan.accepted)
    return waiting("Waiting", "The canary waits for the stable version: see the condition Ready");
  const bool follows_spec =
      !model.spec.suspend && !world.discovery_failure && world.problems.empty();
  if (model.spec.policy() == kinds::PlacementPolicy::kReplicas &&
      model.spec.placement->kept_copies() == 0 &&
      (follows_spec || model.status.ready_endpoints == 0))
    return scaled_to_zero_result(world);
  if (follows_spec) return std::nullopt;
  if (const auto stored = as_accepted_canary(model, world.canary.version))
    return serving_result(world, plan, *stored, *model.status.canary);
  if (model.spec.suspend)
    return waiting("Suspended", "The canary is loaded when spec.suspend is removed");
  return waiting("Waiting", "The canary waits for the model: see the condition Ready");
}

SteadyTime gateway_seen_at(const ModelWorld& world, SteadyTime now) {
  const auto trial = world.trials.find(Track::kCanary);
  const auto has_gateway = [](const TrialWorker& one) {
    return one.answers && one.traits.has_gateway;
  };
  const bool is_absent = trial != world.trials.end() &&
                         std::ranges::any_of(*world.workers, &TrialWorker::answers) &&
                         std::ranges::none_of(*world.workers, has_gateway);
  return is_absent ? trial->second.gateway_seen_at : now;
}

// Each edit is a fresh attempt for a canary that has not been accepted.
bool starts_afresh(const ModelWorld& world, bool is_accepted) {
  const Resolution& resolution = world.canary.resolution;
  const std::string& request = world.source.request;
  return (!request.empty() && resolution.asked_request != request) ||
         (!is_accepted && resolution.generation != world.model->metadata.generation);
}

}  // namespace

void plan_canary(const ModelWorld& world, ModelPlan& plan, SteadyTime now) {
  if (auto inactive = inactive_result(world, plan)) {
    plan.canary = *std::move(inactive);
    return;
  }
  ActiveCanary canary{.stored = as_accepted_canary(*world.model, world.canary.version)};
  const bool is_fresh = starts_afresh(world, canary.stored.has_value());
  if (!is_fresh) canary.resolution = world.canary.resolution;
  canary.tried = canary.stored.value_or(world.canary.version);
  if (!canary.resolution.revision.empty()) {
    canary.tried.revision = canary.resolution.revision;
    canary.tried.digest = canary.resolution.digest;
  }

  TrialRound round(world, Track::kCanary, canary.tried, plan.accepted->model_name, now);
  const SteadyTime seen_at = gateway_seen_at(world, now);
  wake_at(plan, now + kCanaryRoundPeriod);
  if (auto obstacle =
          fleet_obstacle(world, canary.stored && now < seen_at + kGatewayAbsenceLimit)) {
    plan.canary = without_traffic(CanaryState::kRejected, *std::move(obstacle));
    round.finish(plan, nullptr).gateway_seen_at = seen_at;
    return;
  }

  std::set<Text> holders;
  for (const EndpointView& endpoint : world.endpoints) {
    if (endpoint.should_hold) holders.insert(endpoint.pod_uid);
  }
  round.ask(holders);
  // A new canary that fails would fail everywhere. An accepted one may be in other workers' caches.
  round.ask_spares(canary.stored.has_value());
  const TrialTally& tally = round.tally();
  canary.total = static_cast<std::int32_t>(holders.size()) + (tally.spares > 0 ? 1 : 0);
  plan.canary = active_result(world, plan, canary, tally);
  plan.canary.status->total_endpoints = canary.total;
  plan.canary.is_active = true;

  // The source is resolved again until the canary is accepted, so corrected files are found.
  const Resolution& resolution = canary.resolution;
  const bool is_retried = !plan.canary.is_ready && !tally.is_running && !resolution.is_running;
  const bool resolves = tally.asked > 0 && (is_fresh || (is_retried && resolution.next_at <= now));
  if (resolves) {
    plan.resolves.push_back({.track = Track::kCanary,
                             .version = world.canary.version,
                             .interval = kCanaryRoundPeriod,
                             .request = world.source.request,
                             .is_fresh = is_fresh});
  } else if (is_retried && tally.asked > 0) {
    wake_at(plan, resolution.next_at);
  }
  const bool loads = !resolves && !resolution.is_running && !canary.tried.revision.empty() &&
                     (!resolution.failure || plan.canary.is_ready);
  const TrialRound::Period period = [](const auto& /*worker*/, const auto& /*copy*/) {
    return kCanaryRoundPeriod;
  };
  round.finish(plan, loads ? period : nullptr).gateway_seen_at = seen_at;
}

}  // namespace dynamod::controllers::model
