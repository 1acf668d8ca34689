// The routes with which trainers publish to vLLM, as a gateway answers them.
#pragma once

#include <optional>

#include "base/context.h"
#include "gateway/publishing/call.h"
#include "gateway/shared_state.h"

namespace dynamod::gateway {

// The tenant of a request's key, or the one that its port stands for; null without keys.
[[nodiscard]] std::expected<TenantPtr, ApiError> identify_caller(const SharedState& shared,
                                                                 Port port,
                                                                 const http::Headers& headers);

// `context` is of the calling thread. All three outlive the task.
[[nodiscard]] Task<http::Response> answer_trainer(const Context* context, SharedState* shared,
                                                  const TrainerRoute* route, Port port,
                                                  http::Request request);

}  // namespace dynamod::gateway
