// The two error shapes, as bodies and as events.
#include "protocol/inference/api_error.h"

#include <algorithm>
#include <chrono>
#include <string_view>

#include "base/document/json_fields.h"
#include "base/text/utf8.h"

namespace dynamod::inference {

namespace {

constexpr Duration kRetryAfterMax = std::chrono::seconds(60);

std::string_view error_type(Api api, int status) {
  const bool is_anthropic = api == Api::kAnthropic;
  if (status == 401) return "authentication_error";
  if (status == 403) return "permission_error";
  if (status == 429) return "rate_limit_error";
  if (is_anthropic && status == 404) return "not_found_error";
  if (is_anthropic && status == 413) return "request_too_large";
  if (is_anthropic && status == 503) return "overloaded_error";
  if (is_anthropic && status == 504) return "timeout_error";
  if (status < 500) return "invalid_request_error";
  return is_anthropic ? "api_error" : "server_error";
}

json::value text_or_null(std::string_view text) {
  if (text.empty()) return nullptr;
  return json::string(replace_invalid_utf8(text));
}

json::object error_document(Api api, const ApiError& error) {
  json::object details;
  details["message"] = replace_invalid_utf8(error.message);
  details["type"] = error_type(api, error.status);
  json::object document;
  if (api == Api::kAnthropic) {
    document["type"] = "error";
  } else {
    details["param"] = text_or_null(error.param);
    details["code"] = text_or_null(error.code);
  }
  document["error"] = std::move(details);
  return document;
}

}  // namespace

ApiError unreadable_body(const Error& error) {
  switch (error.kind) {
    case Error::Kind::kTooLarge:
      return {413, "request_too_large", error.message};
    case Error::Kind::kTimeout:
      return {408, "request_timeout", error.message};
    case Error::Kind::kRateLimited:
      return {.status = 429,
              .code = "queue_full",
              .message = error.message,
              .retry_after = std::chrono::seconds(1)};
    default:
      return {400, "invalid_body", "The request body cannot be read: " + error.message};
  }
}

ApiError read_error(int status, std::string_view body) {
  const json::value document = decode_json(body).value_or(nullptr);
  ApiError error{.status = status,
                 .code = string_at(document, "error.code"),
                 .message = string_at(document, "error.message"),
                 .param = string_at(document, "error.param")};
  if (error.message.empty()) error.message = string_at(document, "message");
  if (error.message.empty())
    error.message = "The request failed with HTTP status " + std::to_string(status) + ".";
  return error;
}

http::Response error_response(Api api, const ApiError& error) {
  http::Response response =
      http::json_response(error.status, encode_json(error_document(api, error)));
  if (error.retry == Retry::kNever) response.headers.add("x-should-retry", "false");
  if (error.retry_after) {
    const Duration wait =
        std::clamp<Duration>(*error.retry_after, std::chrono::milliseconds(1), kRetryAfterMax);
    response.headers.add("Retry-After",
                         std::to_string(std::chrono::ceil<std::chrono::seconds>(wait).count()));
    response.headers.add(
        "retry-after-ms",
        std::to_string(std::chrono::ceil<std::chrono::milliseconds>(wait).count()));
  }
  return response;
}

// Anthropic's SDK raises on the event's name, and OpenAI's on the member `error`. That includes
// the Responses API, whose documented error event is flat and raises nothing, so it gets both.
std::string error_event(const Route& route, const ApiError& error) {
  json::object document = error_document(route.api, error);
  if (route.operation == Operation::kResponses) {
    document["type"] = "error";
    document["code"] = text_or_null(error.code);
    document["message"] = replace_invalid_utf8(error.message);
    document["param"] = text_or_null(error.param);
  }
  return "event: error\ndata: " + encode_json(document) + "\n\n";
}

}  // namespace dynamod::inference
