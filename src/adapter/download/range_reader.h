// One range of a file from its source, asked for again from where it broke. Where the bytes go is
// the caller's matter: to the disk (`download.h`) or into memory (`small_file.h`).
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "adapter/sources/source.h"
#include "base/system/clock.h"
#include "base/system/rng.h"

namespace dynamod::adapter {

// Other loops may read it.
struct Progress {
  std::atomic<std::uint64_t> done_bytes = 0;
  std::atomic<std::uint64_t> total_bytes = 0;
  std::atomic<SteadyTime> limited_until = {};  // The source has asked for a pause until then.
};

// A file as it was looked at. `source`, `clock` and `rng` outlive it.
struct RemoteFile {
  Source& source;
  Clock& clock;
  Rng& rng;
  lora::SourceUri uri;
  SourceFile file;
  std::shared_ptr<Progress> progress;
  Duration retry_after_max = kRetryAfterMax;

  [[nodiscard]] bool has_ranges() const { return file.ranges == SourceFile::Ranges::kYes; }
};

// Takes the bytes of one range, in order.
class RangeSink {
 public:
  virtual ~RangeSink() = default;

  // What is still wanted: nothing when the range is whole, or nobody wants it any more.
  [[nodiscard]] virtual ByteRange missing() const = 0;
  // The start of what is missing.
  [[nodiscard]] virtual Result<> take(std::string_view bytes) = 0;
  // All of it comes again: the source has no ranges.
  virtual void start_over() = 0;

  // The source asks for fewer requests.
  virtual void slow_down() {}
};

// Until `sink` misses nothing. Counts in `remote->progress`, and notes in `remote->file` a digest
// that the source tells only with the bytes. Errors: those of `sink`, those of the source after the
// last try, and kConflict when more comes than was asked for. Both outlive the call.
[[nodiscard]] Async<> read_range(RemoteFile* remote, RangeSink* sink);

// kConflict. `difference` is what a DigestCheck has found.
[[nodiscard]] Error damaged(const SourceFile& file, std::string_view difference);
// `sha256` (hexadecimal), unless the source has said another.
[[nodiscard]] Result<std::string> agreed_sha256(const SourceFile& file, std::string sha256);

}  // namespace dynamod::adapter
