// Time limits and the received body.
#include "http/client/handler_call.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include "base/with_timeout.h"

namespace dynamod::http {

namespace {

constexpr Duration kNoLimit =
    std::chrono::hours(24 * 365 * 100);  // may be added to a time without overflow

long long ms_of(Duration duration) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(duration).count();
}

}  // namespace

Error broken_connection() {
  return {Error::Kind::kMayHaveArrived, "the connection broke: connection reset by peer"};
}

// The server's body as its client gets it.
class HandlerCall::ReceivedBody final : public Body {
 public:
  ReceivedBody(std::shared_ptr<HandlerCall> call, std::unique_ptr<Body> sent)
      : call_(std::move(call)), sent_(std::move(sent)) {}

  Async<std::optional<std::string>> next() override {
    if (failure_) co_return std::unexpected(*failure_);
    const Duration limit = call_->left();
    Result<std::optional<std::string>> piece = co_await call_->limited(sent_->next(), limit);
    if (!piece) {
      const bool ours = piece.error().kind == Error::Kind::kTimeout ||
                        piece.error().kind == Error::Kind::kMayHaveArrived;
      co_return fail_with(ours ? std::move(piece).error() : broken_connection());
    }
    if (!*piece) co_return std::nullopt;
    bytes_ += (*piece)->size();
    const std::size_t allowed = call_->options_.response_bytes_max;
    if (bytes_ > allowed) {
      co_return fail_with({Error::Kind::kTooLarge,
                           fmt::format("the answer is larger than the {} bytes allowed", allowed)});
    }
    co_return *std::move(piece);
  }

  [[nodiscard]] std::optional<std::uint64_t> size() const override { return sent_->size(); }

 private:
  std::unexpected<Error> fail_with(Error error) {
    failure_ = error;
    return std::unexpected(std::move(error));
  }

  std::shared_ptr<HandlerCall> call_;
  std::unique_ptr<Body> sent_;
  std::size_t bytes_ = 0;
  std::optional<Error> failure_;
};

HandlerCall::HandlerCall(Clock& clock, const SendOptions& options)
    : clock_(clock), options_(options), started_(clock.now()) {}

HandlerCall::~HandlerCall() {
  disarm();
}

Async<Response> HandlerCall::run(std::shared_ptr<HandlerCall> call, Async<Response> answer) {
  const Duration limit = std::min(call->left(), call->options_.head_limit.value_or(kNoLimit));
  Result<Response> response = co_await call->limited(std::move(answer), limit);
  if (!response) co_return response;
  if (response->body) {
    response->body = std::make_unique<ReceivedBody>(std::move(call), std::move(response->body));
  }
  co_return response;
}

void HandlerCall::snap() {
  broken_ = true;
  if (fire_ == nullptr) return;
  disarm();
  arm(now());
}

// `operation` until its end, the limit, or the break of the connection.
template <class T>
Async<T> HandlerCall::limited(Async<T> operation, Duration limit) {
  Result<T> result = co_await with_timeout(*this, limit, "", std::move(operation));
  if (broken_)  // an answer that comes at the same moment is lost too
    co_return std::unexpected(broken_connection());
  const bool is_late = timer_fired_ && !result && result.error().kind == Error::Kind::kTimeout;
  if (!is_late) co_return result;
  co_return fail(Error::Kind::kTimeout,
                 fmt::format("no answer within {} ms", ms_of(now() - started_)));
}

Duration HandlerCall::left() const {
  if (!options_.deadline) return kNoLimit;
  return std::max(Duration::zero(), *options_.deadline - (now() - started_));
}

HandlerCall::TimerId HandlerCall::at(SteadyTime when, std::move_only_function<void()> fire) {
  fire_ = std::move(fire);
  arm(broken_ ? now() : when);
  return 0;
}

bool HandlerCall::cancel(TimerId /*id*/) {
  const bool pending = fire_ != nullptr;
  disarm();
  fire_ = nullptr;
  return pending;
}

void HandlerCall::arm(SteadyTime when) {
  timer_fired_ = false;
  if (when - now() >= kNoLimit) return;  // a timer would only make an idle loop jump there
  timer_ = clock_.at(when, [this] {
    timer_.reset();
    timer_fired_ = true;
    auto fire = std::exchange(fire_, nullptr);
    if (fire) fire();
  });
}

void HandlerCall::disarm() {
  if (timer_) clock_.cancel(*timer_);
  timer_.reset();
}

}  // namespace dynamod::http
