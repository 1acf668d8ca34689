// Classifies a status, and moves a model between the gauges when its class changes.
#include "controllers/model/status/model_gauges.h"

#include <array>
#include <ranges>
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

ModelHealth model_health(const kinds::DynamoModel& model, const kinds::Assessment& found) {
  if (model.metadata.deleting()) return ModelHealth::kInactive;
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

// Returns a view of the reason that outlives the status, or "" if the reason only shows progress.
std::string_view problem_word(std::string_view reason) {
  const kinds::ReasonTraits& known = kinds::find_reason(reason);
  return known.outlook == kinds::Outlook::kProgress ? "" : known.word;
}

}  // namespace

Health health_of(const kinds::DynamoModel& model, const kinds::DynamoModelStatus& status) {
  const bool all_are_ready =
      status.total_endpoints > 0 && status.ready_endpoints == status.total_endpoints;
  const bool is_everywhere = model.spec.policy() == kinds::PlacementPolicy::kAll;
  const kinds::Assessment found = kinds::assess(model, status);
  Health health{.model = model_health(model, found),
                .canary = canary_health(model, status),
                .is_ready_for_dynamo = is_everywhere ? all_are_ready : found.is_ready()};
  if (health.model == ModelHealth::kDegraded || health.model == ModelHealth::kUnavailable)
    health.reason = problem_word(found.reason);
  const auto* canary = kube::find_condition(status.conditions, kinds::kCanaryReadyCondition);
  if (health.canary == CanaryHealth::kNotReady && canary != nullptr)
    health.canary_reason = problem_word(canary->reason);
  return health;
}

void ModelGauges::set(const kube::ObjectKey& key, std::optional<Health> health) {
  const auto before = counted_.find(key);
  if (before != counted_.end()) {
    if (health == before->second) return;
    add(key, before->second, -1);
    counted_.erase(before);
  }
  if (!health) return;
  add(key, *health, 1);
  counted_.emplace(key, *health);
}

void ModelGauges::clear() {
  for (const auto& [key, health] : counted_) add(key, health, -1);
  counted_.clear();
}

void ModelGauges::name(const Group& group, const std::string& model, std::string_view reason,
                       int change) {
  if (reason.empty()) return;
  auto& models = failing_[group];
  const std::string gauge = "dynamod_failing_model";
  const auto labels_of = [&group](const auto& named) -> MetricLabels {
    return {{"namespace", group.first},
            {"state", std::string(group.second)},
            {"name", named.first},
            {"reason", std::string(named.second)}};
  };
  for (const auto& named : models | std::views::take(kNamedModelsMax))
    metrics_.remove_gauge(gauge, labels_of(named));
  if (change > 0) {
    models.emplace(model, reason);
  } else {
    models.erase(model);
  }
  for (const auto& named : models | std::views::take(kNamedModelsMax)) {
    metrics_.gauge(gauge, "1 for the first failing DynamoModels of each state.", labels_of(named))
        .set(1);
  }
  if (models.empty()) failing_.erase(group);
}

void ModelGauges::add(const kube::ObjectKey& key, const Health& health, int change) {
  const std::string& ns = key.ns;
  name({ns, health.model == ModelHealth::kDegraded ? "degraded" : "unavailable"}, key.name,
       health.reason, change);
  name({ns, "canary"}, key.name, health.canary_reason, change);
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
