// The versions in the cache of `dynamod serve` that must not be lost: what each model serves, and
// what it served before. They are snapshots of local directories, which a trainer overwrites. A
// snapshot may be evicted only while its directory still has the same content. Blocking.
//
// `serve` writes the lists into snapshots-1/, and every process that evicts reads them. Other
// caches have no such directory.
#pragma once

#include <compare>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "adapter/local_files.h"
#include "base/result.h"

namespace dynamod::adapter {

struct ListedSnapshot {
  std::string digest = {};  // "sha256:..."
  std::string path = {};
  std::string stamp = {};  // The directory had this stamp with that content; "" if it is not known.
  // Its model is kept loaded or has had several versions, so its directory is likely to be
  // overwritten. It is evicted last, and only to let other files fit.
  bool is_evicted_last = false;

  friend auto operator<=>(const ListedSnapshot&, const ListedSnapshot&) = default;
};

using SnapshotList = std::set<ListedSnapshot>;

// Replaces the list with this name atomically. `root` is the cache's directory.
[[nodiscard]] Result<> write_snapshot_list(const std::string& root, std::string_view name,
                                           const SnapshotList& list);
[[nodiscard]] bool has_snapshot_lists(const std::string& root);

// Both hold hexadecimal digests.
struct KeptSnapshots {
  std::set<std::string> only_copies = {};
  std::set<std::string> evicted_last = {};
};

// Finds the listed snapshots that exist nowhere else. It reads a directory's files again only when
// their stamp has changed.
class OnlyCopies {
 public:
  [[nodiscard]] KeptSnapshots among(const std::string& root, const std::set<std::string>& cached);

 private:
  [[nodiscard]] bool is_in_directory(const ListedSnapshot& snapshot);

  std::map<std::string, LocalContent> directories_;  // The key is the path.
};

}  // namespace dynamod::adapter
