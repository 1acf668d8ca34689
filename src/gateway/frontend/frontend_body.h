// What Dynamo's frontend needs in a request's body, where no agent is on the path to add it.
#pragma once

#include <expected>
#include <optional>

#include "gateway/requests/errors.h"
#include "gateway/requests/exchange.h"
#include "protocol/inference/body_edit.h"

namespace dynamod::gateway {

// Adds a tenant's salt and a missing model name to `edit`. Where a worker would answer for a
// missing adapter with the base model, it also asks which workers have answered. It fails if the
// tenant needs a salt that this version of the frontend drops.
[[nodiscard]] std::expected<void, ApiError> edit_for_frontend(
    Exchange& exchange, const inference::RequestFacts& facts,
    std::optional<engines::EngineVersion> version, inference::BodyEdit& edit);

// Returns the place of the model's name in the exchange's body, to which `edit` has been applied.
[[nodiscard]] std::optional<inference::BodyField> find_model_field(
    const Exchange& exchange, const inference::RequestFacts& facts,
    const inference::BodyEdit& edit);

}  // namespace dynamod::gateway
