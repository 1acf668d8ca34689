// Classifies a status, and moves a model between the gauges when its class changes.
#include "controllers/model/model_gauges.h"

#include <array>
#include <utility>

#include "kinds/model/assessment.h"
#include "kube/condition.h"

namespace dynamod::controllers::model {

namespace {

constexpr std::array kModelStates = {std::pair(ModelHealth::kReady, "ready"),
                                     std::pair(ModelHealth::kDegraded, "degraded"),
                                     std::pair(ModelHealth::kUnavailable, "unavailable"),
                                     std::pair(ModelHealth::kInactive, "inactive")};
constexpr std::array kCanaryStates = {std::pair(CanaryHealth::kReady, "ready"),
                                      std::pair(CanaryHealth::kNotReady, "not_ready")};

ModelHealth model_health(const kinds::DynamoModel& model, const kinds::DynamoModelStatus& status) {
  if (model.metadata.deleting()) return ModelHealth::kInactive;
  const kinds::Assessment found = kinds::assess(model, status);
  const bool has_problem =
      found.health <= kinds::Health::kDegraded && found.condition != kinds::kCanaryReadyCondition;
  if (found.is_ready() && !has_problem) return ModelHealth::kReady;
  if (found.health == kinds::Health::kSuspended) return ModelHealth::kInactive;
  return found.serves ? ModelHealth::kDegraded : ModelHealth::kUnavailable;
}

CanaryHealth canary_health(const kinds::DynamoModel& model,
                           const kinds::DynamoModelStatus& status) {
  if (!model.spec.canary || model.metadata.deleting()) return CanaryHealth::kNone;
  if (kube::is_condition_true(status.conditions, kinds::kCanaryReadyCondition))
    return CanaryHealth::kReady;
  return model.spec.suspend ? CanaryHealth::kNone : CanaryHealth::kNotReady;
}

}  // namespace

Health health_of(const kinds::DynamoModel& model, const kinds::DynamoModelStatus& status) {
  const bool all_are_ready =
      status.total_endpoints > 0 && status.ready_endpoints == status.total_endpoints;
  const bool is_everywhere = model.spec.policy() == kinds::PlacementPolicy::kAll;
  return {.model = model_health(model, status),
          .canary = canary_health(model, status),
          .is_ready_for_dynamo =
              is_everywhere ? all_are_ready
                            : kube::is_condition_true(status.conditions, kinds::kReadyCondition)};
}

void ModelGauges::set(const kube::ObjectKey& key, std::optional<Health> health) {
  const auto before = counted_.find(key);
  if (before != counted_.end()) {
    if (health == before->second) return;
    add(key.ns, before->second, -1);
    counted_.erase(before);
  }
  if (!health) return;
  add(key.ns, *health, 1);
  counted_.emplace(key, *health);
}

void ModelGauges::clear() {
  for (const auto& [key, health] : counted_) add(key.ns, health, -1);
  counted_.clear();
}

void ModelGauges::add(const std::string& ns, const Health& health, int change) {
  for (const auto& [state, word] : kModelStates) {
    metrics_.gauge("dynamod_models", "DynamoModels by state.", {{"namespace", ns}, {"state", word}})
        .add(state == health.model ? change : 0);
  }
  for (const auto& [state, word] : kCanaryStates) {
    metrics_.gauge("dynamod_canaries", "Canaries by state.", {{"namespace", ns}, {"state", word}})
        .add(state == health.canary ? change : 0);
  }
  metrics_
      .gauge("dynamo_operator_resources_total", "Objects by state.",
             {{"resource_type", "DynamoModel"},
              {"namespace", ns},
              {"status", health.is_ready_for_dynamo ? "ready" : "not_ready"}})
      .add(change);
}

}  // namespace dynamod::controllers::model
