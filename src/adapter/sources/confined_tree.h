// The file system as a file:// source may see it: what is under the prefixes of every allow-list,
// after symbolic links. Blocking: used inside Offload jobs only.
//
// Hard links are not detected. A prefix that is itself a link is followed, so a model's author must
// not be able to replace it, or a directory above it. Of an inner prefix (inner_prefix.h), that
// holds only for the root.
#pragma once

#include <set>
#include <string>
#include <vector>

#include <sys/stat.h>

#include "adapter/cache/disk.h"
#include "adapter/sources/source_guard.h"

namespace dynamod::adapter {

struct PathEntry;

// Errors are those of disk_error(), or the list's refusal. A path is refused before anything
// outside the prefixes is touched, so no answer depends on what is there.
class ConfinedTree {
 public:
  // Resolves the prefixes, which may be links themselves. Without a list, nothing is confined.
  explicit ConfinedTree(const SourceGuard& guard);

  // These work like stat(), DiskFile::open() and list_folder().
  [[nodiscard]] Result<struct stat> status(const std::string& path) const;
  [[nodiscard]] Result<DiskFile> open(const std::string& path) const;
  [[nodiscard]] Result<std::vector<std::string>> list(const std::string& path) const;

 private:
  struct Bounds {
    Error refusal;
    std::vector<std::string> roots = {};    // the resolved prefixes; "" is the root directory
    std::set<std::string> approaches = {};  // the directories and links on the way to them

    [[nodiscard]] bool encloses(const std::string& path) const;
  };

  // Returns a descriptor that is open for reading. Error kInvalid if `path` is not of `type`.
  [[nodiscard]] Result<UniqueFd> open_as(const std::string& path, mode_t type) const;

  [[nodiscard]] Result<std::vector<PathEntry>> resolve(const std::string& path) const;

  std::vector<Bounds> bounds_;
};

}  // namespace dynamod::adapter
