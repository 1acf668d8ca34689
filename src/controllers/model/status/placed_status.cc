// The reasons of the condition Ready, in the order in which a user has to deal with them.
#include "controllers/model/status/placed_status.h"

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "controllers/model/status/source_status.h"

namespace dynamod::controllers::model {

namespace {

// No pod has this label. Kubernetes stops every HorizontalPodAutoscaler whose pods another one also
// selects, so the workers' own labels would disable the autoscaling of the workers.
constexpr std::string_view kScaleSelectorLabel = "dynamod.dev/model-uid";

bool is_stopped(const ModelWorld& world) {
  return world.model->metadata.deleting() || world.conflict_owner || !world.problems.empty() ||
         world.source.denial;
}

// The endpoints of a Replicas model report this themselves.
bool awaits_source(const ModelWorld& world, const ModelPlan& plan) {
  return is_on_demand(*world.model) &&
         (plan.versions.is_unresolved() || plan.versions.awaits_secret);
}

// Nobody waits for an update that an interval has found, and the accepted version serves meanwhile.
bool is_unattended(const kinds::DynamoModel& model) {
  return model.status.observed_generation == model.metadata.generation &&
         !has_unreported_request(model) && !model.spec.source->interval.empty() &&
         std::ranges::any_of(model.status.conditions, [](const kube::Condition& condition) {
           return condition.type == kinds::kEndpointsReadyCondition &&
                  condition.status == kube::ConditionStatus::kTrue;
         });
}

PlacedCondition trial_condition(const UpdateTrial& trial) {
  if (trial.state == UpdateTrial::State::kPending) {
    return {.reason = std::string(to_string(lora::EndpointReason::kLoading)),
            .message = "A worker loads the new version, and the previous one serves until then"};
  }
  return {.reason = std::string(to_string(trial.failure.reason)),
          .message = "The new version cannot be loaded: " + trial.failure.message,
          .scope = Scope::kModel};
}

// A copy that is being replaced counts until it goes, so a move does not change the conditions.
bool has_all_copies(const ModelWorld& world, const ModelPlan& plan) {
  std::map<std::uint64_t, std::size_t> ready;
  for (std::size_t i = 0; i < world.endpoints.size(); ++i) {
    const Verdict& verdict = plan.verdicts[i];
    if (verdict.loaded == Loaded::kOther && world.endpoints[i].should_hold) return false;
    if (verdict.ready || verdict.covered) ++ready[world.endpoints[i].group];
  }
  return std::ranges::all_of(world.placement->groups, [&](std::uint64_t group) {
    return ready[group] >= world.placement->copies;
  });
}

bool has_pending_change(const ModelWorld& world, const ModelPlan& plan) {
  const PlacementView& view = *world.placement;
  const auto assigned = std::ranges::count_if(world.endpoints, &EndpointView::should_hold);
  return awaits_source(world, plan) || (is_on_demand(*world.model) && plan.versions.is_update) ||
         !has_all_copies(world, plan) ||
         std::cmp_greater(assigned, view.copies * view.groups.size());
}

PlacedCondition unresolved_condition(const SourceView& source) {
  if (source.version.needs_agent && !source.has_resolver) {
    return {.reason = std::string(to_string(lora::EndpointReason::kAgentRequired)),
            .message = "This source needs a newer dynamod agent: upgrade the workers' agents",
            .scope = Scope::kModel};
  }
  const std::optional<Failure>& failure = source.resolution.failure;
  if (!failure) return {.reason = "Resolving", .message = "An agent is checking the source"};
  return {.reason = std::string(to_string(failure->reason)),
          .message = "The source cannot be used: " + failure->message,
          .scope = Scope::kModel};
}

PlacedCondition blocked_by(const Obstacle& obstacle, Scope scope) {
  return {.reason = obstacle.reason, .message = obstacle.message, .scope = scope};
}

PlacedCondition ready_condition(const ModelWorld& world) {
  const PlacementView& view = *world.placement;
  const std::string& base = world.model->spec.base_model_name;
  PlacedCondition condition{.is_ready = true};
  if (is_on_demand(*world.model)) {
    condition.reason = "OnDemand";
    condition.message = "Loaded when a request needs it";
    if (view.copies > 0)
      condition.message += fmt::format(", and kept on {} worker(s)", view.copies);
  } else {
    condition.reason = "EndpointsDiscovered";
    condition.message = fmt::format("Loaded on {} worker(s) of base model {}", view.copies, base);
  }
  if (view.copies > 0 && view.groups.size() > 1) condition.message += ", in each role";
  if (view.routing == Routing::kAssumed) {
    condition.message +=
        "; the frontend could not be checked: it needs DYN_LORA_ENABLED=true and "
        "DYN_LORA_ALLOCATION_ENABLED=false";
  }
  return condition;
}

}  // namespace

std::optional<PlacedCondition> placed_condition(const ModelWorld& world, const ModelPlan& plan) {
  const PlacementView& view = *world.placement;
  if (view.unrevoked && plan.unloading.empty()) {
    const std::string pods = unrevoked_text(world);
    return PlacedCondition{.reason = "NoReadyEndpoints",
                           .message = "Waiting for agents to confirm the deletion" +
                                      (pods.empty() ? "" : ": " + pods)};
  }
  if (view.groups.empty()) return std::nullopt;
  if (is_stopped(world)) {
    if (std::ranges::any_of(world.endpoints, &EndpointView::is_endpoint)) return std::nullopt;
    return PlacedCondition{.reason = "NoReadyEndpoints", .message = "No copy is kept"};
  }
  if (view.obstacle) return blocked_by(*view.obstacle, Scope::kBase);
  if (world.model->spec.suspend && has_pending_change(world, plan)) {
    return PlacedCondition{.reason = std::string(to_string(lora::EndpointReason::kSuspended)),
                           .message =
                               "The copies are not as the spec says, and stay as they are "
                               "until spec.suspend is removed"};
  }
  if (awaits_source(world, plan)) return unresolved_condition(world.source);
  if (plan.update.holds_back() && !is_unattended(*world.model)) return trial_condition(plan.update);
  if (view.shortage) return blocked_by(*view.shortage, Scope::kModel);
  if (view.copies == 0 && !is_on_demand(*world.model))
    return PlacedCondition{.reason = "ScaledToZero", .message = "spec.placement.replicas is 0"};
  if (!has_all_copies(world, plan)) return std::nullopt;
  return ready_condition(world);
}

std::string unrevoked_text(const ModelWorld& world) {
  std::string text;
  if (!world.placement->unrevoked) return text;
  for (const Text& pod : *world.placement->unrevoked)
    text += (text.empty() ? "" : ", ") + pod.str();
  return text;
}

void set_scale_fields(const ModelWorld& world, kinds::DynamoModelStatus& status) {
  status.selector = fmt::format("{}={}", kScaleSelectorLabel, world.model->metadata.uid);
  if (world.discovery_failure) {
    status.replicas = world.model->status.replicas;
    return;
  }
  std::map<std::uint64_t, std::int32_t> copies;
  for (const EndpointView& endpoint : world.endpoints) {
    if (endpoint.is_endpoint) status.replicas = std::max(status.replicas, ++copies[endpoint.group]);
  }
}

std::optional<SteadyTime> awaits_agent(const ModelWorld& world, const ModelPlan& plan,
                                       SteadyTime now) {
  if (is_stopped(world) || is_halted(world) || world.discovery_failure) return std::nullopt;
  if (is_on_demand(*world.model) && (world.placement->groups.empty() || world.placement->obstacle))
    return std::nullopt;
  const Resolution& resolution = world.source.resolution;
  SteadyTime since = plan.update.since;
  if (plan.update.state != UpdateTrial::State::kPending) {
    if (resolution.failure || !(awaits_source(world, plan) || plan.versions.awaits_secret))
      return std::nullopt;
    since = resolution.since.value_or(now);
  }
  return now < since + kResolveQuietFor ? std::optional(since + kResolveQuietFor) : std::nullopt;
}

}  // namespace dynamod::controllers::model
