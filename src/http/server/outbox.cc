// One write runs at a time, in the caller's coroutine or in a task.
#include "http/server/outbox.h"

#include <utility>

namespace dynamod::http {

// Ends a turn at writing, also by cancellation.
class Outbox::Turn {
 public:
  explicit Turn(Outbox& outbox) : outbox_(outbox) {}

  Turn(const Turn&) = delete;
  Turn& operator=(const Turn&) = delete;

  ~Turn() {
    outbox_.is_writing_ = false;
    outbox_.writing_bytes_ = 0;
    outbox_.watchdog_.pause();
    outbox_.written_.notify_all();
  }

 private:
  Outbox& outbox_;
};

Outbox::Outbox(Clock& clock, Stream& stream, TaskGroup& tasks, Duration write_limit,
               std::function<void()> abort)
    : stream_(stream),
      tasks_(tasks),
      write_limit_(write_limit),
      abort_(std::move(abort)),
      watchdog_(clock) {}

void Outbox::put(std::string_view bytes) {
  if (has_failed_) return;
  if (!is_writing_ && waiting_.empty()) bytes.remove_prefix(stream_.try_write(bytes));
  if (bytes.empty()) return;
  waiting_ += bytes;
  if (!std::exchange(is_writing_, true)) tasks_.spawn("http output", write_waiting());
}

Async<> Outbox::write(std::string bytes) {
  if (waiting_.empty()) {
    waiting_ = std::move(bytes);
  } else {
    waiting_ += bytes;
  }
  if (!std::exchange(is_writing_, true)) {
    (void)co_await write_waiting();
  } else {
    co_await written_.wait();
  }
  if (has_failed_) co_return fail(Error::Kind::kUnavailable, "the caller went away");
  co_return Result<>();
}

Async<> Outbox::write_waiting() {
  const Turn turn(*this);
  while (!waiting_.empty() && !has_failed_) {
    watchdog_.arm(write_limit_, [this] { abort_(); });
    writing_bytes_ = waiting_.size();
    const Result<> written = co_await stream_.write(std::exchange(waiting_, {}));
    has_failed_ = !written;
  }
  if (has_failed_) abort_();
  co_return Result<>();
}

}  // namespace dynamod::http
