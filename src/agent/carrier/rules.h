// The carrier's decisions: how each engine selects an adapter, which headers pass, and how a
// refusal reads.
#pragma once

#include <string>
#include <string_view>

#include "agent/lease.h"
#include "http/buffered_body.h"
#include "http/message.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/inference/api_error.h"
#include "protocol/inference/request_body.h"

namespace dynamod::agent {

// False where the engine ignores the adapter and answers with the base model's weights.
[[nodiscard]] bool applies_adapters(engines::EngineKind kind, const inference::Route& route);

// The value of `model` that selects the adapter that the engine holds as `engine_name`.
[[nodiscard]] std::string model_for_engine(engines::EngineKind kind, std::string_view engine_name);

// The change to a body that makes the engine use `engine_model`. `adapter` is the engine's name for
// the adapter, or "" for the base model.
[[nodiscard]] http::Splice select_weights(const inference::Route& route,
                                          const inference::RequestFacts& facts,
                                          std::string_view engine_model, std::string_view adapter);

// Removes the tag from `previous_response_id`, and keeps the offset of `facts.model` right. Clears
// `facts.user`, `facts.prompt` and `facts.session`, which point into `body`.
void untag_previous_response(inference::RequestFacts& facts, std::string& body);

// The path without a response's tag. Engines read a query only on routes without a body.
[[nodiscard]] std::string target_for_engine(const inference::Route& route,
                                            const http::Request& request);

// Whether an error answer says that the engine does not hold `engine_name`.
[[nodiscard]] bool reports_unknown_adapter(std::string_view engine_name, int status,
                                           std::string_view body);

// Those that engines read, and those that placement::kForwardHeader names, except for the ones that
// select weights or change how a body is read.
[[nodiscard]] http::Headers headers_for_engine(const http::Headers& headers);
// Without those of the connection, and without the engine's own x-dynamod-*.
[[nodiscard]] http::Headers headers_for_caller(const http::Headers& headers);

// An error in the shape of `api`, with the refusal's headers.
[[nodiscard]] http::Response refusal_response(inference::Api api,
                                              const placement::Refusal& refusal);

}  // namespace dynamod::agent
