// The thread, and the passage of a task to it and back.
#include "base/system/loop_thread.h"

#include <utility>

#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/co_spawn.hpp>

namespace dynamod::base {

LoopThread::LoopThread() : clock_(make_real_clock(executor())), thread_([this] { loop_.run(); }) {}

void LoopThread::stop() {
  loop_.stop();
  if (thread_.joinable()) thread_.join();
}

Async<> LoopThread::run(Async<> task) {
  // An unconnected slot: the caller's cancellation must not be delivered across threads.
  auto token =
      net::bind_cancellation_slot(net::cancellation_slot(), net::use_awaitable_t<Executor>());
  co_return co_await net::co_spawn(executor(), std::move(task), std::move(token));
}

}  // namespace dynamod::base
