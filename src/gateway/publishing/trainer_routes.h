// The entry point of publishing. The gateway answers the routes with which trainers load adapters
// into vLLM, so a trainer can treat the fleet as one engine. call.h checks each request, and
// publisher.h carries it out. /pause and /resume succeed without doing anything.
#pragma once

#include <optional>

#include "base/context.h"
#include "gateway/publishing/call.h"
#include "gateway/shared_state.h"

namespace dynamod::gateway {

// Returns the tenant of the request's API key or, on the trainers' port, the tenant configured for
// that port. The tenant is null if the gateway has no keys. Fails with 401 or 403.
[[nodiscard]] std::expected<TenantPtr, ApiError> identify_caller(const SharedState& shared,
                                                                 Port port,
                                                                 const http::Headers& headers);

// Answers one call, with any error in OpenAI's format. `context` belongs to the calling thread. The
// pointers must outlive the task.
[[nodiscard]] Task<http::Response> answer_trainer(const Context* context, SharedState* shared,
                                                  const TrainerRoute* route, Port port,
                                                  http::Request request);

}  // namespace dynamod::gateway
