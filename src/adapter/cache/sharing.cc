#include "adapter/cache/sharing.h"

#include <array>
#include <cerrno>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "adapter/cache/disk.h"
#include "base/system/unique_fd.h"

namespace dynamod::adapter {

namespace {

constexpr std::array kCacheEntries{"adapters", "about",   "sources",       "partial", "holds",
                                   "trash",    "reads-1", "reads-1/.lock", "lock",    "private-1"};
constexpr std::array kFoldersWithWeights{"adapters", "partial", "holds", "trash"};
constexpr int kCacheDepthMax = 4;  // holds/AGENT/links/NAME is the deepest path

// Symbolic links, and files that an agent has just removed, are skipped.
Result<> share_tree(const std::string& path, std::uint32_t group, int depth) {
  struct stat status{};
  if (::lstat(path.c_str(), &status) != 0 || S_ISLNK(status.st_mode)) return {};
  mode_t mode = (status.st_mode & ALLPERMS) | ((status.st_mode & S_IRWXU) >> 3);
  if (S_ISDIR(status.st_mode)) mode |= S_ISGID;
  const bool is_shared =
      ::lchown(path.c_str(), status.st_uid, group) == 0 && ::chmod(path.c_str(), mode) == 0;
  if (!is_shared && errno != ENOENT) return disk_error("share", path, errno);
  if (!S_ISDIR(status.st_mode) || depth == 0) return {};
  for (const std::string& name : list_folder(path).value_or(std::vector<std::string>()))
    CHECK_OK(share_tree(path + "/" + name, group, depth - 1));
  return {};
}

// The root stays open, because other programs may have files there. A link is not followed, since
// the agents can make one.
Result<> close_to_others(const std::string& path, std::uint32_t group) {
  CHECK_OK(make_folder(path));
  const UniqueFd folder(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  const bool is_closed = folder.get() >= 0 &&
                         ::fchown(folder.get(), static_cast<uid_t>(-1), group) == 0 &&
                         ::fchmod(folder.get(), S_ISGID | S_IRWXU | S_IRWXG) == 0;
  if (!is_closed) return disk_error("share", path, errno);
  return {};
}

}  // namespace

Result<> share_cache(const std::string& root, std::uint32_t group) {
  CHECK_OK(make_folder(root));
  struct stat status{};
  if (::stat(root.c_str(), &status) != 0) return disk_error("read", root, errno);
  const bool is_shared = (status.st_mode & S_IWGRP) != 0;
  if (::geteuid() != 0 || (status.st_mode & S_IWOTH) != 0 || (is_shared && status.st_gid != group))
    return {};
  for (const char* name : kFoldersWithWeights) CHECK_OK(close_to_others(root + "/" + name, group));
  if (is_shared) return {};
  for (const char* name : kCacheEntries)
    CHECK_OK(share_tree(root + "/" + name, group, kCacheDepthMax));
  // Last, so that an interrupted run is repeated.
  return share_tree(root + "/.", group, 0);
}

unsigned shared_write_bits(unsigned root_mode) {
  // In a directory such as /tmp, users do not trust each other.
  return (root_mode & S_ISVTX) != 0 ? 0 : root_mode & (S_IWGRP | S_IWOTH);
}

void follow_cache_permissions(const std::string& root) {
  struct stat status{};
  if (::stat(root.c_str(), &status) != 0) return;
  const unsigned bits = shared_write_bits(status.st_mode);
  if (bits != 0) ::umask(::umask(S_IWGRP | S_IWOTH) & ~bits);
}

}  // namespace dynamod::adapter
