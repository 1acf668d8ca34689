#include "controllers/graph/status/update_report.h"

namespace dynamod::controllers::graph {

void report_update(const UpdateReport& update, std::int64_t generation, WallTime now,
                   kinds::GraphDeploymentStatus& status) {
  const auto set = [&](std::string_view type, std::string reason, std::string message) {
    kube::set_condition(status.conditions,
                        {.type = std::string(type),
                         .status = kube::ConditionStatus::kTrue,
                         .observed_generation = generation,
                         .reason = std::move(reason),
                         .message = std::move(message)},
                        now);
  };
  const auto* paused = kube::find_condition(status.conditions, kinds::kUpdatePausedCondition);
  const bool stays_paused = update.pause || (update.lacks_answers && paused != nullptr &&
                                             paused->observed_generation == generation);
  const auto* warned = kube::find_condition(status.conditions, kinds::kBaseWeightsChangedCondition);
  const bool stays_warned = update.weights_warning ||
                            (warned != nullptr && (!update.is_under_way || update.lacks_answers) &&
                             now < warned->last_transition_time + kWeightsWarningLifetime);
  std::erase_if(status.conditions, [&](const kube::Condition& condition) {
    return (condition.type == kinds::kUpdatePausedCondition && !stays_paused) ||
           (condition.type == kinds::kBaseWeightsChangedCondition && !stays_warned);
  });
  if (!stays_paused) status.paused_by.clear();
  if (update.pause) {
    set(kinds::kUpdatePausedCondition, update.pause->reason, update.pause->message);
    status.paused_by = update.pause->models;
  }
  if (update.weights_warning)
    set(kinds::kBaseWeightsChangedCondition, "AdaptersExist", *update.weights_warning);
}

}  // namespace dynamod::controllers::graph
