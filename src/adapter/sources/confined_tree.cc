// The kernel never follows a link for us. Each name is checked and then opened in the descriptor
// of its directory with O_NOFOLLOW, so a link that is swapped in later is checked or is an error.
// openat2's RESOLVE_BENEATH would refuse absolute links, and links from one prefix to another.
#include "adapter/sources/confined_tree.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <functional>
#include <memory>
#include <string_view>
#include <utility>

#include <dirent.h>
#include <fcntl.h>
#include <fmt/format.h>

#include "protocol/lora/inner_prefix.h"
#include "protocol/lora/source_prefix.h"

namespace dynamod::adapter {

// A directory on a resolved path, or the path's end.
struct PathEntry {
  std::string path;  // It contains no links, and is "" for the root directory.
  UniqueFd handle;   // O_PATH
  struct stat status = {};
};

namespace {

constexpr int kLinksMax = 40;             // Linux has the same limit.
constexpr std::size_t kEntriesMax = 128;  // each holds a descriptor
constexpr std::string_view kFileScheme = "file://";

using Visit = std::function<Result<>(const std::string& path)>;

// Appends the names of `path`, the first one last.
void push_names(std::string_view path, std::vector<std::string>& names) {
  while (!path.empty()) {
    const std::string_view name = path.substr(path.rfind('/') + 1);
    if (!name.empty() && name != ".") names.emplace_back(name);
    path.remove_suffix(std::min(name.size() + 1, path.size()));
  }
}

// Errors name `asked`, and never a link's target.
Result<PathEntry> open_entry(int directory, const std::string& name, const std::string& asked) {
  constexpr int kFlags = O_PATH | O_NOFOLLOW | O_CLOEXEC;
  int handle = ::openat(directory, name.c_str(), kFlags | O_DIRECTORY);  // triggers an automount
  if (handle < 0 && errno == ENOTDIR) handle = ::openat(directory, name.c_str(), kFlags);
  PathEntry entry{.path = "", .handle = UniqueFd(handle)};
  if (handle < 0 || ::fstat(handle, &entry.status) != 0) return disk_error("read", asked, errno);
  return entry;
}

Result<std::string> link_target(const PathEntry& link, const std::string& asked) {
  std::array<char, PATH_MAX> target{};
  const ssize_t size = ::readlinkat(link.handle.get(), "", target.data(), target.size());
  if (size < 0) return disk_error("read", asked, errno);
  return std::string(target.data(), static_cast<std::size_t>(size));
}

// The entries from the root directory to what `path` names. `visit` is asked before each name.
Result<std::vector<PathEntry>> walk_path(const std::string& path, const Visit& visit) {
  std::vector<PathEntry> entries;
  TRY(entries.emplace_back(), open_entry(AT_FDCWD, "/", path));
  std::vector<std::string> names;
  push_names(path, names);
  for (int links = 0; !names.empty();) {
    const std::string name = std::move(names.back());
    names.pop_back();
    if (!S_ISDIR(entries.back().status.st_mode)) return disk_error("read", path, ENOTDIR);
    if (name == "..") {
      if (entries.size() > 1) entries.pop_back();
      continue;
    }
    std::string next = entries.back().path + "/" + name;
    CHECK_OK(visit(next));
    if (entries.size() == kEntriesMax) return disk_error("read", path, ENAMETOOLONG);
    TRY(PathEntry entry, open_entry(entries.back().handle.get(), name, path));
    if (!S_ISLNK(entry.status.st_mode)) {
      entry.path = std::move(next);
      entries.push_back(std::move(entry));
      continue;
    }
    if (++links > kLinksMax) return disk_error("read", path, ELOOP);
    TRY(const std::string target, link_target(entry, path));
    if (target.starts_with('/')) entries.resize(1);
    push_names(target, names);
  }
  return entries;
}

}  // namespace

ConfinedTree::ConfinedTree(const SourceGuard& guard) {
  for (const SourceGuard::AllowList& list : guard.lists()) {
    Bounds bounds{.refusal = list.refuse().error()};
    const Visit record = [&bounds](const std::string& path) {
      bounds.approaches.insert(path);
      return Result<>();
    };
    for (const std::string& prefix : list.prefixes) {
      if (!prefix.starts_with(kFileScheme) ||
          !lora::check_source_prefix(lora::plain_prefix(prefix)))
        continue;
      const auto entries = walk_path(lora::prefix_root(prefix).substr(kFileScheme.size()), record);
      if (!entries) continue;
      // The inner part is not resolved, so a link in it leads out of the bounds.
      std::string root = entries->back().path;
      std::vector<std::string> names;
      push_names(lora::prefix_inner(prefix), names);
      for (; !names.empty(); names.pop_back()) {
        root += "/" + names.back();
        bounds.approaches.insert(root);
      }
      bounds.roots.push_back(std::move(root));
    }
    bounds_.push_back(std::move(bounds));
  }
}

bool ConfinedTree::Bounds::encloses(const std::string& path) const {
  return std::ranges::any_of(roots, [&path](const std::string& root) {
    return path.starts_with(root) && (path.size() == root.size() || path[root.size()] == '/');
  });
}

Result<std::vector<PathEntry>> ConfinedTree::resolve(const std::string& path) const {
  const Visit check = [this](const std::string& next) -> Result<> {
    for (const Bounds& bounds : bounds_) {
      if (bounds.encloses(next) || bounds.approaches.contains(next)) continue;
      return std::unexpected(bounds.refusal);
    }
    return {};
  };
  TRY(std::vector<PathEntry> entries, walk_path(path, check));
  for (const Bounds& bounds : bounds_) {
    if (!bounds.encloses(entries.back().path)) return std::unexpected(bounds.refusal);
  }
  return entries;
}

Result<UniqueFd> ConfinedTree::open_as(const std::string& path, mode_t type) const {
  TRY(const std::vector<PathEntry> entries, resolve(path));
  const PathEntry& end = entries.back();
  if ((end.status.st_mode & S_IFMT) != type) {
    return fail(Error::Kind::kInvalid, fmt::format("read {}: it has changed its type", path));
  }
  // An O_PATH descriptor cannot be read.
  const bool is_directory = type == S_IFDIR;
  const PathEntry& directory = is_directory ? end : entries[entries.size() - 2];
  const std::string name = is_directory ? "." : end.path.substr(directory.path.size() + 1);
  UniqueFd file(::openat(directory.handle.get(), name.c_str(),
                         O_RDONLY | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK));
  if (!file.valid()) return disk_error("read", path, errno);
  return file;
}

Result<struct stat> ConfinedTree::status(const std::string& path) const {
  if (bounds_.empty()) {
    struct stat status = {};
    if (::stat(path.c_str(), &status) != 0) return disk_error("read", path, errno);
    return status;
  }
  TRY(const std::vector<PathEntry> entries, resolve(path));
  return entries.back().status;
}

Result<DiskFile> ConfinedTree::open(const std::string& path) const {
  if (bounds_.empty()) return DiskFile::open(path);
  TRY(UniqueFd file, open_as(path, S_IFREG));
  return DiskFile::adopt(path, std::move(file));
}

Result<std::vector<std::string>> ConfinedTree::list(const std::string& path) const {
  if (bounds_.empty()) return list_folder(path);
  TRY(UniqueFd handle, open_as(path, S_IFDIR));
  const std::unique_ptr<DIR, int (*)(DIR*)> directory(::fdopendir(handle.get()), ::closedir);
  if (!directory) return disk_error("read", path, errno);
  (void)handle.release();  // closedir() closes it
  std::vector<std::string> names;
  for (;;) {
    errno = 0;
    const dirent* const entry = ::readdir(directory.get());
    if (entry == nullptr) break;
    if (entry->d_name[0] != '.') names.emplace_back(entry->d_name);
  }
  if (errno != 0) return disk_error("read", path, errno);
  std::ranges::sort(names);
  return names;
}

}  // namespace dynamod::adapter
