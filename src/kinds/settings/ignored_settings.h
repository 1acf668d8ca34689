// Finds settings that have no effect, because they are misspelt, misplaced or of the wrong type.
// Admission warns of them, and `status` goes on naming them. Pure.
#pragma once

#include <string>
#include <vector>

#include "kinds/graph/graph_component_deployment.h"
#include "kinds/graph/graph_deployment.h"
#include "kinds/model/dynamo_model.h"
#include "kube/validation.h"

namespace dynamod::kinds {

// Each returns a sentence with the fix for each such setting, and at most 16.
[[nodiscard]] std::vector<std::string> ignored_settings(const DynamoGraphDeployment& graph);
[[nodiscard]] std::vector<std::string> ignored_settings(const DynamoComponentDeployment& component);
[[nodiscard]] std::vector<std::string> ignored_model_settings(const kube::ObjectMeta& model);
[[nodiscard]] std::vector<std::string> ignored_worker_settings(const kube::ObjectMeta& pod);

// These return a problem for each unknown annotation with dynamod's prefix that `now` has and
// `before` lacks. Admission refuses those, because a misspelt one may leave a gateway without its
// keys.
[[nodiscard]] std::vector<kube::Problem> added_unknown_settings(const DynamoGraphDeployment& before,
                                                                const DynamoGraphDeployment& now);
[[nodiscard]] std::vector<kube::Problem> added_unknown_settings(
    const DynamoComponentDeployment& before, const DynamoComponentDeployment& now);
[[nodiscard]] std::vector<kube::Problem> added_unknown_settings(const DynamoModel& before,
                                                                const DynamoModel& now);

// An adapter without its modelType is a base model, whose source nothing reads.
[[nodiscard]] bool may_lack_lora_type(const DynamoModel& model);
inline constexpr std::string_view kLoraTypeAdvice =
    "If it is an adapter, delete it, and create it again with modelType: lora.";

}  // namespace dynamod::kinds
