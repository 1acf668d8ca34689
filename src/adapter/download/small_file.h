// A file that stays in memory until all of its adapter has come. Then one job checks, writes and
// reads it: for a small file, the turns between threads cost more than the work.
#pragma once

#include <cstdint>
#include <string>

#include "adapter/cache/digest.h"
#include "adapter/download/range_reader.h"

namespace dynamod::adapter {

// Of all the files of one adapter that are kept in memory.
inline constexpr std::uint64_t kSmallFilesBytesMax = std::uint64_t{1} << 20;

struct SmallFile {
  SourceFile file;
  std::string bytes;
};

// Errors: those of read_range().
[[nodiscard]] Async<SmallFile> download_small(RemoteFile remote);
// Extends `known`, the start of the file, to `end` bytes. The caller limits `end`.
[[nodiscard]] Async<std::string> download_prefix(RemoteFile remote, std::string known,
                                                 std::uint64_t end);

// Writes it into `folder`, unless it is not what the source has said (kConflict). Blocking.
[[nodiscard]] Result<FileDigest> keep_small(const SmallFile& small, const std::string& folder);

}  // namespace dynamod::adapter
