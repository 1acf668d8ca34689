// The time limit cancels one waiter and does not wake the others.
#include "base/wait_for.h"

#include "base/with_timeout.h"

namespace dynamod::base {

namespace {

Async<> wait_without_limit(Broadcast& changed, const std::function<bool()>& is_done) {
  while (!is_done()) co_await changed.wait();
  co_return Result<>();
}

}  // namespace

Task<bool> wait_for(Clock& clock, Broadcast& changed, Duration limit,
                    std::function<bool()> is_done) {
  const SteadyTime deadline = clock.now() + limit;
  while (!is_done()) {
    const Duration left = deadline - clock.now();
    if (left <= Duration::zero()) co_return false;
    (void)co_await with_timeout(clock, left, "", wait_without_limit(changed, is_done));
  }
  co_return true;
}

}  // namespace dynamod::base
