#include "base/notifier.h"

#include <utility>

#include <boost/asio/post.hpp>

namespace dynamod::base {

void Notifier::notify() {
  if (!waiter_.has_waiters()) is_pending_ = true;
  waiter_.notify_one();
}

// A pending notification still yields, so that a loop which notifies itself starves no other work.
Task<> Notifier::wait() {
  if (std::exchange(is_pending_, false)) {
    co_await net::post(executor_, net::use_awaitable_t<Executor>());
  } else {
    co_await waiter_.wait();
  }
}

}  // namespace dynamod::base
