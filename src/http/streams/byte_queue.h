// Bytes from one coroutine to another, with a limit on what waits: how one connection is shared by
// several streams that are read at their own pace.
#pragma once

#include <string>
#include <utility>

#include "base/notifier.h"

namespace dynamod::http {

class ByteQueue {
 public:
  ByteQueue(const Executor& executor, std::size_t bytes_max)
      : bytes_max_(bytes_max), readable_(executor), writable_(executor) {}

  // Returns when there is room for more. What nobody will read is dropped.
  Task<> push(std::string bytes);
  // All that is there; "" at the end.
  Task<std::string> pop();

  // No more will be pushed.
  void end() {
    ended_ = true;
    readable_.notify();
  }

  // No more will be popped.
  void abandon() {
    abandoned_ = true;
    bytes_.clear();
    writable_.notify();
  }

 private:
  std::size_t bytes_max_;
  std::string bytes_;
  bool ended_ = false;
  bool abandoned_ = false;
  Notifier readable_;
  Notifier writable_;
};

}  // namespace dynamod::http
