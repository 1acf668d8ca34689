// Classifies a failed call to the engine, and reports it to the gateway. The gateway limits how
// many engines one request can crash, so it must know whether the engine had the request.
#pragma once

#include <cstdint>
#include <string>

#include "http/message.h"
#include "protocol/inference/routes.h"

namespace dynamod::agent {

enum class EngineFailure : std::uint8_t {
  kNotRun,   // it was not sent, or the engine lacks the adapter or refuses the agent's key
  kDropped,  // the engine had it, and closed the connection
  kStalled,  // the transport gave up on the engine before the answer's limit
  kTooSlow,  // the answer's limit has passed; another worker would take as long
};

// `error` comes from the transport or check_error(). `time_left` is the rest of the answer's limit.
[[nodiscard]] EngineFailure classify_failure(const Error& error, Duration time_left);

// Returns a 504 for kTooSlow, and otherwise the refusal `elsewhere`. That has
// placement::kFaultHeader unless the failure is kNotRun.
[[nodiscard]] http::Response failure_response(inference::Api api, EngineFailure failure,
                                              const Error& error);

// Examines an answer with a status of 400 or more. Fails if the engine rejects the agent's `key` or
// has lost `adapter`, which is no fault of the request. Otherwise returns it with the key masked.
[[nodiscard]] Async<http::Response> check_error(http::Response answer, std::string adapter,
                                                std::string key);

}  // namespace dynamod::agent
