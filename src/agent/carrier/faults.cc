#include "agent/carrier/faults.h"

#include <algorithm>
#include <utility>

#include "agent/carrier/rules.h"

namespace dynamod::agent {

namespace {

// A validation error may quote the whole request; the rest of such an answer is not kept.
constexpr std::size_t kEngineErrorBytesMax = std::size_t{1} << 20;

// An error page may quote the request's headers.
void hide_key(std::string& text, const std::string& key) {
  if (key.empty()) return;
  const std::string secret = "Bearer " + key;
  for (std::size_t at = text.find(secret); at != std::string::npos;
       at = text.find(secret, at + 1)) {
    std::fill_n(text.begin() + static_cast<std::ptrdiff_t>(at), secret.size(), '*');
  }
}

}  // namespace

EngineFailure classify_failure(const Error& error, Duration time_left) {
  if (time_left <= Duration::zero()) return EngineFailure::kTooSlow;
  if (error.kind == Error::Kind::kMayHaveArrived) return EngineFailure::kDropped;
  if (error.kind == Error::Kind::kTimeout) return EngineFailure::kStalled;
  return EngineFailure::kNotRun;
}

http::Response failure_response(inference::Api api, EngineFailure failure, const Error& error) {
  if (failure == EngineFailure::kTooSlow) {
    return inference::error_response(api,
                                     {.status = 504,
                                      .code = "worker_timeout",
                                      .message = "The engine does not answer: " + error.message});
  }
  using placement::Refusal;
  Refusal refusal{.message = "The worker's engine cannot answer: " + error.message};
  // With these two, which check_error() returns, the engine has answered.
  if (error.kind != Error::Kind::kUnauthorized && error.kind != Error::Kind::kNotFound)
    refusal.cause = Refusal::Cause::kEngineDown;
  if (failure == EngineFailure::kDropped) refusal.fault = Refusal::Fault::kDied;
  if (failure == EngineFailure::kStalled) refusal.fault = Refusal::Fault::kStalled;
  return refusal_response(api, refusal);
}

Async<http::Response> check_error(http::Response answer, std::string adapter, std::string key) {
  if (answer.status == 401 && !key.empty()) {
    co_return fail(Error::Kind::kUnauthorized, "it does not accept the agent's API key");
  }
  std::string text;
  while (answer.body && text.size() < kEngineErrorBytesMax) {
    CO_TRY(const auto piece, co_await answer.body->next());
    if (!piece) break;
    text += *piece;
  }
  if (!adapter.empty() && reports_unknown_adapter(adapter, answer.status, text)) {
    co_return fail(Error::Kind::kNotFound, "it no longer holds the adapter");
  }
  hide_key(text, key);
  answer.body = http::text_body(std::move(text));
  co_return answer;
}

}  // namespace dynamod::agent
