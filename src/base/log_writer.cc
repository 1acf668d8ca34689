// spdlog's asynchronous logger bounds lines instead of bytes, and waits for a paused reader at
// exit.
#include "base/log_writer.h"

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <climits>
#include <condition_variable>
#include <mutex>
#include <string>
#include <utility>

#include <poll.h>
#include <unistd.h>

namespace dynamod::base {

struct LogWriter::Queue {
  Queue(int target, std::size_t limit) : descriptor(target), bytes_max(limit) {}

  void add(std::string_view line) {
    const std::scoped_lock lock(mutex);
    if (waiting.size() + writing_bytes + line.size() >= bytes_max) {
      ++dropped;
      return;
    }
    if (waiting.empty()) changed.notify_all();
    waiting.append(line).push_back('\n');
  }

  void write_until_closed() {
    std::unique_lock lock(mutex);
    for (;;) {
      changed.wait(lock, [this] { return !waiting.empty() || is_closed; });
      if (waiting.empty()) return;
      const std::string lines = std::exchange(waiting, {});
      writing_bytes = lines.size();
      lock.unlock();
      write(lines);
      lock.lock();
      writing_bytes = 0;
      changed.notify_all();
    }
  }

  // A pipe keeps a write of up to PIPE_BUF bytes apart from those of other writers, so no line is
  // split between two.
  void write(std::string_view lines) {
    while (!lines.empty()) {
      const std::size_t size = std::min(lines.rfind('\n', PIPE_BUF - 1), lines.size() - 1) + 1;
      const ssize_t written = ::write(descriptor, lines.data(), size);
      if (written > 0) {
        lines.remove_prefix(static_cast<std::size_t>(written));
      } else if (errno == EAGAIN) {
        pollfd room{.fd = descriptor, .events = POLLOUT, .revents = 0};
        ::poll(&room, 1, -1);
      } else if (errno != EINTR) {
        dropped += static_cast<std::uint64_t>(std::ranges::count(lines, '\n'));
        return;
      }
    }
  }

  const int descriptor;
  const std::size_t bytes_max;
  std::atomic<std::uint64_t> dropped = 0;
  std::mutex mutex;  // It guards the members below.
  std::condition_variable changed;
  std::string waiting;
  std::size_t writing_bytes = 0;
  bool is_closed = false;
};

LogWriter::LogWriter(int descriptor, std::size_t bytes_max)
    : queue_(std::make_shared<Queue>(descriptor, bytes_max)),
      thread_([queue = queue_] { queue->write_until_closed(); }) {}

LogWriter::~LogWriter() {
  std::unique_lock lock(queue_->mutex);
  queue_->is_closed = true;
  queue_->changed.notify_all();
  const bool is_flushed = queue_->changed.wait_for(lock, kLogFlushLimit, [this] {
    return queue_->waiting.empty() && queue_->writing_bytes == 0;
  });
  lock.unlock();
  if (is_flushed) {
    thread_.join();
  } else {
    thread_.detach();
  }
}

Log::Sink LogWriter::sink() const {
  return [queue = queue_](std::string_view line) { queue->add(line); };
}

std::uint64_t LogWriter::dropped() const {
  return queue_->dropped;
}

}  // namespace dynamod::base
