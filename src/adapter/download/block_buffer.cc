// A block that comes in one piece is not copied.
#include "adapter/download/block_buffer.h"

#include <algorithm>

namespace dynamod::adapter {

Result<> BlockBuffer::add(std::string_view bytes, const Write& write) {
  DYN_ASSERT(bytes.size() <= missing().size());
  while (!bytes.empty()) {
    const auto size =
        static_cast<std::size_t>(std::min(block_bytes_ - left_.begin % block_bytes_, left_.size()));
    std::string_view block = bytes.substr(0, size - held_.size());
    bytes.remove_prefix(block.size());
    if (block.size() < size) {
      held_.reserve(size);
      held_ += block;
      if (held_.size() < size) break;
      block = held_;
    }
    const Result<> written = write(left_.begin, block);
    held_.clear();
    CHECK_OK(written);
    left_.begin += size;
  }
  if (left_.size() == 0) held_.shrink_to_fit();
  return {};
}

}  // namespace dynamod::adapter
