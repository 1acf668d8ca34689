// A coroutine that something besides its caller may end: a timer (with_timeout.h), a gate that
// closes (kube/runtime/leader_gate.h).
#pragma once

#include <exception>
#include <memory>
#include <optional>
#include <utility>

#include <boost/asio/associated_cancellation_slot.hpp>
#include <boost/asio/co_spawn.hpp>

#include "base/async.h"
#include "base/cancel_slot.h"

namespace dynamod::base {

// Held by the operation's caller and by who may interrupt it.
class Interruption {
 public:
  // The operation ends where it waits; where it has not begun, it never does. Nothing after its
  // end.
  void interrupt() {
    interrupted_ = true;
    abort();
  }

  [[nodiscard]] bool interrupted() const { return interrupted_; }

 private:
  template <class T>
  friend Task<std::optional<Result<T>>> interruptible(std::shared_ptr<Interruption> interruption,
                                                      Async<T> operation);
  template <class T>
  static Task<std::optional<Result<T>>> run(std::shared_ptr<Interruption> self, Async<T> operation);
  template <class T, class Token>
  static auto async_run(std::shared_ptr<Interruption> self, Executor executor, Async<T> operation,
                        Token token);

  void abort() {
    if (running_) cancel_.emit(net::cancellation_type::terminal);
  }

  // Why there is no result: returns when it was interrupted, throws what else it was.
  void explain(const std::exception_ptr& failure) const;

  net::cancellation_signal cancel_;
  bool running_ = false;
  bool stopped_ = false;  // cancelled by the caller
  bool interrupted_ = false;
};

// co_spawn wants a default-constructible value, and a coroutine that is cancelled before its first
// step throws out of the loop: hence the optional and the flags.
template <class T>
Task<std::optional<Result<T>>> Interruption::run(std::shared_ptr<Interruption> self,
                                                 Async<T> operation) {
  if (self->stopped_ || self->interrupted_) co_return std::nullopt;
  self->running_ = true;
  co_return co_await std::move(operation);
}

template <class T, class Token>
auto Interruption::async_run(std::shared_ptr<Interruption> self, Executor executor,
                             Async<T> operation, Token token) {
  auto initiate = [self, executor](auto handler, Async<T> body) {
    auto slot = net::get_associated_cancellation_slot(handler);
    if (slot.is_connected()) {
      slot.assign([self](net::cancellation_type) {
        self->stopped_ = true;
        self->abort();
      });
    }
    auto finish = [self, done = std::move(handler)](std::exception_ptr failure,
                                                    std::optional<Result<T>> result) mutable {
      self->running_ = false;
      std::move(done)(std::move(failure), std::move(result));
    };
    net::co_spawn(executor, run<T>(self, std::move(body)),
                  detail::with_slot(self->cancel_.slot(), std::move(finish)));
  };
  // The exception travels as a value: explain() decides whose cancellation it was.
  return net::async_initiate<Token, void(std::exception_ptr, std::optional<Result<T>>)>(
      std::move(initiate), token, std::move(operation));
}

// The result of `operation`; nothing when it was interrupted. Its exceptions pass through.
template <class T>
Task<std::optional<Result<T>>> interruptible(std::shared_ptr<Interruption> interruption,
                                             Async<T> operation) {
  const Executor executor = co_await net::this_coro::executor;
  std::exception_ptr failure;
  std::optional<Result<T>> result;
  try {
    result = co_await Interruption::async_run<T>(interruption, executor, std::move(operation),
                                                 net::use_awaitable_t<Executor>());
  } catch (...) {
    failure = std::current_exception();
  }
  if (!result) interruption->explain(failure);
  co_return result;
}

}  // namespace dynamod::base
