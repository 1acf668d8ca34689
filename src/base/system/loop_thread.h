// An additional thread with its own event loop and clock, for a server that uses several cores.
#pragma once

#include <memory>
#include <thread>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>

#include "base/system/clock.h"

namespace dynamod::base {

// Threads may share a Log, a Metrics with its handles, and a ServerTls. A Clock's timers, an Rng,
// a TaskGroup, a Notifier, a Transport and a Server belong to one thread. Other threads reach them
// with run(), or with net::post() on executor().
class LoopThread {
 public:
  // Starts the thread.
  LoopThread();
  LoopThread(const LoopThread&) = delete;
  LoopThread& operator=(const LoopThread&) = delete;

  ~LoopThread() { stop(); }

  // Stops the loop and joins the thread, after which objects that use the executor can be
  // destroyed on the caller's. Every run() must have returned.
  void stop();

  [[nodiscard]] Executor executor() { return loop_.get_executor(); }

  [[nodiscard]] Clock& clock() { return *clock_; }

  // Runs `task` on this thread, and returns its result on the caller's. It cannot be cancelled.
  [[nodiscard]] Async<> run(Async<> task);

 private:
  net::io_context loop_{1};
  net::executor_work_guard<net::io_context::executor_type> work_{loop_.get_executor()};
  std::unique_ptr<Clock> clock_;
  std::thread thread_;
};

}  // namespace dynamod::base
