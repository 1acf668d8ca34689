// What a server sends on one connection, in order. Bytes can be added without waiting, so that
// callbacks and timers can write too.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

#include "base/broadcast.h"
#include "base/stream.h"
#include "base/task_group.h"
#include "http/server/watchdog.h"

namespace dynamod::http {

class Outbox {
 public:
  // The references outlive it, and `tasks` is stopped first. `abort` must close the stream. It is
  // called when a write fails, or has taken `write_limit`.
  Outbox(Clock& clock, Stream& stream, TaskGroup& tasks, Duration write_limit,
         std::function<void()> abort);

  // What the peer does not take at once is written in the background.
  void put(std::string_view bytes);
  // Returns when `bytes`, which may be "", and all before them are written.
  [[nodiscard]] Async<> write(std::string bytes);

  // The bytes that are not yet written.
  [[nodiscard]] std::size_t size() const { return waiting_.size() + writing_bytes_; }

 private:
  class Turn;

  // Needs is_writing_ to be set, and clears it.
  Async<> write_waiting();

  Stream& stream_;
  TaskGroup& tasks_;
  Duration write_limit_;
  std::function<void()> abort_;
  std::string waiting_;
  std::size_t writing_bytes_ = 0;
  bool is_writing_ = false;
  bool has_failed_ = false;
  Watchdog watchdog_;
  Broadcast written_;
};

}  // namespace dynamod::http
