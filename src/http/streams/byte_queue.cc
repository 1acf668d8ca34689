// Waiting for bytes and for room.
#include "http/streams/byte_queue.h"

namespace dynamod::http {

Task<> ByteQueue::push(std::string bytes) {
  if (abandoned_ || ended_) co_return;
  bytes_ += bytes;
  readable_.notify();
  while (bytes_.size() > bytes_max_ && !abandoned_) co_await writable_.wait();
}

Task<std::string> ByteQueue::pop() {
  while (bytes_.empty() && !ended_) co_await readable_.wait();
  writable_.notify();
  co_return std::exchange(bytes_, {});
}

}  // namespace dynamod::http
