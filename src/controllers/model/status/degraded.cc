// A message starts with the worker's reason and ends with the cure. It stays for as long as that
// reason does, because the workers' own words differ from one attempt to the next.
#include "controllers/model/status/degraded.h"

#include <algorithm>
#include <array>
#include <optional>

#include <fmt/format.h>

#include "controllers/model/status/source_status.h"
#include "kinds/model/assessment.h"
#include "kube/condition.h"

namespace dynamod::controllers::model {

namespace {

using lora::EndpointReason;

std::string_view cure_for(EndpointReason reason) {
  switch (reason) {
    case EndpointReason::kSourceChanged:
      return "restore the files, or accept the new ones: give the annotation dynamod.dev/reconcile "
             "a "
             "new value";
    case EndpointReason::kSourceNotFound:
    case EndpointReason::kDigestMismatch:
      return "restore the files, or change spec.source";
    case EndpointReason::kSourceDenied:
      return "renew the credentials, or change spec.source.secretRef";
    case EndpointReason::kSourceUnavailable:
    case EndpointReason::kTimeout:
      return "it recovers when the source answers again";
    case EndpointReason::kCapacityExceeded:
      return "make room in the agents' caches";
    case EndpointReason::kFollowerFailed:
      return "check that follower's agent and disk";
    default:
      return "see the worker's log, or change spec.source";
  }
}

Obstacle explain(std::string_view reason, const Failure& failure, std::string_view cure) {
  return {std::string(reason),
          fmt::format("{}: {}; {}", to_string(failure.reason), failure.message, cure)};
}

std::optional<Obstacle> stored_degradation(const kinds::DynamoModel& model) {
  const kube::Condition* stored =
      kube::find_condition(model.status.conditions, kinds::kDegradedCondition);
  if (stored == nullptr) return std::nullopt;
  return Obstacle{stored->reason, stored->message};
}

std::optional<Obstacle> check_finding(const ModelWorld& world, const CheckResult& check) {
  using State = CheckResult::State;
  const std::string_view cure = cure_for(check.failure.reason);
  switch (check.state) {
    case State::kPassing:
      break;
    case State::kUnknown: {
      std::optional<Obstacle> stored = stored_degradation(*world.model);
      return stored && stored->reason != kinds::reason::kUpdateFailed ? stored : std::nullopt;
    }
    case State::kSomeLoadsFailing:
      return explain(kinds::reason::kSomeLoadsFailing, check.failure,
                     fmt::format("only workers that have the files serve it; {}", cure));
    case State::kLoadsFailing:
      return explain(kinds::reason::kLoadsFailing, check.failure, cure);
    case State::kRequestsFailing:
      return explain(kinds::reason::kRequestsFailing, check.failure,
                     "see the engine's log, or run `kubectl dynamo rollout undo`");
  }
  return std::nullopt;
}

// One sick worker among several is reported on its pod, and not here.
std::optional<Obstacle> sick_holders(const ModelWorld& world, const ModelPlan& plan) {
  if (kinds::is_served_on_demand(*world.model, plan.accepted)) return std::nullopt;
  const EndpointView* sick = nullptr;
  for (std::size_t i = 0; i < world.endpoints.size(); ++i) {
    const EndpointView& endpoint = world.endpoints[i];
    if (plan.verdicts[i].loaded == Loaded::kNo || !endpoint.pod_ready) continue;
    if (!endpoint.traits.is_sick) return std::nullopt;
    if (sick == nullptr) sick = &endpoint;
  }
  if (sick == nullptr) return std::nullopt;
  return explain(kinds::reason::kRequestsFailing,
                 {EndpointReason::kTimeout,
                  sick->pod_name.str() + ": every engine that holds it is stalled or paused"},
                 "resume or restart them");
}

std::optional<Failure> update_failure(const ModelWorld& world, const ModelPlan& plan) {
  const Versions& versions = plan.versions;
  if (plan.update.state == UpdateTrial::State::kFailed) return plan.update.failure;
  if (world.source.resolution.failure && (versions.is_unresolved() || versions.awaits_secret))
    return world.source.resolution.failure;
  for (std::size_t i = 0; i < world.endpoints.size(); ++i) {
    const std::optional<Failure>& failure = plan.verdicts[i].failure;
    if (failure && world.endpoints[i].should_hold && !plan.verdicts[i].covered)
      return Failure{failure->reason, world.endpoints[i].pod_name.str() + ": " + failure->message};
  }
  return std::nullopt;
}

std::optional<Obstacle> failed_update(const ModelWorld& world, const ModelPlan& plan,
                                      const kinds::DynamoModelStatus& status) {
  const kinds::DynamoModel& model = *world.model;
  if (!plan.accepted || is_halted(world) || !world.problems.empty()) return std::nullopt;
  const bool is_on_demand = kinds::is_served_on_demand(model, plan.accepted);
  const bool serves_previous =
      status.outdated_endpoints > 0 ||
      (is_on_demand &&
       compare(from_status(*plan.accepted), plan.versions.wanted) != Match::kSame) ||
      (plan.versions.awaits_secret && (is_on_demand || status.ready_endpoints > 0));
  if (!serves_previous) return std::nullopt;

  if (const std::optional<Failure> failure = update_failure(world, plan)) {
    if (plan.versions.awaits_secret && failure->reason == EndpointReason::kSourceUnavailable) {
      return explain(kinds::reason::kUpdateFailed, *failure,
                     "the previous Secret stays in use until the source answers to the new one");
    }
    return explain(
        kinds::reason::kUpdateFailed, *failure,
        plan.versions.awaits_secret
            ? "the previous Secret stays in use; correct spec.source.secretRef or its Secret"
            : "the previous version serves; correct spec.source, or run `kubectl dynamo "
              "rollout undo`");
  }
  // A restart forgets failures. The update has not succeeded since, or nothing older would serve.
  const kube::Condition* stored =
      kube::find_condition(model.status.conditions, kinds::kDegradedCondition);
  const bool holds = stored != nullptr && stored->reason == kinds::reason::kUpdateFailed &&
                     stored->observed_generation == model.metadata.generation &&
                     !has_unreported_request(model) &&
                     status.ready_endpoints <= model.status.ready_endpoints;
  return holds ? stored_degradation(model) : std::nullopt;
}

// A model that has served has lost its last kept copy, and workers fail to load another.
std::optional<Obstacle> lost_copies(const ModelWorld& world, const ModelPlan& plan,
                                    const kinds::DynamoModelStatus& status) {
  const auto& record = world.history.record;
  if (!record || !(record->served || record->last_good) ||
      kinds::is_served_on_demand(*world.model, plan.accepted) ||
      status.ready_endpoints + status.outdated_endpoints > 0)
    return std::nullopt;
  const std::optional<Failure> failure = update_failure(world, plan);
  if (!failure) return std::nullopt;
  return explain(kinds::reason::kLoadsFailing, *failure, cure_for(failure->reason));
}

bool is_outage(const std::optional<Obstacle>& found) {
  return found && kinds::is_outage(found->reason);
}

std::string_view cause_of(const Obstacle& obstacle) {
  return std::string_view(obstacle.message).substr(0, obstacle.message.find(':'));
}

}  // namespace

void put_degraded(const ModelWorld& world, const ModelPlan& plan, WallTime now,
                  kinds::DynamoModelStatus& status) {
  const kinds::DynamoModel& model = *world.model;
  if (world.discovery_failure) return;
  std::optional<Obstacle> found;
  if (plan.accepted) {
    found = sick_holders(world, plan);
    if (!found) found = lost_copies(world, plan, status);
    if (!found) found = check_finding(world, plan.check);
    if (auto update = is_outage(found) ? std::nullopt : failed_update(world, plan, status))
      found = std::move(update);
  }
  const std::optional<Obstacle> stored = stored_degradation(model);
  if (found && stored && found->reason == stored->reason && cause_of(*found) == cause_of(*stored) &&
      model.status.observed_generation == model.metadata.generation)
    found = stored;
  put_problem(model, kinds::kDegradedCondition, found, now, status);

  const auto ready =
      std::ranges::find(status.conditions, kinds::kReadyCondition, &kube::Condition::type);
  if (!is_outage(found) || ready->status != kube::ConditionStatus::kTrue) return;
  const kube::Condition* before = kube::find_condition(model.status.conditions, ready->type);
  const bool was_false = before != nullptr && before->status == kube::ConditionStatus::kFalse;
  ready->last_transition_time = was_false ? before->last_transition_time : now;
  ready->status = kube::ConditionStatus::kFalse;
  ready->reason = found->reason;
  ready->message = found->message;
}

bool changes_health(const kinds::DynamoModelStatus& stored, const kinds::DynamoModelStatus& next) {
  if (stored.observed_generation != next.observed_generation || stored.accepted != next.accepted)
    return false;
  return std::ranges::any_of(
      std::array{kinds::kDegradedCondition, kinds::kFetchFailedCondition},
      [&](std::string_view type) {
        const kube::Condition* before = kube::find_condition(stored.conditions, type);
        const kube::Condition* after = kube::find_condition(next.conditions, type);
        return before == nullptr || after == nullptr ? before != after : *before != *after;
      });
}

}  // namespace dynamod::controllers::model
