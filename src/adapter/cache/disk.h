// Files of any size, read and written in place, with errors that say what to do. Blocking: used
// inside Offload jobs only. (base/system/files.h holds whole small files.)
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/system/unique_fd.h"

namespace dynamod::adapter {

// Errors: kNotFound, kForbidden, kTooLarge when the disk or its quota is full, kUnavailable else;
// each names the path. Sources fail with the same kinds, so all but kTooLarge have the cause
// kDiskFailed.
[[nodiscard]] std::unexpected<Error> disk_error(std::string_view verb, const std::string& path,
                                                int code);

// Returns an error of the cache's disk that has no error number.
[[nodiscard]] std::unexpected<Error> fail_on_disk(Error::Kind kind, std::string message);

// Removes the cause kDiskFailed. Use it for the path of a file:// source, whose errors must not be
// blamed on the cache.
template <class T>
[[nodiscard]] Result<T> blame_source(Result<T> result) {
  if (!result && result.error().cause == Error::Cause::kDiskFailed)
    result.error().cause = Error::Cause::kUnknown;
  return result;
}

class DiskFile {
 public:
  [[nodiscard]] static Result<DiskFile> open(const std::string& path);
  // As open(), for a descriptor that the caller has opened; `path` is for messages.
  [[nodiscard]] static Result<DiskFile> adopt(const std::string& path, UniqueFd file);
  // Opens for writing, made when it is not there.
  enum class Content : std::uint8_t { kStays, kGoes };
  [[nodiscard]] static Result<DiskFile> create(const std::string& path,
                                               Content content = Content::kStays);

  [[nodiscard]] Result<std::uint64_t> size() const;
  // Fewer bytes only at the file's end.
  [[nodiscard]] Result<std::string> read(std::uint64_t offset, std::size_t size_bytes) const;
  [[nodiscard]] Result<std::size_t> read_into(std::uint64_t offset, std::span<char> data) const;
  [[nodiscard]] Result<> write(std::uint64_t offset, std::string_view data) const;
  [[nodiscard]] Result<> resize(std::uint64_t size_bytes) const;
  // Takes the place on the disk beforehand, where there is one and the file system can: writing is
  // cheaper then.
  void reserve(std::uint64_t offset, std::uint64_t size_bytes) const;
  // Whether reading a hole costs no transfer and holds up no writer. Known of ext4; NFS asks its
  // server.
  [[nodiscard]] bool reads_beside_writes() const;
  // Whether it is still what its path names.
  [[nodiscard]] Result<bool> is_in_place() const;
  // Waits for nothing: false when another process holds it. Held until the file is closed.
  [[nodiscard]] Result<bool> try_lock() const;
  // Waits for it: only for locks that are held for moments.
  [[nodiscard]] Result<> lock() const;

  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  DiskFile(std::string path, UniqueFd file) : path_(std::move(path)), file_(std::move(file)) {}

  std::string path_;
  UniqueFd file_;
};

// A directory whose files can still be opened after it has been renamed.
class DiskDirectory {
 public:
  // If it cannot be opened, neither can its files.
  explicit DiskDirectory(std::string path);

  [[nodiscard]] Result<DiskFile> open(const std::string& name) const;

 private:
  std::string path_;
  UniqueFd handle_;
};

[[nodiscard]] Result<std::string> read_small(const std::string& path, std::size_t size_bytes_max);
// In place of what was there: a reader may see a part of it.
[[nodiscard]] Result<> write_whole(const std::string& path, std::string_view data);
// Whole or not at all, also when the process is killed; after a power cut it may be empty or gone.
[[nodiscard]] Result<> write_small(const std::string& path, std::string_view data);
// With all above it.
[[nodiscard]] Result<> make_folder(const std::string& path);
[[nodiscard]] Result<> rename_path(const std::string& from, const std::string& to);
// A line that changes when the file is written, replaced or removed. It does not change with the
// file's name or owner, which the kubelet may set for each pod that mounts a volume.
[[nodiscard]] std::string file_stamp(const std::string& path);
// Now is when it was last used.
[[nodiscard]] Result<> touch(const std::string& path);
// With all in it; nothing when it is not there.
[[nodiscard]] Result<> remove_tree(const std::string& path);
// Names in a folder, sorted, without hidden ones. kNotFound when it is not there.
[[nodiscard]] Result<std::vector<std::string>> list_folder(const std::string& path);

}  // namespace dynamod::adapter
