// Follows a model's source through its changes, and decides when the annotation is written. Pure.
#pragma once

#include <optional>

#include "controllers/model/planning/model_plan.h"
#include "kinds/model/source_policy.h"

namespace dynamod::controllers::model {

// Everything but `adopt_at`. `unstored` stands in for an annotation that is still to be written.
[[nodiscard]] HistoryView describe_history(const ModelWorld& world,
                                           const kinds::SourcePolicy& policy,
                                           const std::optional<HistoryRecord>& unstored = {});

// The record's last good source, or else the accepted revision of a source that has moved on.
// Returns nothing if it is invalid or denied, or if it would read the content that the update is
// about: that is, the same URI without an earlier pin or revision.
[[nodiscard]] std::optional<ModelVersion> last_good_version(const ModelWorld& world,
                                                            const HistoryRecord& record,
                                                            const kinds::SourcePolicy& policy);

// The annotation, if it is to be written now. Requires the plan's copies, writes and finalizer.
[[nodiscard]] std::optional<HistoryRecord> plan_history(const ModelWorld& world,
                                                        const ModelPlan& plan, SteadyTime now,
                                                        Agenda& agenda);

}  // namespace dynamod::controllers::model
