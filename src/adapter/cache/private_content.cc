#include "adapter/cache/private_content.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <system_error>

#include "adapter/cache/disk.h"

namespace dynamod::adapter {

namespace {

constexpr const char* kPrivateMark = "/private-1";
// The root itself is not listed, because it may be a directory that also has the user's files.
constexpr std::array kContentDirectories{"/adapters", "/partial", "/trash"};

// Directories are compared by device and inode, so a second mount of the cache is recognised too.
Result<bool> leads_into_cache(const std::string& root, const std::string& path) {
  std::error_code error;
  std::filesystem::path directory = std::filesystem::weakly_canonical(path, error);
  if (error) return disk_error("read", path, error.value());
  const auto is_directory = [&](const char* name) {
    return std::filesystem::equivalent(directory, root + name, error);
  };
  for (; directory.has_relative_path(); directory = directory.parent_path()) {
    if (std::ranges::any_of(kContentDirectories, is_directory)) return true;
  }
  return false;
}

}  // namespace

Result<> mark_cache_private(const std::string& root) {
  return write_whole(root + kPrivateMark, "");
}

Result<> check_outside_private_cache(const std::string& root,
                                     const std::vector<std::string>& paths) {
  std::error_code error;
  if (!std::filesystem::exists(root + kPrivateMark, error) && !error) return {};
  for (const std::string& path : paths) {
    TRY(const bool is_inside, blame_source(leads_into_cache(root, path)));
    if (!is_inside) continue;
    return fail_forbidden(
        Error::Cause::kRule,
        "file:// may not lead into the agent's cache, which holds adapters that were read "
        "with a Secret: name the adapter's own source");
  }
  return {};
}

}  // namespace dynamod::adapter
