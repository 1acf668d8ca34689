// Applies the source policy to a model's spec and to its accepted version. Pure.
#pragma once

#include <optional>

#include "controllers/model/state/applied.h"
#include "controllers/model/state/source_view.h"
#include "kinds/model/dynamo_model.h"
#include "kinds/model/source_policy.h"

namespace dynamod::controllers::model {

// Returns the version that `source` names, with the policy's terms and without a revision. The
// error says why the policy denies the source.
[[nodiscard]] Result<ModelVersion> describe_version(const kinds::SourcePolicy& policy,
                                                    const std::string& name_space,
                                                    const kinds::ModelSource& source);

// Describes spec.canary, which must be present but need not be valid. The caller sets `resolution`.
[[nodiscard]] CanaryView describe_canary(const kinds::SourcePolicy& policy,
                                         const kinds::DynamoModel& model);

// Describes spec.source, which need not be valid. The caller adds what it knows from the agents.
[[nodiscard]] SourceView describe_source(const kinds::SourcePolicy& policy,
                                         const kinds::DynamoModel& model,
                                         const std::optional<Applied>& applied);

// Whether the model must be reconciled after the policy has changed from `before` to `now`.
[[nodiscard]] bool policy_change_concerns(const kinds::SourcePolicy& before,
                                          const kinds::SourcePolicy& now,
                                          const kinds::DynamoModel& model);

}  // namespace dynamod::controllers::model
