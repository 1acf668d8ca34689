// The budget's arithmetic, and the errors of reading a body.
#include "agent/carrier/body_budget.h"

#include <algorithm>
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
  const SteadyTime now = clock_.now();
  while (more > budget_.free_bytes) {
    if (budget_.uploads.empty() || budget_.uploads.begin()->first > now) return false;
    BodyCharge& slowest = *budget_.uploads.begin()->second;
    slowest.release();
    slowest.interruption_->interrupt();
  }
  if (!interruption_) {
    interruption_ = std::make_shared<Interruption>();
    behind_at_ = now + kUploadLeadMax;
  }
  const std::chrono::microseconds earned(more * 1'000'000 / kUploadBytesPerSecondMin);
  behind_at_ = std::min<SteadyTime>(behind_at_ + earned, now + kUploadLeadMax);
  budget_.free_bytes -= more;
  bytes_ += more;
  return true;
}

Async<std::optional<std::string>> BodyCharge::next_piece(http::Body& body) {
  return interruption_ ? next_charged_piece(body) : body.next();
}

Async<std::optional<std::string>> BodyCharge::next_charged_piece(http::Body& body) {
  waiting_ = budget_.uploads.emplace(behind_at_, this);
  auto piece = co_await interruptible(interruption_, body.next());
  stop_waiting();
  if (interruption_->interrupted()) co_return fail(Error::Kind::kRateLimited, "it is too slow");
  co_return *std::move(piece);
}

void BodyCharge::stop_waiting() {
  if (waiting_) budget_.uploads.erase(*waiting_);
  waiting_.reset();
}

void BodyCharge::release() {
  stop_waiting();
  budget_.free_bytes += std::exchange(bytes_, 0);
}

Task<std::expected<std::string, inference::ApiError>> read_charged_body(
    std::unique_ptr<http::Body> body, BodyCharge& charge) {
  std::string bytes;
  if (!body) co_return bytes;
  const std::uint64_t declared = body->size().value_or(0);
  if (declared > inference::kRequestBytesMax) co_return body_too_large();
  for (;;) {
    auto piece = co_await charge.next_piece(*body);
    if (!piece && piece.error().kind == Error::Kind::kRateLimited) co_return budget_used_up();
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
