#include "http/buffered_body.h"

#include <algorithm>
#include <utility>

namespace dynamod::http {

namespace {

// What one reader holds of its own while a write waits.
constexpr std::size_t kCopyBytesMax = std::size_t{64} << 10;
// Smaller pieces are joined, so that a client that sends single bytes costs no more memory.
constexpr std::size_t kSmallPieceBytes = 1024;

class BufferedReader final : public Body {
 public:
  BufferedReader(std::shared_ptr<const std::vector<std::string>> pieces, std::uint64_t size,
                 Splice splice)
      : pieces_(std::move(pieces)),
        left_(size - splice.length + splice.text.size()),
        splice_(std::move(splice)) {}

  Async<std::optional<std::string>> next() override {
    if (left_ == 0) co_return std::nullopt;
    co_return read(std::min<std::uint64_t>(left_, kCopyBytesMax));
  }

  [[nodiscard]] std::optional<std::uint64_t> size() const override { return left_; }

 private:
  std::string read(std::size_t count) {
    std::string out;
    out.reserve(count);
    advance(std::min<std::uint64_t>(count, splice_.offset), &out);
    splice_.offset -= out.size();
    if (splice_.offset == 0) {
      advance(std::exchange(splice_.length, 0), nullptr);
      const std::size_t inserted = std::min(splice_.text.size(), count - out.size());
      out.append(splice_.text, 0, inserted);
      splice_.text.erase(0, inserted);
      advance(count - out.size(), &out);
    }
    left_ -= count;
    return out;
  }

  // Passes `count` of the stored bytes, and appends them to `out` unless that is null.
  void advance(std::uint64_t count, std::string* out) {
    while (count > 0) {
      const std::string_view part = std::string_view((*pieces_)[index_]).substr(within_, count);
      if (out) *out += part;
      count -= part.size();
      within_ += part.size();
      if (within_ < (*pieces_)[index_].size()) continue;
      ++index_;
      within_ = 0;
    }
  }

  std::shared_ptr<const std::vector<std::string>> pieces_;
  std::size_t index_ = 0;
  std::size_t within_ = 0;
  std::uint64_t left_;
  Splice splice_;  // the part that is still ahead; its offset counts from the read position
};

}  // namespace

BufferedBody::BufferedBody(std::string bytes) {
  append(std::move(bytes));
}

void BufferedBody::append(std::string piece) {
  if (piece.empty()) return;
  if (!pieces_) pieces_ = std::make_shared<std::vector<std::string>>();
  DYN_ASSERT(pieces_.use_count() == 1);
  size_ += piece.size();
  if (!pieces_->empty() && pieces_->back().size() + piece.size() <= kSmallPieceBytes) {
    pieces_->back() += piece;
  } else {
    pieces_->push_back(std::move(piece));
  }
}

std::unique_ptr<Body> BufferedBody::open(Splice splice) const {
  DYN_ASSERT(splice.offset <= size_ && splice.length <= size_ - splice.offset);
  return std::make_unique<BufferedReader>(pieces_, size_, std::move(splice));
}

}  // namespace dynamod::http
