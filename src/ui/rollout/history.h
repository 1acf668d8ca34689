// What `rollout history` prints. Pure. URIs are redacted.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "base/document/json.h"
#include "kinds/model/dynamo_model.h"
#include "kinds/model/source_history.h"
#include "ui/plugin/output_text.h"

namespace dynamod::rollout {

// `history`, which is oldest first, without the revisions that repeat the next one or the spec with
// another Secret or interval.
[[nodiscard]] std::vector<kinds::SourceRevision> distinct_revisions(
    const kinds::DynamoModel& model, std::span<const kinds::SourceRevision> history);

// The distinct revisions, then the current one and the canary.
[[nodiscard]] std::string history_table(const kinds::DynamoModel& model,
                                        std::span<const kinds::SourceRevision> history,
                                        ui::OutputFormat format);
[[nodiscard]] json::value history_document(const kinds::DynamoModel& model,
                                           std::span<const kinds::SourceRevision> history);

// spec.source as a revision would record it now. It has no digest while an update is pending.
[[nodiscard]] kinds::PastSource current_source(const kinds::DynamoModel& model);

// Whether they have the same URI, pin and signers, and `later` is not known or meant to have other
// files.
[[nodiscard]] bool is_same_version(const kinds::PastSource& earlier,
                                   const kinds::PastSource& later);

}  // namespace dynamod::rollout
