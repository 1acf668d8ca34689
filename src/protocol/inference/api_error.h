// Errors as inference clients expect them: in OpenAI's or Anthropic's shape, with the headers that
// control the retries of their SDKs.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "http/message.h"
#include "protocol/inference/routes.h"

namespace dynamod::inference {

// The SDKs retry 408, 409, 429 and 5xx twice, unless x-should-retry says otherwise.
enum class Retry : std::uint8_t { kByStatus, kNever };

struct ApiError {
  int status = 400;
  std::string code = {};     // such as "model_not_found"; Anthropic's shape has no place for it
  std::string message = {};  // any bytes; invalid UTF-8 is replaced
  std::string param = {};    // the request's member that is at fault, or ""
  Retry retry = Retry::kByStatus;
  // Sent as retry-after-ms, and rounded up as Retry-After. At most a minute is sent, because
  // OpenAI's SDK gives up on long waits.
  std::optional<Duration> retry_after = std::nullopt;

  friend bool operator==(const ApiError&, const ApiError&) = default;
};

// Whether an engine's answer with this status speaks against the engine. With 501 it only says that
// it does not support the request.
[[nodiscard]] constexpr bool is_engine_error(int status) {
  return status >= 500 && status != 501;
}

// Converts an error of http::BodyReader::read() to the error for the client.
[[nodiscard]] ApiError unreadable_body(const Error& error);

// What an error response in either shape says. It accepts any body.
[[nodiscard]] ApiError read_error(int status, std::string_view body);

[[nodiscard]] http::Response error_response(Api api, const ApiError& error);

// A complete server-sent event on which the SDKs raise an exception. It must not follow a partial
// event; EventFramer::fail() sees to that.
[[nodiscard]] std::string error_event(const Route& route, const ApiError& error);

}  // namespace dynamod::inference
