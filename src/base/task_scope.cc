// A cancelled coroutine cannot await, so that is turned off while its tasks are stopped.
#include "base/task_scope.h"

#include <algorithm>
#include <exception>
#include <memory>
#include <optional>
#include <utility>

#include <boost/asio/this_coro.hpp>

#include "base/broadcast.h"

namespace dynamod::base {

namespace {

struct IndexRun {
  std::size_t count;
  std::function<Async<>(std::size_t)> work;
  std::size_t next = 0;
  std::size_t done = 0;
  std::optional<Error> failure = {};
  Broadcast ended = {};
};

Async<> take_indexes(std::shared_ptr<IndexRun> run) {
  while (run->next < run->count && !run->failure) {
    Result<> result = co_await run->work(run->next++);
    if (!result && !run->failure) run->failure = std::move(result).error();
    ++run->done;
  }
  run->ended.notify_all();
  co_return Result<>();
}

Async<> await_indexes(TaskGroup* tasks, std::shared_ptr<IndexRun> run, std::size_t limit) {
  for (std::size_t i = 0; i < std::min(limit, run->count); ++i)
    tasks->spawn("for each index", take_indexes(run));
  while (run->done < run->count && !run->failure) co_await run->ended.wait();
  if (run->failure) co_return std::unexpected(*run->failure);
  co_return Result<>();
}

}  // namespace

Async<> with_tasks(std::function<Async<>(TaskGroup*)> body) {
  const Executor executor = co_await net::this_coro::executor;
  TaskGroup tasks(executor);
  Result<> result;
  std::exception_ptr cancellation;
  try {
    result = co_await body(&tasks);
  } catch (...) {
    cancellation = std::current_exception();
  }
  co_await net::this_coro::throw_if_cancelled(false);
  co_await tasks.stop();
  co_await net::this_coro::throw_if_cancelled(true);
  if (cancellation) std::rethrow_exception(cancellation);
  co_return result;
}

Async<> for_each_index(std::size_t count, std::size_t limit,
                       std::function<Async<>(std::size_t)> work) {
  const auto run = std::make_shared<IndexRun>(count, std::move(work));
  return with_tasks([run, limit](TaskGroup* tasks) { return await_indexes(tasks, run, limit); });
}

}  // namespace dynamod::base
