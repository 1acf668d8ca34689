// Which version of a model gateways serve: status.accepted. Pure.
#pragma once

#include <optional>

#include "controllers/model/planning/plan.h"

namespace dynamod::controllers::model {

// The version in the spec, unless the stored one must stay:
//   - while the spec is invalid, denied or suspended, or the workers are unknown;
//   - while the source is unresolved, or no agent has found content that meets its pin or
//   signature;
//   - during an update or a rename, until as many kept copies serve the new version as the old one,
//     and at least one. Without kept copies, an update waits for its trial.
// The placement follows the spec once requests would find that version under it.
// A model that is being deleted, has lost its name, or is not a lora has none.
[[nodiscard]] std::optional<kinds::AcceptedVersion> accepted_version(const ModelWorld& world,
                                                                     const ModelPlan& plan);

}  // namespace dynamod::controllers::model
