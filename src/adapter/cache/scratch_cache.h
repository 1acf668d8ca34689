// A directory for a cache that lasts as long as this object. It lies in another cache, because the
// system's temporary directory may be too small for an adapter. Blocking.
#pragma once

#include <optional>
#include <string>

#include "adapter/cache/disk.h"

namespace dynamod::adapter {

class ScratchCache {
 public:
  ScratchCache() = default;
  ScratchCache(const ScratchCache&) = delete;
  ScratchCache& operator=(const ScratchCache&) = delete;
  ~ScratchCache();

  // Returns the new directory, in `root`/scratch-1. It first removes those that killed processes
  // have left. Call it at most once.
  [[nodiscard]] Result<std::string> make_in(const std::string& root);

 private:
  std::string directory_;
  std::optional<DiskFile> owner_;  // It is locked while the directory is in use.
};

}  // namespace dynamod::adapter
