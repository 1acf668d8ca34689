// The budget's arithmetic, and the errors of reading a body.
#include "agent/carrier/body_budget.h"

#include <utility>

#include <fmt/format.h>

#include "protocol/inference/request_body.h"

namespace dynamod::agent {

namespace {

std::unexpected<inference::ApiError> body_too_large() {
  return std::unexpected(
      inference::ApiError{.status = 413,
                          .code = "request_too_large",
                          .message = fmt::format("The request body is over the limit of {} MiB.",
                                                 inference::kRequestBytesMax >> 20U)});
}

std::unexpected<inference::ApiError> body_unreadable(const Error& error) {
  if (error.kind == Error::Kind::kTooLarge) return body_too_large();
  return std::unexpected(
      inference::ApiError{.status = error.kind == Error::Kind::kTimeout ? 408 : 400,
                          .code = "incomplete_body",
                          .message = "The request body cannot be read: " + error.message});
}

std::unexpected<inference::ApiError> budget_used_up() {
  return std::unexpected(
      inference::ApiError{.status = 429,
                          .code = "queue_full",
                          .message = "The worker holds too many large requests. Retry shortly.",
                          .retry_after = std::chrono::seconds(1)});
}

}  // namespace

bool BodyCharge::grow_to(std::size_t body_bytes) {
  if (body_bytes <= kUnchargedBodyBytes + bytes_) return true;
  const std::size_t more = body_bytes - kUnchargedBodyBytes - bytes_;
  if (more > budget_.free_bytes) return false;
  budget_.free_bytes -= more;
  bytes_ += more;
  return true;
}

Task<std::expected<std::string, inference::ApiError>> read_charged_body(
    std::unique_ptr<http::Body> body, BodyCharge& charge) {
  std::string bytes;
  if (!body) co_return bytes;
  const std::uint64_t declared = body->size().value_or(0);
  if (declared > inference::kRequestBytesMax) co_return body_too_large();
  for (;;) {
    auto piece = co_await body->next();
    if (!piece) co_return body_unreadable(piece.error());
    if (!*piece) co_return bytes;
    const std::size_t size = bytes.size() + (*piece)->size();
    if (size > inference::kRequestBytesMax) co_return body_too_large();
    if (!charge.grow_to(size)) co_return budget_used_up();
    if (bytes.empty()) {
      bytes = std::move(**piece);
      continue;
    }
    // Pages that are reserved and not yet written cost no memory.
    if (declared > bytes.capacity()) bytes.reserve(declared);
    bytes += **piece;
  }
}

}  // namespace dynamod::agent
