// The gateway's part in the Responses API: which worker stores a response, and whose it is.
#pragma once

#include <expected>
#include <optional>
#include <string>

#include "gateway/requests/errors.h"
#include "gateway/requests/exchange.h"
#include "protocol/inference/model_rewriter.h"

namespace dynamod::gateway {

// A named tenant gets the same error for another's response as for one whose worker is gone.

// For a path below /v1/responses/{id}: sets the exchange's target and response_tag, and removes the
// seal from its path.
[[nodiscard]] std::expected<void, ApiError> find_stored_response(const Router& router,
                                                                 Exchange& exchange);

// Sets the exchange's response_tag. Returns the `previous_response_id` for the agent if the body
// must be edited, and otherwise "".
[[nodiscard]] std::expected<std::string, ApiError> find_previous_response(
    const Router& router, Exchange& exchange, const inference::RequestFacts& facts);

// Seals the IDs in a named tenant's answer; nothing for other answers. `worker` may be null.
[[nodiscard]] std::optional<inference::ModelRewriter> make_sealer(const Exchange& exchange,
                                                                  const Worker* worker,
                                                                  inference::AnswerFormat format);

}  // namespace dynamod::gateway
