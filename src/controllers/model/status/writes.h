// The bodies of the patches a model gets. Pure.
#pragma once

#include <optional>
#include <vector>

#include "base/document/json.h"
#include "controllers/model/planning/model_plan.h"

namespace dynamod::controllers::model {

// JSON merge patch of metadata: our annotations and our finalizer, everything else as it is on
// `model`.
[[nodiscard]] json::value intent_patch(const kinds::DynamoModel& model,
                                       const std::optional<Applied>& applied,
                                       FinalizerChange finalizer,
                                       const std::optional<HistoryRecord>& history = {},
                                       const std::optional<std::vector<kinds::SeenFiles>>& seen = {});

// JSON merge patch of the whole status: what the new one leaves out is taken away.
[[nodiscard]] json::value status_patch(const kinds::DynamoModelStatus& status);

}  // namespace dynamod::controllers::model
