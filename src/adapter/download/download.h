// Fetching one file onto the disk: in parts, several at a time. What is on disk is used after a
// restart. Its digests are taken while it comes, in order, from what the disk's cache has got.
//
// The loop writes what comes and may have to wait for the disk, so it should be nobody else's.
#pragma once

#include <cstdint>
#include <string>

#include "adapter/download/range_reader.h"
#include "base/system/offload.h"
#include "base/task_group.h"

namespace dynamod::adapter {

struct DownloadOptions {
  std::uint64_t part_bytes = kPartBytes;  // what a crash costs at most, per stream
  // At most, as many as help, shared evenly by all files that are being fetched; no file has less
  // than one. Each has less than 1 MB in memory.
  std::size_t streams = 32;
  std::size_t files = 4;  // of one adapter at a time
};

// All outlive the call, and `offload` and `downloads` outlive `tasks`.
struct DownloadServices {
  Offload& offload;
  TaskGroup& tasks;        // runs the streams
  std::size_t& downloads;  // download() counts here those that share the streams
};

// A file that is not empty, into `path`; `path`.parts beside it says which parts are there. Gives
// the file's SHA-256, hexadecimal. Errors: those of read_range(); kConflict when a digest is not
// what the source said (what is on disk is then gone); kTooLarge when the disk is full.
[[nodiscard]] Async<std::string> download(DownloadServices services, RemoteFile remote,
                                          std::string path, DownloadOptions options);

}  // namespace dynamod::adapter
