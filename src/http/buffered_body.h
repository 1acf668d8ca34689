// A body that is kept in memory once and can be sent any number of times, as a retry needs.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "http/message.h"

namespace dynamod::http {

// Replaces `length` bytes at `offset` with `text`.
struct Splice {
  std::uint64_t offset = 0;
  std::uint64_t length = 0;
  std::string text = {};
};

// The bytes stay in the pieces in which they arrived, so growth copies nothing. Copies of the
// object and opened bodies share them; they are freed with the last of these.
class BufferedBody {
 public:
  BufferedBody() = default;
  explicit BufferedBody(std::string bytes);

  // Must not be called after the object was copied or opened.
  void append(std::string piece);

  [[nodiscard]] std::uint64_t size() const { return size_; }

  // Returns a Body of known size that reads the bytes from the start, at most 64 KiB at a time.
  // `splice` applies only to that Body, and must lie within the bytes.
  [[nodiscard]] std::unique_ptr<Body> open(Splice splice = {}) const;

 private:
  std::shared_ptr<std::vector<std::string>> pieces_;  // null while empty
  std::uint64_t size_ = 0;
};

}  // namespace dynamod::http
