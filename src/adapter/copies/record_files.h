// The models' records in a cache: reads-1/XX/HASH, where HASH is the SHA-256 of the model's UID and
// XX its start. Like the adapters, they are replaced atomically and not synced. Blocking.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "adapter/cache/cache.h"
#include "adapter/copies/model_record.h"

namespace dynamod::adapter {

// Each of the 256 directories keeps this many records, and then drops the least recently used.
inline constexpr std::size_t kRecordsPerDirectoryMax = 256;
// A model that has not been loaded for this long may be deleted, so its files lose their priority.
inline constexpr Duration kServedPriorityLasts = std::chrono::days(30);

// `root` is the cache's directory. A record that cannot be read is empty.
[[nodiscard]] ModelRecord load_record(const std::string& root, const std::string& uid);
// Applies `change` to the stored record under a file lock, so agents that share the cache lose no
// update. The errors are those of disk_error().
[[nodiscard]] Result<> update_record(const std::string& root, const std::string& uid,
                                     const std::function<void(ModelRecord&)>& change);

// Returns when update_record() has last changed a record, by the file system's clock.
[[nodiscard]] WallTime records_changed_at(const std::string& root);

// Sorts all adapters of the cache so that the last is evicted first: the models' current and
// previous versions come before the rest, and each group is ordered by its last use. Removes the
// records that name none of the adapters. Returns the digests of those versions.
std::set<std::string> sort_for_eviction(const std::string& root,
                                        std::vector<CachedAdapter>& adapters);

}  // namespace dynamod::adapter
