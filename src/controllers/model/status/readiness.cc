// Chooses the reason for EndpointsReady, which Ready usually repeats. Causes are checked in the
// order in which a user has to deal with them.
#include <algorithm>
#include <map>
#include <span>
#include <utility>

#include <fmt/format.h>

#include "controllers/model/status/gone_source.h"
#include "controllers/model/status/status_parts.h"
#include "kinds/model/reasons.h"
#include "kinds/model/serving.h"
#include "protocol/weights/orders.h"

namespace dynamod::controllers::model {

namespace {

using kube::ConditionStatus;

constexpr std::size_t kPodsInMessage = 3;

// This applies only to OnDemand models. The endpoints of a Replicas model report it themselves.
bool awaits_source(const ModelWorld& world, const ModelPlan& plan) {
  return is_on_demand(*world.model) &&
         (plan.goal.versions.is_unresolved() || plan.goal.versions.awaits_secret);
}

// No user waits for an update that polling has found, and the accepted version serves meanwhile.
bool is_unattended(const ModelWorld& world) {
  return !world.is_edited() && !kinds::has_pending_proposal(*world.model) &&
         !world.model->spec.source->interval.empty() &&
         kube::is_condition_true(world.status().conditions, kinds::kEndpointsReadyCondition);
}

Readiness failed(const Failure& failure, std::string_view effect) {
  return {{std::string(to_string(failure.reason)),
           fmt::format("{}: {}", effect, message_with_pod(failure))},
          Scope::kModel};
}

// A copy that is being replaced counts until it goes, so a move does not change the conditions.
bool has_all_copies(const ModelWorld& world, const ModelPlan& plan) {
  std::map<std::uint64_t, std::size_t> ready;
  for (const EndpointPlan& one : plan.endpoints) {
    if (one.remaining() == Loaded::kOther && one.view.should_hold) return false;
    if (one.worker.needs_every_copy && one.worker.pod_ready && one.view.should_hold &&
        !one.is_ready() && !one.is_covered())
      return false;
    if (one.is_ready() || one.is_covered()) ++ready[one.worker.group];
  }
  return std::ranges::all_of(world.placement->groups, [&](std::uint64_t group) {
    const auto small = world.placement->small_groups.find(group);
    return ready[group] >=
           (small == world.placement->small_groups.end() ? world.placement->copies : small->second);
  });
}

// Returns whether a copy would be unloaded if the model were active.
bool has_surplus_copies(const ModelWorld& world) {
  std::map<std::uint64_t, std::size_t> assigned;
  for (const EndpointView& one : world.endpoints) {
    if (one.should_hold && !one.worker->needs_every_copy && !one.worker->is_next_to_stop &&
        ++assigned[one.worker->group] > world.placement->copies)
      return true;
  }
  return false;
}

bool has_pending_change(const ModelWorld& world, const ModelPlan& plan) {
  const kinds::PlacementPolicy policy = world.model->spec.policy();
  return awaits_source(world, plan) ||
         (is_on_demand(*world.model) && (!plan.accepted || plan.goal.versions.is_update)) ||
         (plan.accepted && plan.accepted->policy.value_or(policy) != policy) ||
         !has_all_copies(world, plan) || has_surplus_copies(world);
}

Readiness unresolved(const SourceView& source, const Resolution& awaited) {
  if (source.version.needs_agent && !source.has_resolver) {
    return {{word_of(kinds::Reason::kAgentRequired),
             "This source needs the dynamod agent: add it to the workers' pods"},
            Scope::kModel};
  }
  if (!awaited.failure)
    return {{word_of(kinds::Reason::kResolving), "An agent is checking the source"}};
  return failed(*awaited.failure, "The source cannot be used");
}

Readiness placed_and_ready(const ModelWorld& world) {
  const PlacementView& view = *world.placement;
  Obstacle cause{word_of(kinds::Reason::kEndpointsDiscovered),
                 fmt::format("Loaded on {} worker(s) of base model {}", view.copies,
                             world.model->spec.base_model_name)};
  if (is_on_demand(*world.model)) {
    cause = {word_of(kinds::Reason::kOnDemand), "Loaded when a request needs it"};
    if (view.copies > 0) {
      cause.message += fmt::format(", and kept on {}{} worker(s)",
                                   view.small_groups.empty() ? "" : "up to ", view.copies);
    }
  }
  if (view.copies > 0 && view.groups.size() > 1) cause.message += ", in each role and graph";
  const auto keeps_all = [](const EndpointView& one) { return one.worker->falls_back_unchecked(); };
  if (std::ranges::any_of(world.endpoints, keeps_all))
    cause.message += ", and on every worker that runs Dynamo before 1.5 without a gateway";
  if (view.is_everywhere) cause.message = "Loaded on every worker, as Dynamo before 1.3 requires";
  if (view.routing == Routing::kAssumed) {
    cause.message +=
        "; the frontend could not be checked: it needs DYN_LORA_ENABLED=true and "
        "DYN_LORA_ALLOCATION_ENABLED=false";
  }
  return {std::move(cause), Scope::kExpected, ConditionStatus::kTrue};
}

// Returns the readiness of a Replicas or OnDemand model, or nothing where the wording for the
// policy All fits: there is no worker, or a kept copy is not ready.
std::optional<Readiness> of_placement(const ModelWorld& world, const ModelPlan& plan) {
  const PlacementView& view = *world.placement;
  if (view.unrevoked && plan.deletion.debts.empty()) {
    const std::string pods = unrevoked_text(world);
    return {{{word_of(kinds::Reason::kNoReadyEndpoints),
              "Waiting for agents to confirm the deletion" + (pods.empty() ? "" : ": " + pods)}}};
  }
  if (view.groups.empty()) return std::nullopt;
  if (plan.goal.mode == Mode::kDeleting || stall(world)) {
    if (std::ranges::any_of(world.endpoints, &EndpointView::is_endpoint)) return std::nullopt;
    return {{{word_of(kinds::Reason::kNoReadyEndpoints), "No copy is kept"}}};
  }
  if (view.obstacle) return {{*view.obstacle, Scope::kBase}};
  if (world.model->spec.suspend && has_pending_change(world, plan)) {
    return {{{word_of(kinds::Reason::kSuspended),
              "The copies are not as the spec says, and stay as they are until spec.suspend is "
              "removed"}}};
  }
  if (awaits_source(world, plan))
    return unresolved(world.source, awaited_resolution(world, plan.goal.versions));
  if (plan.update.holds_back() && !is_unattended(world)) {
    if (plan.update.state == UpdateTrial::State::kFailed)
      return failed(trial_failure(plan.update), "The new version cannot be loaded");
    return {{{word_of(kinds::Reason::kLoading),
              "A worker loads the new version, and the previous one serves until then"}}};
  }
  if (view.shortage) return {{*view.shortage, Scope::kModel}};
  if (kinds::wants_no_copies(world.model->spec))
    return {{{word_of(kinds::Reason::kScaledToZero), "spec.placement.replicas is 0"}}};
  return has_all_copies(world, plan) ? std::optional(placed_and_ready(world)) : std::nullopt;
}

// Returns a message prefix such as "1 of 3 updated, paused: ...; ", or "" outside a rollout.
std::string rollout_text(const ModelWorld& world, const ModelPlan& plan) {
  const std::optional<Applied>& applied = plan.write_applied ? plan.write_applied : world.applied;
  bool is_rolling = applied && !applied->from.value_or("").empty();
  std::size_t total = 0;
  std::size_t updated = 0;
  std::vector<Failure> pause;
  for (const EndpointPlan& one : plan.endpoints) {
    is_rolling |= one.step() == Step::kReload || one.adapter.runs(Operation::Kind::kReload);
    if (!one.is_in_rollout()) continue;
    ++total;
    updated += one.loaded == Loaded::kWanted ? 1 : 0;
    if (auto failure = pause.empty() ? failure_of(one) : std::nullopt) pause = {*failure};
  }
  if (plan.goal.mode != Mode::kActive || !is_rolling || updated == total) return "";
  return fmt::format("{} of {} updated{}; ", updated, total,
                     pause.empty() ? "" : ", paused: " + failures_text(pause));
}

Readiness of_endpoints(const ModelWorld& world, const ModelPlan& plan,
                       const kinds::DynamoModelStatus& status) {
  const std::string& base = world.model->spec.base_model_name;
  const std::int32_t ready = status.ready_endpoints;
  if (status.total_endpoints == 0 || (world.placement && world.placement->groups.empty())) {
    std::string message = "No endpoint slices found for base model " + base;
    if (world.served) message += "; " + explain_no_endpoints(base, *world.served);
    return {{word_of(kinds::Reason::kNoEndpoints), std::move(message)}, Scope::kEndpoints};
  }
  if (ready > 0 && ready + status.lora_fallback_covered_endpoints == status.total_endpoints) {
    return {{word_of(kinds::Reason::kEndpointsDiscovered),
             fmt::format("Discovered {} ready endpoints for base model {}", ready, base)},
            Scope::kEndpoints,
            ConditionStatus::kTrue};
  }
  std::string message = fmt::format("Found {} ready endpoint(s) out of {} total: {}", ready,
                                    status.total_endpoints, rollout_text(world, plan));
  if (status.outdated_endpoints > 0)
    message += fmt::format("{} still serve the old source; ", status.outdated_endpoints);
  std::vector<Failure> unready;
  for (const kinds::ModelEndpoint& one : status.endpoints) {
    if (one.ready || one.lora_fallback_covered || unready.size() == kPodsInMessage) continue;
    unready.push_back({*lora::parse_endpoint_reason(one.reason), one.message.str(), one.pod_name});
  }
  return {
      {ready == 0 ? word_of(kinds::Reason::kNoReadyEndpoints) : word_of(kinds::Reason::kNotReady),
       message + failures_text(unready)},
      Scope::kEndpoints};
}

Readiness of_wanted_version(const ModelWorld& world, const ModelPlan& plan,
                            const kinds::DynamoModelStatus& status) {
  if (world.refusal) return {*world.refusal, Scope::kModel};
  if (plan.listing.holds_back() && status.ready_endpoints == status.total_endpoints)
    return {{word_of(kinds::Reason::kLoading),
             "The previous version serves until Dynamo's frontend lists the new one"}};
  std::optional<Readiness> placed = world.placement ? of_placement(world, plan) : std::nullopt;
  return placed ? *std::move(placed) : of_endpoints(world, plan, status);
}

// status.gone stays until another version is accepted, but commands wait for that update and need
// its progress or its failure.
Readiness of_gone_model(const ModelWorld& world, const ModelPlan& plan,
                        const kinds::DynamoModelStatus& status) {
  if (plan.goal.mode != Mode::kActive || !plan.goal.versions.is_update)
    return {{word_of(kinds::Reason::kSourceGone), gone_message(world)}, Scope::kModel};
  Readiness update = of_wanted_version(world, plan, status);
  if (update.status != ConditionStatus::kTrue && update.cause.reason != kinds::Reason::kLoading)
    return update;
  return {{word_of(kinds::Reason::kLoading),
           "Its source was gone, so it is not served until the new version is loaded"}};
}

}  // namespace

Readiness readiness(const ModelWorld& world, const ModelPlan& plan,
                    const kinds::DynamoModelStatus& status) {
  if (world.discovery_failure) {
    return {{word_of(kinds::Reason::kEndpointDiscoveryFailed), world.discovery_failure->message},
            Scope::kEndpoints,
            ConditionStatus::kUnknown};
  }
  if (kinds::is_parked(world.model->metadata) && plan.goal.mode == Mode::kParked)
    return {{word_of(kinds::Reason::kKept), "It keeps its version, and is not served"}};
  return status.gone ? of_gone_model(world, plan, status) : of_wanted_version(world, plan, status);
}

std::optional<Readiness> weights_readiness(const kinds::DynamoModelStatus& status) {
  if (!status.weights || status.weights->reason.empty()) return std::nullopt;
  Readiness ready{{status.weights->reason, status.weights->message}};
  if (ready.cause.reason != to_string(weights::Reason::kVerified)) return ready;
  // Workers without a modelRef do not count as endpoints.
  ready.status = ConditionStatus::kTrue;
  return status.total_endpoints == 0 ? std::optional(ready) : std::nullopt;
}

std::optional<Obstacle> stall(const ModelWorld& world) {
  if (world.model->metadata.deleting()) return std::nullopt;
  if (!world.problems.empty())
    return {{word_of(kinds::Reason::kInvalidSpec), kube::problems_text(world.problems)}};
  if (const auto& weights = world.status().weights;
      weights && weights->reason == to_string(weights::Reason::kPinConflict))
    return {{weights->reason, weights->message}};
  if (world.conflict_name) {
    return {{word_of(kinds::Reason::kNameConflict),
             fmt::format("modelName \"{}\" has the same lora_id as \"{}\" of DynamoModel {}, so "
                         "Dynamo's workers would answer both with one adapter: choose another "
                         "modelName",
                         world.name(), *world.conflict_name, *world.conflict_owner)}};
  }
  if (world.conflict_owner) {
    return {{word_of(kinds::Reason::kNameConflict),
             fmt::format("modelName \"{0}\" on base model {1} belongs to DynamoModel {2} (Dynamo's "
                         "workers also confuse names that differ only in case, punctuation or "
                         "non-ASCII letters): choose another modelName or delete {2}",
                         world.name(), world.model->spec.base_model_name, *world.conflict_owner)}};
  }
  if (!world.source.denial) return std::nullopt;
  return {
      {word_of(kinds::Reason::kSourceDenied), "spec.source is denied: " + *world.source.denial}};
}

Failure trial_failure(const UpdateTrial& trial) {
  return trial.failure.value_or(
      Failure{lora::EndpointReason::kLoadFailed,
              "its load has ended two engines, so it is tried again only after an edit or a new "
              "value of dynamod.dev/retry"});
}

std::string failures_text(const std::vector<Failure>& failures) {
  std::string text;
  for (const Failure& one : std::span(failures).first(std::min(failures.size(), kPodsInMessage))) {
    text += fmt::format("{}{}: {}{}{}", text.empty() ? "" : "; ", one.pod.view(),
                        to_string(one.reason), one.message.empty() ? "" : ": ", one.message);
  }
  return text;
}

std::string unrevoked_text(const ModelWorld& world) {
  std::string text;
  for (const Text& pod : world.placement->unrevoked.value_or(std::vector<Text>()))
    text += (text.empty() ? "" : ", ") + pod.str();
  return text;
}

}  // namespace dynamod::controllers::model
