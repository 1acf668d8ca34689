// The carrier's pure decisions: how each engine selects an adapter, which headers pass, and how a
// refusal is written. They follow the sources of vLLM 0.31 and 0.32, and SGLang 0.5.23 and 1.0.1.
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

// Returns false if the engine would ignore the adapter on `route`, and answer with the base model.
[[nodiscard]] bool applies_adapters(engines::EngineKind kind, const inference::Route& route);

// Returns the value of `model` that selects the adapter that the engine holds as `engine_name`.
[[nodiscard]] std::string model_for_engine(engines::EngineKind kind, std::string_view engine_name);

// Returns the edit of a body that makes the engine use `engine_model`. `adapter` is the engine's
// name for the adapter, or "" for the base model.
[[nodiscard]] http::Splice select_weights(const inference::Route& route,
                                          const inference::RequestFacts& facts,
                                          std::string_view engine_model, std::string_view adapter);

// Removes the tag from `previous_response_id`, and keeps the offset of `facts.model` right. Clears
// `facts.user`, `facts.prompt` and `facts.session`, which point into `body`.
void untag_previous_response(inference::RequestFacts& facts, std::string& body);

// Returns the request's target without the worker's tag in a response ID. The query is kept only on
// routes without a body, because engines read it nowhere else.
[[nodiscard]] std::string target_for_engine(const inference::Route& route,
                                            const http::Request& request);

// Returns true if an error answer says that the engine does not hold `engine_name`.
[[nodiscard]] bool reports_unknown_adapter(std::string_view engine_name, int status,
                                           std::string_view body);

// Returns whether a gateway's request may be sent with the engine's key. It may if the gateway has
// checked a key of its own, or if the client has sent the engine's.
[[nodiscard]] bool may_use_engine_key(const http::Headers& headers, std::string_view key);

// Returns the request headers that engines read, and those that placement::kForwardHeader names.
// Headers that select weights or change how a body is read never pass.
[[nodiscard]] http::Headers headers_for_engine(const http::Headers& headers);
// Returns a direct caller's headers without those that never pass.
[[nodiscard]] http::Headers headers_from_client(const http::Headers& headers);
// Returns the engine's response headers without those of the connection and without x-dynamod-*.
[[nodiscard]] http::Headers headers_for_caller(const http::Headers& headers);
// Returns the headers without x-dynamod-*, which the carrier would take for a gateway's.
[[nodiscard]] http::Headers without_gateway_headers(const http::Headers& headers);

// Returns an error response in the format of `api`, with the refusal's headers.
[[nodiscard]] http::Response refusal_response(inference::Api api,
                                              const placement::Refusal& refusal);

}  // namespace dynamod::agent
