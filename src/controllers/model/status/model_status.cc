#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "base/text/utf8.h"
#include "controllers/model/status/adapter_status.h"
#include "controllers/model/status/gone_source.h"
#include "controllers/model/status/idle_status.h"
#include "controllers/model/status/report.h"
#include "controllers/model/status/spares.h"
#include "controllers/model/status/status_pacing.h"
#include "controllers/model/status/status_size.h"
#include "kinds/model/assessment.h"
#include "kinds/model/reasons.h"
#include "kinds/model/serving.h"
#include "kinds/model/warnings.h"

namespace dynamod::controllers::model {

namespace {

using kube::ConditionStatus;

// No pod has this label. Kubernetes stops every HorizontalPodAutoscaler whose pods another one also
// selects, so the workers' own labels would disable the autoscaling of the workers.
constexpr std::string_view kScaleSelectorLabel = "dynamod.dev/model-uid";

// Release 0.5.0 may have left this condition.
constexpr std::string_view kFormerContentCondition = "ContentDiffers";

std::int32_t copies_in_largest_group(const ModelWorld& world) {
  std::map<std::uint64_t, std::int32_t> copies;
  std::int32_t most = 0;
  for (const EndpointView& endpoint : world.endpoints) {
    if (endpoint.is_endpoint) most = std::max(most, ++copies[endpoint.worker->group]);
  }
  return most;
}

// An autoscaler multiplies this number, so it leaves out substitutes, and the copies that only a
// frontend or an update of the workers needs.
std::int32_t scale_replicas(const ModelWorld& world) {
  const bool has_surplus = std::ranges::any_of(world.endpoints, [&](const EndpointView& one) {
    return one.worker->needs_every_copy ||
           one.worker->generation != world.endpoints.front().worker->generation;
  });
  const std::int32_t copies = copies_in_largest_group(world);
  if (!has_surplus && !world.placement->wants_substitutes && !world.placement->replaces_workers)
    return copies;
  return std::min(copies, static_cast<std::int32_t>(world.placement->copies));
}

// Returns whether dynamod.dev/retry still waits for the check of a version that loads on demand.
bool awaits_check(const ModelWorld& world, const ModelPlan& plan) {
  if (plan.goal.mode != Mode::kActive || !is_on_demand(*world.model) || world.source.lacks_agents ||
      !kinds::has_pending_retry(*world.model))
    return false;
  if (!plan.accepted) return !awaited_resolution(world, plan.goal.versions).failure;
  return kinds::is_served_on_demand(world.model->spec, plan.accepted) &&
         !plan.goal.versions.is_update && !plan.check.is_answered;
}

// Repeats each request that has been acted on, or that the model's state makes pointless.
void put_handled_requests(const ModelWorld& world, const ModelPlan& plan,
                          kinds::DynamoModelStatus& status) {
  // The files of a source that was gone may have returned, which the pending look will show.
  const bool stays_parked = plan.goal.mode == Mode::kParked && !world.source.look.is_pending;
  const bool is_handled = plan.goal.handles_request || stays_parked || stall(world);
  const auto handled = [&](std::string_view annotation, bool is_pending, std::string_view stored) {
    const std::string_view value = world.model->metadata.annotation(annotation);
    return value.empty() || is_pending ? stored : cut_utf8(value, kinds::kHandledRequestBytesMax);
  };
  status.last_handled_reconcile_at =
      handled(kinds::kReconcileAnnotation,
              (!world.source.request.empty() && !is_handled) || plan.canary.owes_answer,
              world.status().last_handled_reconcile_at);
  status.last_handled_retry =
      Text(handled(kinds::kRetryAnnotation,
                   (!world.source.retry.empty() && !is_handled) || awaits_check(world, plan),
                   world.status().last_handled_retry.view()));
}

// Returns the next status without its conditions.
kinds::DynamoModelStatus status_fields(const ModelWorld& world, const ModelPlan& plan,
                                       WallTime now) {
  const kinds::DynamoModel& model = *world.model;
  kinds::DynamoModelStatus status;
  if (world.discovery_failure) {
    // The workers cannot be observed, so the stored endpoints and their generation stay.
    status.endpoints = model.status.endpoints;
    status.outdated_endpoints = model.status.outdated_endpoints;
    status.observed_generation = model.status.observed_generation;
  } else {
    if (world.idle != kinds::IdleState::kIdle || plan.goal.mode == Mode::kDeleting)
      put_endpoints(world, plan, now, status);
    status.observed_generation = model.metadata.generation;
  }
  for (const kinds::ModelEndpoint& endpoint : status.endpoints) {
    status.ready_endpoints += endpoint.ready ? 1 : 0;
    status.lora_fallback_covered_endpoints += endpoint.lora_fallback_covered ? 1 : 0;
  }
  status.total_endpoints = static_cast<std::int32_t>(status.endpoints.size());
  status.served_by_spares = world.discovery_failure ? model.status.served_by_spares
                                                    : is_served_by_spares(world, plan, status);
  status.accepted = plan.accepted;
  status.gone = gone_source(world, plan.accepted, now);
  status.weights = model.status.weights;
  if (plan.canary.state != CanaryState::kNone) status.canary = plan.canary.status;
  put_adapter_status(world, status);
  if (world.placement) {
    status.selector = fmt::format("{}={}", kScaleSelectorLabel, model.metadata.uid);
    status.replicas = world.discovery_failure ? model.status.replicas : scale_replicas(world);
    if (world.idle == kinds::IdleState::kIdle) status.replicas = 0;
  }
  put_handled_requests(world, plan, status);
  return status;
}

void put_conditions(const ModelWorld& world, const ModelPlan& plan, const Readiness& endpoints,
                    WallTime now, kinds::DynamoModelStatus& status) {
  status.conditions = world.status().conditions;
  // Without a cause, the condition is removed.
  const auto put = [&](std::string_view type, std::optional<Obstacle> cause,
                       ConditionStatus value = ConditionStatus::kTrue) {
    if (!cause) {
      std::erase_if(status.conditions, [&](const auto& one) { return one.type == type; });
      return;
    }
    kube::set_condition(status.conditions,
                        {std::string(type), value, world.model->metadata.generation, now,
                         std::move(cause->reason), std::move(cause->message)},
                        now);
  };
  const bool is_observed = !world.discovery_failure;
  put(kinds::kEndpointsReadyCondition, endpoints.cause, endpoints.status);
  if (is_observed && world.services > 0) {
    put(kinds::kServicesFoundCondition, {{word_of(kinds::Reason::kServicesFound),
                                          fmt::format("Found {} service(s)", world.services)}});
  } else if (is_observed) {
    put(kinds::kServicesFoundCondition,
        {{word_of(kinds::Reason::kNoServicesFound),
          "No endpoint slices found for base model " + world.model->spec.base_model_name}},
        ConditionStatus::kFalse);
  }
  const std::optional<Obstacle> stalled = stall(world);
  const auto degraded = is_observed ? degradation(world, plan, status) : std::nullopt;
  const bool is_down =
      degraded && kinds::is_outage(degraded->reason) && endpoints.status == ConditionStatus::kTrue;
  if (stalled || is_down) {
    put(kinds::kReadyCondition, stalled ? stalled : degraded, ConditionStatus::kFalse);
  } else if (const std::optional<Readiness> weights = weights_readiness(status)) {
    put(kinds::kReadyCondition, weights->cause, weights->status);
  } else {
    put(kinds::kReadyCondition, endpoints.cause, endpoints.status);
  }
  put(kinds::kStalledCondition, stalled);
  if (is_observed) {
    put(kinds::kFetchFailedCondition, fetch_failure(world, plan));
    put(kFormerContentCondition, std::nullopt);
    put(kinds::kDegradedCondition, degraded);
  }
  std::optional<Obstacle> canary;
  if (status.canary) canary = canary_condition(world, plan.canary);
  const bool is_ready = plan.canary.is_ready();
  put(kinds::kCanaryReadyCondition, canary,
      is_ready ? ConditionStatus::kTrue : ConditionStatus::kFalse);
  if (canary) canary->message = "See the condition CanaryReady";
  put(kReconcilingCondition, is_ready ? std::nullopt : canary);
}

// Returns whether a condition has changed in a way that people and tools wait for, which makes the
// write urgent. The first ready endpoint is only progress. A canary's change is urgent if it has an
// event, which announce() decides.
bool has_turned(const kinds::DynamoModelStatus& before, const kinds::DynamoModelStatus& now) {
  const auto kind = [](std::string_view reason) {
    return reason == kinds::Reason::kNoReadyEndpoints ? to_string(kinds::Reason::kNotReady)
                                                      : reason;
  };
  const auto differs_in = [&](const kinds::DynamoModelStatus& other) {
    return [&](const kube::Condition& one) {
      if (one.type == kinds::kCanaryReadyCondition || one.type == kReconcilingCondition)
        return false;
      const kube::Condition* same = kube::find_condition(other.conditions, one.type);
      return same == nullptr || same->status != one.status ||
             kind(same->reason) != kind(one.reason);
    };
  };
  return std::ranges::any_of(now.conditions, differs_in(before)) ||
         std::ranges::any_of(before.conditions, differs_in(now));
}

// Returns until when the status write waits for a resolve or a trial, or nothing if it need not.
std::optional<SteadyTime> awaits_agent(const ModelWorld& world, const ModelPlan& plan,
                                       SteadyTime now) {
  const bool on_demand = is_on_demand(*world.model);
  if (plan.goal.mode != Mode::kActive || world.idle == kinds::IdleState::kIdle ||
      (on_demand && (world.placement->groups.empty() || world.placement->obstacle)))
    return std::nullopt;
  const Resolution& resolution = awaited_resolution(world, plan.goal.versions);
  SteadyTime since = plan.update.since;
  if (plan.update.state != UpdateTrial::State::kPending) {
    const bool resolves =
        plan.goal.versions.awaits_secret || (on_demand && plan.goal.versions.is_unresolved());
    if (resolution.failure || !resolves) return std::nullopt;
    since = resolution.since.value_or(now);
  }
  return now < since + kResolveQuietFor ? std::optional(since + kResolveQuietFor) : std::nullopt;
}

bool only_loads_are_missing(const kinds::DynamoModelStatus& status) {
  return status.ready_endpoints < status.total_endpoints &&
         std::ranges::all_of(
             status.endpoints,
             [](const kinds::ModelEndpoint& one) {
               return one.ready || one.reason == to_string(lora::EndpointReason::kLoading);
             });
}

}  // namespace

std::optional<Obstacle> stored_cause(const ModelWorld& world, std::string_view type) {
  const kube::Condition* stored = kube::find_condition(world.status().conditions, type);
  return stored == nullptr ? std::nullopt
                           : std::optional(Obstacle{stored->reason, stored->message});
}

std::optional<Obstacle> current_cause(const ModelWorld& world, std::string_view type) {
  const kube::Condition* stored = kube::find_condition(world.status().conditions, type);
  const bool is_current =
      stored != nullptr && stored->observed_generation == world.model->metadata.generation;
  return is_current ? stored_cause(world, type) : std::nullopt;
}

ModelReport report_model(const ModelWorld& world, const ModelPlan& plan, PlanTime now,
                         const Announced& before) {
  const kinds::DynamoModelStatus& stored = world.status();
  const WallTime second = std::chrono::floor<std::chrono::seconds>(now.wall);
  ModelReport report;
  report.announced = before;
  // A declared model that replaces a folder's adapter is no fault, so nothing is reported.
  if (world.yields_name && plan.goal.mode != Mode::kDeleting) {
    report.status = stored;
    report.premature = true;
    return report;
  }
  kinds::DynamoModelStatus& status = report.status = status_fields(world, plan, second);
  const Readiness ready = readiness(world, plan, status);
  put_conditions(world, plan, ready, second, status);
  const bool is_resting = put_idle_status(world, plan, second, status);
  status.declined_revision = declined_revision(world, plan, status);
  for (const std::optional<Failure>* failure :
       {&world.canary.resolution.failure, &world.source.look.failure, &world.source.read.failure,
        &awaited_resolution(world, plan.goal.versions).failure}) {
    if (*failure) status.source_cause = lora::word_of((*failure)->cause);
  }
  // The operator forgets a refused read once it is reported.
  if (status.source_cause.empty() && !world.source.read.since &&
      kube::is_condition_true(status.conditions, kinds::kFetchFailedCondition))
    status.source_cause = stored.source_cause;

  const bool is_first = stored.conditions.empty();
  report.just_began = is_first && !plan.awaits_witness && only_loads_are_missing(status);
  report.urgent = plan.awaits_witness || plan.awaits_status || plan.goal.handles_request ||
                  stored.accepted != status.accepted || stored.gone != status.gone ||
                  stored.declined_revision != status.declined_revision ||
                  stored.last_handled_reconcile_at != status.last_handled_reconcile_at ||
                  stored.last_handled_retry != status.last_handled_retry ||
                  !routes_alike(stored.canary, status.canary) ||
                  stored.served_by_spares != status.served_by_spares ||
                  kinds::warnings_of(stored) != kinds::warnings_of(status) ||
                  stored.observed_generation != status.observed_generation ||
                  (!is_resting && has_turned(stored, status));
  if (world.is_lora() && !world.discovery_failure) {
    report.recheck_at = awaits_agent(world, plan, now.steady);
    report.premature =
        (world.awaits_worker() && !is_first) || report.recheck_at ||
        (plan.goal.mode != Mode::kDeleting && world.placement && world.placement->is_provisional);
  }
  if (!report.premature) announce(world, plan, is_resting ? Readiness() : ready, now, report);
  // Messages are shortened last, so that events have the whole text. Those of an invalid spec are
  // never shortened, because the user must read all its problems.
  const auto& rejection = world.canary.rejection;
  const bool is_valid =
      world.problems.empty() && !(rejection && rejection->reason == kinds::Reason::kInvalidSpec);
  if (is_on_demand(*world.model) && is_valid) fit_on_demand_status(status);
  return report;
}

}  // namespace dynamod::controllers::model
