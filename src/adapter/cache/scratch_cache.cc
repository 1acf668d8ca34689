#include "adapter/cache/scratch_cache.h"

#include <cerrno>
#include <cstdlib>
#include <vector>

#include <fmt/format.h>

namespace dynamod::adapter {

ScratchCache::~ScratchCache() {
  if (!directory_.empty()) (void)remove_tree(directory_);
}

Result<std::string> ScratchCache::make_in(const std::string& root) {
  const std::string parent = root + "/scratch-1";
  CHECK_OK(make_folder(parent));
  // No directory is seen between its creation and its owner's lock.
  TRY(const DiskFile guard, DiskFile::create(parent + "/.lock"));
  CHECK_OK(guard.lock());
  TRY(const std::vector<std::string> names, list_folder(parent));
  for (const std::string& name : names) {
    const std::string other = fmt::format("{}/{}", parent, name);
    const Result<DiskFile> owner = DiskFile::create(other + "/owner");
    if (owner && owner->try_lock().value_or(false)) (void)remove_tree(other);
  }
  std::string directory = parent + "/XXXXXX";
  if (::mkdtemp(directory.data()) == nullptr) return disk_error("make folder", directory, errno);
  directory_ = directory;
  TRY(owner_, DiskFile::create(directory + "/owner"));
  CHECK_OK(owner_->lock());
  return directory;
}

}  // namespace dynamod::adapter
