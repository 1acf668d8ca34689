// The carrier's decisions: how each engine selects an adapter, which headers pass, and how a
// refusal reads.
#pragma once

#include <string>
#include <string_view>

#include "agent/lease.h"
#include "http/message.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/inference/api_error.h"

namespace dynamod::agent {

// False where the engine ignores the adapter and answers with the base model's weights.
[[nodiscard]] bool applies_adapters(engines::EngineKind kind, inference::Operation operation);

// The value of `model` that selects the adapter that the engine holds as `engine_name`.
[[nodiscard]] std::string model_for_engine(engines::EngineKind kind, std::string_view engine_name);

// Whether an error answer says that the engine does not hold `engine_name`.
[[nodiscard]] bool reports_unknown_adapter(std::string_view engine_name, int status,
                                           std::string_view body);

// Only listed headers reach the engine. Among those left out is Accept-Encoding, because a
// compressed answer could not be rewritten.
[[nodiscard]] http::Headers headers_for_engine(const http::Headers& headers);
// Without those of the connection, and without the engine's own x-dynamod-*.
[[nodiscard]] http::Headers headers_for_caller(const http::Headers& headers);

// An error in the shape of `api`, with placement::kRefusalHeader.
[[nodiscard]] http::Response refusal_response(inference::Api api, const CarryRefusal& refusal);

}  // namespace dynamod::agent
