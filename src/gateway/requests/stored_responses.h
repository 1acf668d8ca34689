// Routes the requests of the Responses API that refer to a stored response. Only one engine has
// that response, so its ID carries a tag that names the worker. For a named tenant the ID also
// carries a seal, which ties it to that tenant. An ID without a tag, which a client may have
// chosen, goes to any worker, and never has a valid seal.
#pragma once

#include <expected>
#include <optional>
#include <string>

#include "gateway/requests/errors.h"
#include "gateway/requests/exchange.h"
#include "protocol/inference/model_rewriter.h"

namespace dynamod::gateway {

// A named tenant gets the same error for another's response as for one whose worker is gone.

// Handles a path below /v1/responses/{id}: sets the exchange's target and response_tag, and removes
// the seal from its path.
[[nodiscard]] std::expected<void, ApiError> find_stored_response(const Router& router,
                                                                 Exchange& exchange);

// Sets the exchange's response_tag. Returns the `previous_response_id` for the agent if the body
// must be edited, and otherwise "".
[[nodiscard]] std::expected<std::string, ApiError> find_previous_response(
    const Router& router, Exchange& exchange, const inference::RequestFacts& facts);

// Returns a rewriter that seals the response IDs in a named tenant's answer, or nothing if the
// answer needs none. `worker` may be null.
[[nodiscard]] std::optional<inference::ModelRewriter> make_sealer(const Exchange& exchange,
                                                                  const Worker* worker,
                                                                  inference::AnswerFormat format);

}  // namespace dynamod::gateway
