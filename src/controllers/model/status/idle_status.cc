#include "controllers/model/status/idle_status.h"

#include <algorithm>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/system/clock.h"
#include "controllers/model/planning/model_plan.h"
#include "controllers/model/state/placement_view.h"
#include "controllers/model/state/worker_view.h"
#include "controllers/model/state/world.h"
#include "controllers/model/status/status_parts.h"
#include "kinds/model/assessment.h"
#include "kinds/model/canary.h"
#include "kinds/model/dynamo_model.h"
#include "kinds/model/reasons.h"
#include "kinds/model/serving.h"
#include "kinds/names.h"
#include "kinds/worker/idle_state.h"
#include "kube/condition.h"
#include "protocol/lora/reason.h"

namespace dynamod::controllers::model {

namespace {

using kinds::IdleState;
using kinds::Outlook;
using kinds::Reason;

// Returns whether the waking workers have come far enough that `found` says something about the
// model. A failure of the model needs one worker. A lack of workers or slots needs all of them.
bool is_conclusive(const ModelWorld& world, const kinds::Assessment& found) {
  const bool lacks_slots = found.reason == Reason::kCapacityExceeded && found.pod.empty();
  if (found.outlook() >= Outlook::kRetried && !lacks_slots) {
    // The interval may be about to replace a revision that was overwritten meanwhile.
    const SourceView& source = world.source;
    if (source.look.is_pending || source.read.is_running ||
        (source.look.state == SourceState::kChanged && !source.read.failure))
      return false;
    return !world.is_lora() || std::ranges::any_of(*world.workers, &WorkerView::takes_trials);
  }
  const auto is_starting = [](const WorkerView& one) {
    return !one.terminating &&
           (!one.pod_ready || !one.is_in_service || one.is_awaited() || one.awaits_gateway);
  };
  return found.health != kinds::Health::kProgressing &&
         std::ranges::any_of(*world.workers, &WorkerView::is_in_service) &&
         std::ranges::none_of(*world.workers, is_starting);
}

bool hides_status(const ModelWorld& world, const kinds::Assessment& found,
                  const kinds::Assessment& before) {
  if (found.is_ready()) return false;
  if (world.idle == IdleState::kIdle) return true;
  if (world.idle == IdleState::kWaking) return !is_conclusive(world, found);
  // The workers count as awake before a late pod has loaded its copies.
  return before.ready != nullptr && kinds::is_idle_or_waking(before.ready->reason) &&
         found.health == kinds::Health::kProgressing && found.outlook() == Outlook::kProgress;
}

// Returns whether the stored status says nothing about what the model now asks of a worker.
bool has_untried_change(const ModelWorld& world) {
  const kube::Condition* ready =
      kube::find_condition(world.status().conditions, kinds::kReadyCondition);
  const bool was_parked =
      ready != nullptr && (ready->reason == Reason::kKept || ready->reason == Reason::kSourceGone);
  return world.is_edited() || kinds::has_pending_request(*world.model) || was_parked ||
         kube::is_condition_true(world.status().conditions, kinds::kStalledCondition);
}

Readiness resting_readiness(const ModelWorld& world, const kinds::Assessment& before) {
  const kinds::DynamoModel& model = *world.model;
  Readiness ready{{word_of(Reason::kWaking), "The workers are starting, and requests wait"},
                  Scope::kExpected,
                  kube::ConditionStatus::kTrue};
  if (world.idle == IdleState::kIdle)
    ready.cause = {word_of(Reason::kIdle), "The workers are idle, and a request starts them"};
  const Readiness untried{
      {word_of(Reason::kWaking), "The workers are starting, to act on its spec"}};
  if (!world.is_lora()) {
    const bool is_untried =
        has_untried_change(world) || (!before.is_ready() && before.outlook() == Outlook::kProgress);
    return is_untried ? untried : ready;
  }
  if (kinds::wants_no_copies(model.spec))
    return {{word_of(Reason::kScaledToZero), "spec.placement.replicas is 0"}};
  // New workers load a suspended model only for requests.
  if (model.spec.suspend && !kinds::is_served_on_demand(model.spec, model.status.accepted))
    return {{word_of(Reason::kSuspended), "No worker loads it until spec.suspend is removed"}};
  if (before.ready == nullptr || (has_untried_change(world) && !model.spec.suspend)) return untried;
  if (before.is_ready()) return ready;
  if (model.spec.suspend && before.outlook() < Outlook::kRetried) return ready;
  if (before.ready->reason == Reason::kIdle) return {{before.ready->reason, before.ready->message}};
  if (before.outlook() == Outlook::kProgress) return untried;
  if (model.status.gone && before.outlook() < Outlook::kRetried) return untried;
  // The pods were missing or unknown, which is no failure of the model.
  if (before.outlook() == Outlook::kAwaitsPods || before.reason == Reason::kEndpointDiscoveryFailed)
    return world.history.record && world.history.record->served ? ready : untried;
  const std::string message =
      fmt::format("{}{}{}", before.pod, before.pod.empty() ? "" : ": ", before.message);
  if (!before.serves) return {{std::string(before.reason), message}};
  // A gateway would refuse requests if this reason were that of a failed load.
  return {{word_of(Reason::kIdle),
           fmt::format("Before the workers stopped: {}: {}", before.reason, message)}};
}

// Makes these conditions what they are in the stored status, whether present or absent.
void keep_conditions(const ModelWorld& world, std::initializer_list<std::string_view> types,
                     std::vector<kube::Condition>& conditions) {
  for (const std::string_view type : types) {
    const kube::Condition* stored = kube::find_condition(world.status().conditions, type);
    const auto place = std::ranges::find(conditions, type, &kube::Condition::type);
    if (place == conditions.end()) {
      if (stored != nullptr) conditions.push_back(*stored);
    } else if (stored == nullptr) {
      conditions.erase(place);
    } else {
      *place = *stored;
    }
  }
}

// Each step of a pod's start would otherwise rewrite every model. Listing the pod once is enough to
// admit a load on it (witness.h).
void keep_starting_endpoints(const ModelWorld& world, const ModelPlan& plan,
                             kinds::DynamoModelStatus& status) {
  const kinds::DynamoModelStatus& stored = world.status();
  constexpr auto kPod = &kinds::ModelEndpoint::pod_uid;
  if (plan.awaits_witness || plan.awaits_status || world.is_edited() ||
      kube::is_condition_true(stored.conditions, kinds::kEndpointsReadyCondition) ||
      status.ready_endpoints != stored.ready_endpoints ||
      status.outdated_endpoints != stored.outdated_endpoints ||
      !std::ranges::equal(status.endpoints, stored.endpoints, {}, kPod, kPod))
    return;
  status.endpoints = stored.endpoints;
  keep_conditions(world, {kinds::kEndpointsReadyCondition, kinds::kServicesFoundCondition},
                  status.conditions);
}

}  // namespace

bool put_idle_status(const ModelWorld& world, const ModelPlan& plan, WallTime now,
                     kinds::DynamoModelStatus& status) {
  const kinds::DynamoModel& model = *world.model;
  if (model.metadata.deleting() || world.discovery_failure || plan.goal.mode == Mode::kParked)
    return false;
  const kinds::Assessment before = kinds::assess(model);
  const kinds::Assessment found = kinds::assess(model, status);
  if (found.reason == Reason::kSourceGone || !hides_status(world, found, before)) return false;
  if (world.idle == IdleState::kWaking) keep_starting_endpoints(world, plan, status);
  if (stall(world)) return true;

  Readiness ready = resting_readiness(world, before);
  keep_conditions(world, {kinds::kReadyCondition, kinds::kDegradedCondition}, status.conditions);
  kube::set_condition(status.conditions,
                      {std::string(kinds::kReadyCondition), ready.status, model.metadata.generation,
                       now, std::move(ready.cause.reason), std::move(ready.cause.message)},
                      now);
  if (has_untried_change(world)) {
    std::erase_if(status.conditions,
                  [](const auto& one) { return one.type == kinds::kDegradedCondition; });
  } else if (plan.canary.cause == CanaryCause::kNoWorker &&
             !kube::is_condition_true(model.status.conditions, kinds::kCanaryReadyCondition)) {
    keep_conditions(world, {kinds::kCanaryReadyCondition, kReconcilingCondition},
                    status.conditions);
  }
  return true;
}

}  // namespace dynamod::controllers::model
