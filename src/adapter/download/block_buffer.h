// Pieces of any length in, whole blocks of a file out. Pure.
//
// libcurl hands over 16 kB at a time, at whatever place the head of the answer has left it. Written
// like that, each piece costs a system call, and pages that the kernel clears before it fills them.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "adapter/sources/source.h"
#include "base/result.h"

namespace dynamod::adapter {

class BlockBuffer {
 public:
  using Write = std::function<Result<>(std::uint64_t offset, std::string_view block)>;

  // For `range` of a file. Holds one block at most, and no memory before its first byte or after
  // its last.
  BlockBuffer(ByteRange range, std::size_t block_bytes) : left_(range), block_bytes_(block_bytes) {}

  // The next bytes, which must be within the range. `write` gets each block that they complete: it
  // ends at a multiple of `block_bytes`, or with the range. After its error that block is missing
  // again.
  [[nodiscard]] Result<> add(std::string_view bytes, const Write& write);

  // What has not been added yet.
  [[nodiscard]] ByteRange missing() const { return {left_.begin + held_.size(), left_.end}; }

  [[nodiscard]] std::uint64_t written_end() const { return left_.begin; }

 private:
  ByteRange left_;  // to write
  std::size_t block_bytes_;
  std::string held_;  // the start of left_
};

}  // namespace dynamod::adapter
