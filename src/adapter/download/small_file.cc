// Only what is right is written.
#include "adapter/download/small_file.h"

#include <algorithm>
#include <utility>

#include "adapter/cache/disk.h"
#include "base/text/hash.h"

namespace dynamod::adapter {

namespace {

class MemorySink final : public RangeSink {
 public:
  MemorySink(std::string known, std::uint64_t size_bytes)
      : size_bytes_(std::max<std::uint64_t>(size_bytes, known.size())), bytes_(std::move(known)) {
    bytes_.reserve(static_cast<std::size_t>(size_bytes));
  }

  [[nodiscard]] ByteRange missing() const override { return {bytes_.size(), size_bytes_}; }

  Result<> take(std::string_view bytes) override {
    bytes_ += bytes;
    return {};
  }

  void start_over() override { bytes_.clear(); }

  [[nodiscard]] std::string release() { return std::move(bytes_); }

 private:
  std::uint64_t size_bytes_;
  std::string bytes_;
};

}  // namespace

Async<SmallFile> download_small(RemoteFile remote) {
  MemorySink sink("", remote.file.size);
  CO_CHECK(co_await read_range(&remote, &sink));
  co_return SmallFile{std::move(remote.file), sink.release()};
}

Async<std::string> download_prefix(RemoteFile remote, std::string known, std::uint64_t end) {
  MemorySink sink(std::move(known), end);
  CO_CHECK(co_await read_range(&remote, &sink));
  co_return sink.release();
}

Result<FileDigest> keep_small(const SmallFile& small, const std::string& folder) {
  const SourceFile& file = small.file;
  DigestCheck check(file.offered, file.size);
  check.add(small.bytes);
  const std::string difference = check.difference();
  if (!difference.empty()) return std::unexpected(damaged(file, difference));
  TRY(std::string sha256, agreed_sha256(file, sha256_hex(small.bytes)));
  CHECK_OK(write_whole(folder + "/" + file.name, small.bytes));
  return FileDigest{file.name, file.size, std::move(sha256)};
}

}  // namespace dynamod::adapter
