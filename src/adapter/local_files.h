// Identifies an adapter in a directory of this machine, without copying it. Blocking.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace dynamod::adapter {

// Returns the paths that an adapter in this directory can have, or the path itself for an archive.
[[nodiscard]] std::vector<std::string> local_files(const std::string& path);

// Returns a short text that changes whenever one of those files is written, replaced or removed.
[[nodiscard]] std::string local_stamp(const std::string& path);

struct LocalContent {
  std::string stamp = {};
  std::string digest = {};  // "sha256:...", as the cache computes it for these files
};

// Reads all files. Returns nothing for an archive, for a directory without a config and weights,
// and if a file cannot be read or changes meanwhile.
[[nodiscard]] std::optional<LocalContent> read_local_content(const std::string& path);

}  // namespace dynamod::adapter
