// The door to folders of the file system, and to pieces of large files. Blocking, so it belongs on
// an Offload when there is much to do.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace dynamod::base {

struct FileStatus {
  enum class Kind : std::uint8_t { kFile, kFolder, kOther };

  Kind kind = Kind::kFile;
  std::uint64_t size_bytes = 0;
};

// Errors are those of Files; each names the path.
class Folders {
 public:
  virtual ~Folders() = default;
  // With all above it; nothing happens when it is there.
  [[nodiscard]] virtual Result<> make(const std::string& path, unsigned mode = 0755) = 0;
  // A file or a folder with all in it; links are removed, not followed. Nothing there: done.
  [[nodiscard]] virtual Result<> remove(const std::string& path) = 0;
  // A new file, or other content for an old one. Unlike Files::write it may be lost or half there
  // after a crash of the machine: for what is made again then.
  [[nodiscard]] virtual Result<> fill(const std::string& path, std::string_view data,
                                      unsigned mode = 0644) = 0;
  // A symbolic link, in place of the one that is there: at no moment is there none.
  [[nodiscard]] virtual Result<> link(const std::string& target, const std::string& path) = 0;
  // The names in it, sorted.
  [[nodiscard]] virtual Result<std::vector<std::string>> list(const std::string& path) const = 0;
  // Nothing when it is not there. Links are followed.
  [[nodiscard]] virtual std::optional<FileStatus> status(const std::string& path) const = 0;
  // All files below, as far as they can be read.
  [[nodiscard]] virtual std::uint64_t size_bytes(const std::string& path) const = 0;
  // At most `size_bytes_max` from `offset` on; "" at the end.
  [[nodiscard]] virtual Result<std::string> read_at(const std::string& path, std::uint64_t offset,
                                                    std::size_t size_bytes_max) const = 0;
};

[[nodiscard]] std::unique_ptr<Folders> make_real_folders();

}  // namespace dynamod::base
