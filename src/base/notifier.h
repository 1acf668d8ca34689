// Waking a coroutine that waits for a change: wait() returns after the next notify(), or at once if
// one came since the last wait() ended. So `while (!condition) co_await changed.wait();` never
// sleeps through a change.
#pragma once

#include "base/async.h"
#include "base/broadcast.h"

namespace dynamod::base {

// One waiter at a time; notify() is cheap and may be called from any place on the core thread.
class Notifier {
 public:
  explicit Notifier(const Executor& executor) : executor_(executor) {}

  void notify();
  // Throws operation_aborted when the waiting coroutine is cancelled.
  Task<> wait();

 private:
  Executor executor_;
  Broadcast waiter_;
  bool is_pending_ = false;
};

}  // namespace dynamod::base
