// Readiness of a Deployment, and the conditions.
#include "controllers/graph/status/report_component.h"

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "controllers/graph/generations/pacing.h"
#include "controllers/graph/names.h"
#include "controllers/graph/render/pod_parts.h"
#include "controllers/graph/workload/workload.h"
#include "protocol/engines/dynamo_namespace.h"

namespace dynamod::controllers::graph {

namespace {

using kube::ConditionStatus;

std::int32_t count(const json::object& status, std::string_view name) {
  return static_cast<std::int32_t>(integer_in(status, name));
}

const json::object* condition_of(const json::object& status, std::string_view type) {
  for (const json::value& condition : array_in(status, "conditions"))
    if (text_in(fields_of(condition), "type") == type) return condition.if_object();
  return nullptr;
}

std::string message_if(const json::object* condition, std::string_view status) {
  const bool is_so = condition != nullptr && text_in(*condition, "status") == status;
  return is_so ? std::string(text_in(*condition, "message")) : "";
}

kinds::ReplicaStatus replica_status(const Child& deployment, const std::string& runtime_namespace) {
  const json::object& status = fields_of(deployment.status);
  return {.component_kind = kinds::ComponentKind::kDeployment,
          .component_names = {deployment.metadata.name},
          .runtime_namespace = runtime_namespace,
          .replicas = count(status, "replicas"),
          .updated_replicas = count(status, "updatedReplicas"),
          .ready_replicas = count(status, "readyReplicas"),
          .available_replicas = count(status, "availableReplicas")};
}

bool is_true(const json::object* condition) {
  return condition != nullptr && text_in(*condition, "status") == "True";
}

// A new leader counts in `replicas` at once, and in `updatedReplicas` only when its followers are
// created. Outside an update such a group is left out, or it would look like one of an older spec.
kinds::ReplicaStatus group_status(const Child& set, const std::string& runtime_namespace) {
  kinds::ReplicaStatus groups = replica_status(set, runtime_namespace);
  groups.component_kind = kinds::ComponentKind::kLeaderWorkerSet;
  groups.available_replicas.reset();
  if (!is_true(condition_of(fields_of(set.status), "UpdateInProgress")))
    groups.replicas = std::max(groups.updated_replicas, groups.ready_replicas.value_or(0));
  return groups;
}

std::optional<std::string> unready_set(const Child& set) {
  const json::object& status = fields_of(set.status);
  const std::int64_t desired = integer_in(fields_of(set.spec), "replicas", 1);
  const std::int64_t generation = set.metadata.generation;
  // Older controllers report no generation.
  const bool observed = integer_in(status, "observedGeneration", generation) >= generation;
  if (!observed || (status.empty() && desired > 0))
    return "waiting for the LeaderWorkerSet controller";
  const std::int64_t ready = integer_in(status, "readyReplicas");
  const std::int64_t updated = integer_in(status, "updatedReplicas");
  if (ready >= desired && updated >= desired && integer_in(status, "replicas") == desired &&
      (desired == 0 || is_true(condition_of(status, "Available"))))
    return std::nullopt;
  return fmt::format("{} of {} groups are ready, {} up to date", ready, desired, updated);
}

struct Verdict {
  ConditionStatus status;
  std::string reason;
  std::string message;
};

Verdict availability(const ComponentOutcome& outcome, const kube::ResourceType& workload) {
  if (!outcome.error.empty())
    return {ConditionStatus::kFalse, std::string(kReconcilingReason),
            "Failed to reconcile DynamoComponentDeployment: " + outcome.error};
  if (!outcome.foreign.empty())
    return {ConditionStatus::kFalse, "OwnershipConflict", outcome.foreign};
  const std::string kind(workload.kind);
  std::string why = outcome.trouble;
  if (outcome.current && outcome.deployment) {
    const auto unready = workload == kDeployments ? unready_deployment(*outcome.deployment)
                                                  : unready_set(*outcome.deployment);
    if (!unready) return {ConditionStatus::kTrue, kind + "Ready", kind + " is ready"};
    if (why.empty()) why = outcome.progress;
    if (why.empty()) why = *unready;
  }
  return {ConditionStatus::kFalse, kind + "NotReady",
          kind + (why.empty() ? " is not ready" : " is not ready: " + why)};
}

}  // namespace

std::optional<std::string> unready_deployment(const Child& deployment) {
  const json::object& spec = fields_of(deployment.spec);
  const json::object& status = fields_of(deployment.status);
  const std::int64_t desired = integer_in(spec, "replicas", 1);
  const json::object* available = condition_of(status, "Available");
  const bool observed = integer_in(status, "observedGeneration") >= deployment.metadata.generation;
  const bool all_new = integer_in(status, "updatedReplicas") >= desired &&
                       integer_in(status, "availableReplicas") >= desired &&
                       integer_in(status, "replicas") == desired;
  const bool says_so = desired == 0 || is_true(available);
  if (true_in(spec, "paused") && !holds_old_pods(spec)) return "it is paused";
  if (observed && all_new && says_so) return std::nullopt;
  // Why no pod can be made at all, or that it took too long.
  if (const json::object* refusal = pod_refusal(deployment))
    return std::string(text_in(*refusal, "message"));
  return message_if(condition_of(status, "Progressing"), "False");
}

kinds::ComponentDeploymentStatus report_component(const kinds::DynamoComponentDeployment& component,
                                                  const ComponentOutcome& outcome, WallTime now) {
  kinds::ComponentDeploymentStatus status = component.status;
  const std::int64_t generation = component.metadata.generation;
  if (outcome.error.empty()) status.observed_generation = generation;
  const auto set = [&](std::string_view type, const Verdict& verdict) {
    kube::set_condition(status.conditions,
                        {.type = std::string(type),
                         .status = verdict.status,
                         .observed_generation = generation,
                         .reason = verdict.reason,
                         .message = verdict.message},
                        now);
  };
  const Verdict available = availability(outcome, workload_type(component.spec));
  set(kAvailableCondition, available);
  set(kinds::kReadyCondition, available);  // the one that Flux's kstatus reads
  if (available.status == ConditionStatus::kTrue)
    set(kComponentReadyCondition,
        {ConditionStatus::kTrue, "ComponentReady", "DynamoComponent is ready"});
  else
    set(kComponentReadyCondition,
        {ConditionStatus::kFalse, "ComponentNotReady", "DynamoComponent is not ready"});
  const bool conflicted = kube::find_condition(status.conditions, kOwnershipCondition) != nullptr;
  if (!outcome.foreign.empty())
    set(kOwnershipCondition, {ConditionStatus::kTrue, "ForeignObject", outcome.foreign});
  else if (conflicted)
    set(kOwnershipCondition, {ConditionStatus::kFalse, "NoConflict", "All objects are its own"});
  const auto counts_of = component.spec.multinode ? group_status : replica_status;
  const std::string runtime_namespace =
      engines::suffixed_namespace(place_of(component).dynamo_namespace, outcome.serving_suffix);
  if (outcome.deployment) status.component = counts_of(*outcome.deployment, runtime_namespace);
  return status;
}

}  // namespace dynamod::controllers::graph
