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
