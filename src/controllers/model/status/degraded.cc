// Derives the condition Degraded. A message starts with the worker's reason and ends with the
// remedy. The stored message is kept while that reason stays the same, because workers word each
// attempt's error differently, and each change would cost a write.
#include <algorithm>
#include <optional>

#include <fmt/format.h>

#include "controllers/model/status/spares.h"
#include "controllers/model/status/status_parts.h"
#include "kinds/model/assessment.h"
#include "kinds/model/serving.h"

namespace dynamod::controllers::model {

namespace {

using lora::EndpointReason;

constexpr std::string_view kOnlySparesServe = "only copies that may be evicted still serve it";

std::string_view cure_for(EndpointReason reason) {
  switch (reason) {
    case EndpointReason::kSourceChanged:
      return "restore the files, or release the new ones with `kubectl dynamo set`, or with a new "
             "value of the annotation dynamod.dev/reconcile";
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
    case EndpointReason::kVolumeFailed:
      return "check that agent's cache volume and the node's disk";
    case EndpointReason::kFollowerFailed:
      return "check that follower's agent and disk";
    case EndpointReason::kSuspended:
      return "remove spec.suspend";
    default:
      return "see the worker's log, or change spec.source";
  }
}

Obstacle explain(std::string_view reason, Failure failure, std::string_view cure) {
  // The agent's own text ends with advice, which the cure would repeat.
  if (failure.reason == EndpointReason::kSourceChanged)
    failure.message = kinds::find_reason(to_string(failure.reason)).cause;
  return {std::string(reason),
          fmt::format("{}: {}; {}", to_string(failure.reason), message_with_pod(failure), cure)};
}

std::optional<Obstacle> check_finding(const ModelWorld& world, const ModelPlan& plan) {
  using State = CheckResult::State;
  const CheckResult& check = plan.check;
  const std::string_view cure = cure_for(check.failure.reason);
  switch (check.state) {
    case State::kPassing:
      break;
    case State::kUnknown: {
      std::optional<Obstacle> stored = stored_cause(world, kinds::kDegradedCondition);
      if (!stored || stored->reason == kinds::Reason::kUpdateFailed) return std::nullopt;
      // For kept copies, this reason comes from lost_copies(), and holds only while spares answer.
      const bool is_of_spares = stored->reason == kinds::Reason::kSomeLoadsFailing &&
                                !kinds::is_served_on_demand(world.model->spec, plan.accepted);
      return is_of_spares ? std::nullopt : stored;
    }
    case State::kSomeLoadsFailing:
      return explain(to_string(kinds::Reason::kSomeLoadsFailing), check.failure,
                     fmt::format("only workers that have the files serve it; {}", cure));
    case State::kLoadsFailing:
      return explain(to_string(kinds::Reason::kLoadsFailing), check.failure, cure);
    case State::kRequestsFailing:
      return explain(to_string(kinds::Reason::kRequestsFailing), check.failure,
                     "see the engine's log, or run `kubectl dynamo rollout undo`");
  }
  return std::nullopt;
}

// Reports a model whose holders are all stalled or paused. One sick worker among several is
// reported on its pod instead.
std::optional<Obstacle> sick_holders(const ModelWorld& world, const ModelPlan& plan) {
  if (kinds::is_served_on_demand(world.model->spec, plan.accepted)) return std::nullopt;
  const WorkerView* sick = nullptr;
  for (const EndpointPlan& one : plan.endpoints) {
    if (one.remaining() == Loaded::kNo || !one.worker.pod_ready) continue;
    if (!one.worker.traits.is_sick) return std::nullopt;
    if (sick == nullptr) sick = &one.worker;
  }
  if (sick == nullptr) return std::nullopt;
  return explain(
      to_string(kinds::Reason::kRequestsFailing),
      {EndpointReason::kTimeout, "every engine that holds it is stalled or paused", sick->pod_name},
      "resume or restart them");
}

std::optional<Failure> update_failure(const ModelWorld& world, const ModelPlan& plan) {
  const Versions& versions = plan.goal.versions;
  if (plan.update.state == UpdateTrial::State::kFailed) return trial_failure(plan.update);
  const Resolution& awaited = awaited_resolution(world, versions);
  if (awaited.failure && (versions.is_unresolved() || versions.awaits_secret))
    return awaited.failure;
  for (const EndpointPlan& one : plan.endpoints) {
    if (!one.view.should_hold || one.is_covered()) continue;
    if (std::optional<Failure> failure = failure_of(one)) return failure;
  }
  return std::nullopt;
}

// A version that was never loaded takes the files that its source has now. That is no failure, and
// gateways hold its requests until one is reported.
bool takes_present_files(const ModelWorld& world, const ModelPlan& plan) {
  if (!plan.accepted->digest.empty() || plan.check.state != CheckResult::State::kLoadsFailing ||
      plan.check.failure.reason != EndpointReason::kSourceChanged)
    return false;
  if (plan.goal.versions.is_update) return !update_failure(world, plan);
  const Resolution& read = world.source.read;
  return std::ranges::count(plan.agenda.resolutions, Track::kRead) > 0 && !read.failure &&
         read.revision.empty();
}

std::optional<Obstacle> failed_update(const ModelWorld& world, const ModelPlan& plan,
                                      const kinds::DynamoModelStatus& status) {
  const kinds::DynamoModel& model = *world.model;
  if (plan.goal.mode != Mode::kActive) return std::nullopt;
  if (plan.listing.state == Listing::State::kOverdue) {
    return explain(to_string(kinds::Reason::kUpdateFailed),
                   {EndpointReason::kTimeout, "the frontend does not list the new version",
                    plan.listing.frontends.front()},
                   "the previous version serves; see the logs of the frontend and the workers, or "
                   "run `kubectl dynamo rollout undo`");
  }
  const bool is_on_demand = kinds::is_served_on_demand(model.spec, plan.accepted);
  const bool serves_previous =
      status.outdated_endpoints > 0 ||
      (is_on_demand &&
       compare(from_status(*plan.accepted), plan.goal.versions.wanted) != Match::kSame) ||
      (plan.goal.versions.awaits_secret && (is_on_demand || status.ready_endpoints > 0));
  if (!serves_previous) return std::nullopt;

  if (const std::optional<Failure> failure = update_failure(world, plan)) {
    std::string cure = "the previous version serves; correct spec.source, or roll the model back";
    if (plan.goal.versions.awaits_secret) {
      cure = failure->reason == EndpointReason::kSourceUnavailable
                 ? "the previous Secret stays in use until the source answers to the new one"
                 : "the previous Secret stays in use; correct spec.source.secretRef or its Secret";
    } else if (failure->reason == EndpointReason::kVolumeFailed) {
      cure = fmt::format("the previous version serves; {}", cure_for(failure->reason));
    }
    return explain(to_string(kinds::Reason::kUpdateFailed), *failure, cure);
  }
  // A restart forgets failures. The update has not succeeded since, or nothing older would serve.
  std::optional<Obstacle> stored = current_cause(world, kinds::kDegradedCondition);
  const bool holds = stored && stored->reason == kinds::Reason::kUpdateFailed &&
                     !kinds::has_pending_request(model) && !plan.goal.versions.begins_update &&
                     status.ready_endpoints <= model.status.ready_endpoints;
  return holds ? stored : std::nullopt;
}

// Reports a model that once served, but has lost its last usable kept copy and cannot load another.
// Spares on other workers may still answer for it. That is no outage, but nothing replaces them.
std::optional<Obstacle> lost_copies(const ModelWorld& world, const ModelPlan& plan,
                                    const kinds::DynamoModelStatus& status) {
  const auto& record = world.history.record;
  if (!record || !(record->served || record->last_good) || !lacks_kept_copies(world, plan, status))
    return std::nullopt;
  const bool has_copy = status.ready_endpoints + status.outdated_endpoints > 0;
  const bool has_spares = status.served_by_spares;
  std::optional<Failure> failure = update_failure(world, plan);
  if ((has_copy || has_spares) && world.model->spec.suspend) {
    failure = {EndpointReason::kSuspended,
               fmt::format("no worker {} the accepted version", has_spares ? "keeps" : "holds")};
  }
  if (failure) {
    const std::string_view cure = cure_for(failure->reason);
    if (!has_spares) return explain(to_string(kinds::Reason::kLoadsFailing), *failure, cure);
    return explain(to_string(kinds::Reason::kSomeLoadsFailing), *failure,
                   fmt::format("{}; {}", kOnlySparesServe, cure));
  }
  // No load fails where no worker was assigned a copy. Without spares, Ready says all about that.
  const auto is_assigned = [&](bool prefills) {
    return std::ranges::any_of(plan.endpoints, [&](const EndpointPlan& one) {
      return one.worker.prefills() == prefills && one.view.should_hold;
    });
  };
  if (!has_spares || !world.placement || !world.placement->shortage ||
      in_each_role(world, is_assigned))
    return std::nullopt;
  const Obstacle& shortage = *world.placement->shortage;
  return Obstacle{word_of(kinds::Reason::kSomeLoadsFailing),
                  fmt::format("{}: {}; {}", shortage.reason, kOnlySparesServe, shortage.message)};
}

std::string_view cause_of(const Obstacle& obstacle) {
  return std::string_view(obstacle.message).substr(0, obstacle.message.find(':'));
}

}  // namespace

std::optional<Obstacle> degradation(const ModelWorld& world, const ModelPlan& plan,
                                    const kinds::DynamoModelStatus& status) {
  if (!plan.accepted || plan.goal.mode == Mode::kParked || status.gone) return std::nullopt;
  std::optional<Obstacle> found = sick_holders(world, plan);
  if (!found) found = lost_copies(world, plan, status);
  const bool lacks_usable_copy = found.has_value();
  if (!found && !takes_present_files(world, plan)) found = check_finding(world, plan);
  if (!found || !(lacks_usable_copy || kinds::is_outage(found->reason))) {
    if (auto update = failed_update(world, plan, status)) found = std::move(update);
  }
  const std::optional<Obstacle> stored = stored_cause(world, kinds::kDegradedCondition);
  const bool is_same = found && stored && found->reason == stored->reason &&
                       cause_of(*found) == cause_of(*stored) && !world.is_edited();
  return is_same ? stored : found;
}

}  // namespace dynamod::controllers::model
