// Mutual exclusion between coroutines of one thread, across awaits. Callers that want the result of
// the running operation use single_flight.h instead.
#pragma once

#include <memory>
#include <utility>

#include "base/broadcast.h"

namespace dynamod::base {

// It outlives its locks and waits. Waiters get the lock in no particular order.
class AsyncMutex {
  struct Unlock {
    void operator()(AsyncMutex* mutex) const {
      mutex->is_locked_ = false;
      mutex->unlocked_.notify_all();
    }
  };

 public:
  // Unlocks when it is destroyed, so also when its coroutine is cancelled.
  using Lock = std::unique_ptr<AsyncMutex, Unlock>;

  [[nodiscard]] Task<Lock> lock() {
    while (is_locked_) co_await unlocked_.wait();
    co_return try_lock();
  }

  // Returns null if the mutex is locked.
  [[nodiscard]] Lock try_lock() { return Lock(std::exchange(is_locked_, true) ? nullptr : this); }

  // Waits until the current holder, if any, has unlocked. Another may hold the lock by then.
  Task<> wait_for_holder() {
    if (is_locked_) co_await unlocked_.wait();
  }

  [[nodiscard]] bool is_locked() const { return is_locked_; }

 private:
  bool is_locked_ = false;
  Broadcast unlocked_;
};

}  // namespace dynamod::base
