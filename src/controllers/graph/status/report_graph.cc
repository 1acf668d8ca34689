// Reasons and texts are those of Dynamo's operator: people and tools know them.
#include "controllers/graph/status/report_graph.h"

#include <algorithm>

#include <fmt/format.h>

#include "controllers/graph/names.h"
#include "controllers/graph/status/report_component.h"
#include "controllers/graph/status/rolling_update.h"
#include "controllers/graph/workload/workload.h"

namespace dynamod::controllers::graph {

namespace {

using kinds::GraphState;
using kube::ConditionStatus;

// "" when it serves. `wait` says what an update waits for, unless a pod reports trouble.
std::string unready_text(const ComponentState& component, std::string_view wait = "") {
  if (!component.deployment) return "not created yet";
  const kinds::DynamoComponentDeployment& deployment = *component.deployment;
  const std::int64_t generation = deployment.metadata.generation;
  const auto* available = kube::find_condition(deployment.status.conditions, kAvailableCondition);
  const bool is_new = available != nullptr && available->observed_generation == generation;
  if (is_new && available->reason == kReconcilingReason) return available->message;
  if (!component.current && !wait.empty()) return std::string(wait);
  if (!component.current || deployment.status.observed_generation != generation)
    return fmt::format("spec not yet processed: generation={}, observedGeneration={}", generation,
                       deployment.status.observed_generation);
  if (is_new && available->status == ConditionStatus::kTrue) return "";
  // The pod's own reason says it all, where there is one.
  const std::string usual = std::string(workload_type(deployment.spec).kind) + " is not ready";
  const std::string_view why = available == nullptr ? "" : std::string_view(available->message);
  if (why.starts_with(usual) && why.size() > usual.size() + 2)
    return std::string(why.substr(usual.size() + 2));
  if (!wait.empty()) return std::string(wait);
  std::string text = "Component deployment not ready - Available condition not true";
  if (!why.empty() && why != usual) text.append(": ").append(why);
  return text;
}

// Stopped workers and those that wake are as they should be, unless their objects cannot be written.
bool is_resting(const ComponentState& component) {
  if (!component.deployment || (component.idle_state != kinds::IdleState::kIdle &&
                                component.idle_state != kinds::IdleState::kWaking))
    return false;
  const auto* available =
      kube::find_condition(component.deployment->status.conditions, kAvailableCondition);
  return available == nullptr || available->reason != kReconcilingReason;
}

struct GraphVerdict {
  GraphState state;
  std::string reason;
  std::string message;
};

GraphVerdict judge(const GraphOutcome& outcome, bool is_rolling) {
  if (!outcome.invalid.empty())
    return {GraphState::kFailed, "ValidationFailed", "Validation failed: " + outcome.invalid};
  if (!outcome.error.empty())
    return {GraphState::kFailed, "failed_to_reconcile_the_resources", outcome.error};
  std::vector<std::string> unready;
  for (const ComponentState& component : outcome.components) {
    if (is_resting(component)) continue;
    const bool waits = outcome.update && outcome.update->waits.contains(component.name);
    std::string text = unready_text(component, waits ? outcome.update->waits.at(component.name)
                                               : is_rolling ? "waiting for its new pods"
                                                            : std::string());
    if (outcome.awaits_frontends && component.deployment &&
        kinds::is_worker_type(component.deployment->spec.type))
      text = "its edit waits until every frontend can see the new workers";
    if (!text.empty()) unready.push_back(component.object + ": " + text);
  }
  if (outcome.gateway && outcome.gateway->unready)
    unready.push_back(outcome.gateway->object + ": " + *outcome.gateway->unready);
  std::ranges::sort(unready);
  if (!outcome.foreign.empty()) unready.push_back(outcome.foreign);
  if (unready.empty())
    return {GraphState::kSuccessful, "all_resources_are_ready", "All resources are ready"};
  const std::string all = fmt::format("{}", fmt::join(unready, "; "));
  if (outcome.update && outcome.update->pause)
    return {GraphState::kPending,
            is_rolling ? "rolling_update_in_progress" : "some_resources_are_not_ready",
            "The update is paused. " + outcome.update->pause->message};
  if (is_rolling)
    return {GraphState::kPending, "rolling_update_in_progress",
            "Rolling update in progress: " + all};
  return {GraphState::kPending, "some_resources_are_not_ready", "Resources not ready: " + all};
}

}  // namespace

bool serves(const ComponentState& component) {
  return unready_text(component).empty();
}

kinds::GraphDeploymentStatus report_graph(const kinds::DynamoGraphDeployment& graph,
                                          const GraphOutcome& outcome, WallTime now) {
  kinds::GraphDeploymentStatus status = graph.status;
  const std::int64_t generation = graph.metadata.generation;
  const auto set = [&](std::string_view type, ConditionStatus value, std::string reason,
                       std::string message) {
    kube::set_condition(status.conditions,
                        {.type = std::string(type),
                         .status = value,
                         .observed_generation = generation,
                         .reason = std::move(reason),
                         .message = std::move(message)},
                        now);
  };
  status.rolling_update = report_rolling_update(graph, outcome, now);
  const GraphVerdict verdict = judge(outcome, is_under_way(status.rolling_update));
  status.state = verdict.state;
  // Flux's kstatus reads Stalled only for an observed generation. But adoption takes an observed
  // generation as proof that the pods of Dynamo's operator match the spec.
  const bool is_stalled = !outcome.invalid.empty();
  if (verdict.state != GraphState::kFailed || (is_stalled && !outcome.awaits_adoption))
    status.observed_generation = generation;
  set(kinds::kReadyCondition,
      verdict.state == GraphState::kSuccessful ? ConditionStatus::kTrue : ConditionStatus::kFalse,
      verdict.reason, verdict.message);
  if (is_stalled) {
    set(kinds::kStalledCondition, ConditionStatus::kTrue, verdict.reason, verdict.message);
  } else {
    std::erase_if(status.conditions, [](const kube::Condition& condition) {
      return condition.type == kinds::kStalledCondition;
    });
  }
  const bool conflicted = kube::find_condition(status.conditions, kOwnershipCondition) != nullptr;
  if (!outcome.foreign.empty())
    set(kOwnershipCondition, ConditionStatus::kTrue, "ForeignObject", outcome.foreign);
  else if (conflicted)
    set(kOwnershipCondition, ConditionStatus::kFalse, "NoConflict", "All objects are its own");
  if (!outcome.gateway) {
    // Also for an invalid graph, whose gateway is not observed.
    std::erase_if(status.conditions, [](const kube::Condition& condition) {
      return condition.type == kGatewayReadyCondition;
    });
  } else if (const auto& unready = outcome.gateway->unready) {
    set(kGatewayReadyCondition, ConditionStatus::kFalse, "DeploymentNotReady", *unready);
  } else {
    set(kGatewayReadyCondition, ConditionStatus::kTrue, "DeploymentReady",
        "The gateway is at the Service " + service_name(outcome.gateway->object));
  }

  if (outcome.update) report_update(*outcome.update, generation, now, status);
  if (outcome.idle) {
    set(kinds::kIdleCondition, outcome.idle->status, outcome.idle->reason, outcome.idle->message);
  } else if (outcome.update) {
    std::erase_if(status.conditions, [](const kube::Condition& condition) {
      return condition.type == kinds::kIdleCondition;
    });
  }
  if (!outcome.components.empty()) status.components.clear();
  for (const ComponentState& component : outcome.components) {
    if (component.deployment && component.deployment->status.component)
      status.components[component.name] = *component.deployment->status.component;
  }
  status.restart = outcome.restart ? outcome.restart : graph.status.restart;
  return status;
}

}  // namespace dynamod::controllers::graph
