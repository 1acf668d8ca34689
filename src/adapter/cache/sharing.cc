#include "adapter/cache/sharing.h"

#include <array>
#include <cerrno>

#include <sys/stat.h>
#include <unistd.h>

#include "adapter/cache/disk.h"

namespace dynamod::adapter {

namespace {

constexpr std::array kCacheEntries{"adapters", "about",   "sources",       "partial", "holds",
                                   "trash",    "reads-1", "reads-1/.lock", "lock",    "private-1"};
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

}  // namespace

Result<> share_cache(const std::string& root, std::uint32_t group) {
  CHECK_OK(make_folder(root));
  struct stat status{};
  if (::stat(root.c_str(), &status) != 0) return disk_error("read", root, errno);
  if (::geteuid() != 0 || (status.st_mode & (S_IWGRP | S_IWOTH)) != 0) return {};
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
