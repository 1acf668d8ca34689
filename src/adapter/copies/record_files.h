// The models' records in a cache: reads-1/XX/HASH, where HASH is the SHA-256 of the model's UID and
// XX its start. Like the adapters, they are replaced atomically and not synced. Blocking.
#pragma once

#include <cstddef>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "adapter/cache/copy_use.h"
#include "adapter/copies/model_record.h"
#include "base/result.h"

namespace dynamod::adapter {

// Each of the 256 directories keeps this many records, and then drops the least recently used.
inline constexpr std::size_t kRecordsPerDirectoryMax = 256;

// `root` is the cache's directory. A record that cannot be read is empty.
[[nodiscard]] ModelRecord load_record(const std::string& root, const std::string& uid);
// Applies `change` to the stored record under a file lock, so agents that share the cache lose no
// update. The errors are those of disk_error().
[[nodiscard]] Result<> update_record(const std::string& root, const std::string& uid,
                                     const std::function<void(ModelRecord&)>& change);

// Moves the model's record, if there is one, to trash/*.deleted, where it grants nothing.
[[nodiscard]] Result<> mark_record_deleted(const std::string& root, const std::string& uid);
[[nodiscard]] bool has_deleted_records(const std::string& root);

// Any process notes the previous versions that it has evicted, and the next agent that the operator
// calls takes them. Errors are ignored.
void note_evicted(const std::string& root, const placement::EvictedVersion& version);
[[nodiscard]] std::vector<placement::EvictedVersion> take_evicted(const std::string& root);

// The operator of a data directory updates its cache even while no worker runs. That cache misses
// no deletion, so its names never expire.
[[nodiscard]] Result<> mark_cache_of_machine(const std::string& root);
[[nodiscard]] bool is_cache_of_machine(const std::string& root);

// Returns the records of models that were loaded and that no operator has named since. It leaves
// out what it cannot read.
[[nodiscard]] std::vector<ModelRecord> unnamed_loads(const std::string& root);

// Returns the UIDs of the fleet's models that have records, except for the `known` ones, whose
// records are not read. It leaves out what it cannot read.
[[nodiscard]] std::vector<std::string> other_models_of(const std::string& root,
                                                       const std::string& fleet,
                                                       const std::set<std::string>& known);

struct RecordSurvey {
  struct File {
    std::string path;
    std::set<std::string> digests;  // as digests_in_record()
  };

  std::vector<File> records = {};
  std::vector<File> deleted = {};
  CopyUses uses = {};
};

// Reads all records. It fails if one cannot be read, because that one may name an only copy.
[[nodiscard]] Result<RecordSurvey> survey_records(const std::string& root);
// Removes the records that mention none of the `cached` digests. Call it under the cache's lock.
void prune_records(const std::string& root, const RecordSurvey& survey,
                   const std::set<std::string>& cached);

}  // namespace dynamod::adapter
