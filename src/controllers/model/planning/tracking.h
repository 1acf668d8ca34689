// Follows a model's source through its changes, and decides when to write dynamod.dev/history. That
// annotation is written before the status, so the status never describes a newer source. Pure.
#pragma once

#include <optional>

#include "controllers/model/planning/model_plan.h"
#include "kinds/model/source_policy.h"

namespace dynamod::controllers::model {

// Advances the stored history to the current spec. `unstored` stands in for an annotation that is
// still to be written. The caller sets `adopt_at`.
[[nodiscard]] HistoryView describe_history(const ModelWorld& world,
                                           const kinds::SourcePolicy& policy,
                                           const std::optional<HistoryRecord>& unstored = {});

// The record's last good source, or else the accepted content of a source that has moved on.
// Returns nothing if it is invalid or denied, or if it would read the content that the update is
// about: that is, the same URI without an earlier digest or revision.
[[nodiscard]] std::optional<ModelVersion> last_good_version(const ModelWorld& world,
                                                            const HistoryRecord& record,
                                                            const kinds::SourcePolicy& policy);

// Returns the version that an edit of the source or an update under the same URI replaces, if this
// reconcile is the first to see that.
[[nodiscard]] std::optional<kinds::PastSource> replaced_version(const ModelWorld& world,
                                                                const Versions& versions);

// Returns the annotation if it must be written now. A change that can wait is left for the next
// write. The plan's endpoints, `write_applied` and finalizer must have been decided.
[[nodiscard]] std::optional<HistoryRecord> plan_history(const ModelWorld& world,
                                                        const ModelPlan& plan, SteadyTime now,
                                                        Agenda& agenda);

}  // namespace dynamod::controllers::model
