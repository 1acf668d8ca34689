// Whole writes of several coroutines to one Stream, in the order in which they were asked for.
#pragma once

#include <string>
#include <utility>

#include "base/notifier.h"
#include "base/stream.h"

namespace dynamod::http {

class SerialWriter {
 public:
  // `stream` outlives the writer.
  SerialWriter(const Executor& executor, Stream& stream) : stream_(stream), turn_(executor) {
    turn_.notify();
  }

  Async<> write(std::string bytes) {
    co_await turn_.wait();
    const Turn turn{turn_};
    co_return co_await stream_.write(std::move(bytes));
  }

 private:
  // Given back also when the write is cancelled.
  struct Turn {
    Notifier& next;

    ~Turn() { next.notify(); }
  };

  Stream& stream_;
  Notifier turn_;  // notified while nobody writes
};

}  // namespace dynamod::http
