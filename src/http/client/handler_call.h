// One call of a Handler in the same process, as its caller sees it over a socket: limits, sizes,
// and a connection that may break. For handler_transport.h and the simulated network.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "base/system/clock.h"
#include "http/message.h"
#include "http/transport.h"

namespace dynamod::http {

// with_timeout() takes its time limit from a Clock: this one can be told to fire at once, which is
// how a connection breaks under an operation that waits.
class HandlerCall final : private Clock {
 public:
  // `clock` outlives the call and the response's body.
  HandlerCall(Clock& clock, const SendOptions& options);
  HandlerCall(const HandlerCall&) = delete;
  HandlerCall& operator=(const HandlerCall&) = delete;
  ~HandlerCall() override;

  // What send() gives when `answer` is what the server does: its Error is a 500, and the response's
  // body keeps the same limits. Cancelling the caller cancels `answer`.
  [[nodiscard]] static Async<Response> run(std::shared_ptr<HandlerCall> call,
                                           Async<Response> answer);

  // kMayHaveArrived for the operation that waits and for all that follow.
  void snap();

 private:
  class ReceivedBody;

  template <class T>
  Async<T> limited(Async<T> operation, Duration limit);
  [[nodiscard]] Duration left() const;

  [[nodiscard]] SteadyTime now() const override { return clock_.now(); }

  [[nodiscard]] WallTime wall() const override { return clock_.wall(); }

  TimerId at(SteadyTime when, std::move_only_function<void()> fire) override;
  bool cancel(TimerId id) override;
  void arm(SteadyTime when);
  void disarm();

  Clock& clock_;
  SendOptions options_;
  SteadyTime started_;
  std::move_only_function<void()> fire_;  // one operation at a time
  std::optional<TimerId> timer_;
  bool timer_fired_ = false;
  bool broken_ = false;
};

// What a caller is told when the connection breaks.
[[nodiscard]] Error broken_connection();

}  // namespace dynamod::http
