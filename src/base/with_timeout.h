// A time limit for any coroutine, by the Clock that is passed (so it works in virtual time).
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/interruptible.h"
#include "base/system/clock.h"

namespace dynamod::base {

namespace detail {

// Interrupts when the time has come, unless it is destroyed before.
class TimeLimit {
 public:
  // `clock` outlives it.
  TimeLimit(Clock& clock, Duration limit, std::shared_ptr<Interruption> interruption);
  TimeLimit(const TimeLimit&) = delete;
  TimeLimit& operator=(const TimeLimit&) = delete;

  ~TimeLimit() { clock_.cancel(timer_); }

 private:
  Clock& clock_;
  Clock::TimerId timer_;
};

[[nodiscard]] Error timed_out(const std::string& what, Duration limit);

}  // namespace detail

// The result of `operation`, or kTimeout "<what>: no answer within <limit>" after cancelling it and
// waiting for its end. An exception of `operation` passes through. `clock` outlives the call.
template <class T>
Async<T> with_timeout(Clock& clock, Duration limit, std::string what, Async<T> operation) {
  const auto interruption = std::make_shared<Interruption>();
  const detail::TimeLimit time_limit(clock, limit, interruption);
  std::optional<Result<T>> result = co_await interruptible<T>(interruption, std::move(operation));
  if (result) co_return *std::move(result);
  co_return std::unexpected(detail::timed_out(what, limit));
}

}  // namespace dynamod::base
