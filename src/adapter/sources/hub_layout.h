// The layout of huggingface_hub's cache, in which engines look for their models:
//
//   models--ORG--NAME/refs/REVISION           names a commit
//   models--ORG--NAME/snapshots/COMMIT/FILE
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/system/files.h"

namespace dynamod::adapter {

struct HubRevision {
  std::string repository;
  std::string revision = "main";
};

// Gives the paths of one repository in a cache. They need not exist.
class HubLayout {
 public:
  HubLayout(std::string_view cache, std::string_view repository);

  [[nodiscard]] const std::string& directory() const { return directory_; }

  [[nodiscard]] std::string ref(std::string_view revision) const;
  [[nodiscard]] std::string snapshot(std::string_view commit) const;

  // These two read the revision's ref. A revision without one is taken for a commit.
  [[nodiscard]] std::string find_commit(const Files& files, std::string_view revision) const;
  [[nodiscard]] std::string find_snapshot(const Files& files,
                                          std::string_view revision = "main") const;

 private:
  std::string directory_;
};

// Returns the repository that a path in any cache belongs to. The revision is empty unless the path
// is a snapshot's own directory.
[[nodiscard]] std::optional<HubRevision> parse_hub_path(std::string_view path);

}  // namespace dynamod::adapter
