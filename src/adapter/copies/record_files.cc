#include "adapter/copies/record_files.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <sys/stat.h>

#include "base/text/hash.h"

namespace dynamod::adapter {

namespace {

constexpr std::size_t kRecordBytesMax = std::size_t{32} << 10;

std::string records_root(const std::string& root) {
  return root + "/reads-1";
}

std::string record_path(const std::string& root, const std::string& uid) {
  const std::string hash = sha256_hex(uid);
  return fmt::format("{}/{}/{}", records_root(root), hash.substr(0, 2), hash);
}

// A record's modification time is its last use. Times are compared on the file system's own clock.
WallTime modified_at(const std::string& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) return {};
  return WallTime(std::chrono::seconds(status.st_mtim.tv_sec) +
                  std::chrono::nanoseconds(status.st_mtim.tv_nsec));
}

std::vector<std::string> paths_in(const std::string& directory) {
  std::vector<std::string> paths = list_folder(directory).value_or(std::vector<std::string>());
  for (std::string& path : paths) path.insert(0, directory + "/");
  return paths;
}

ModelRecord record_at(const std::string& path) {
  return decode_record(read_small(path, kRecordBytesMax).value_or(""));
}

}  // namespace

ModelRecord load_record(const std::string& root, const std::string& uid) {
  return record_at(record_path(root, uid));
}

Result<> update_record(const std::string& root, const std::string& uid,
                       const std::function<void(ModelRecord&)>& change) {
  const std::string path = record_path(root, uid);
  const std::string directory = path.substr(0, path.rfind('/'));
  CHECK_OK(make_folder(directory));
  TRY(const DiskFile lock, DiskFile::create(records_root(root) + "/.lock"));
  CHECK_OK(lock.lock());
  const ModelRecord before = record_at(path);
  ModelRecord record = before;
  change(record);
  if (record == before) return touch(path);
  if (before == ModelRecord()) {
    const std::vector<std::string> others = paths_in(directory);
    if (others.size() >= kRecordsPerDirectoryMax) {
      CHECK_OK(remove_tree(std::ranges::min(others, {}, modified_at)));
    }
  }
  CHECK_OK(write_small(path, encode_record(record)));
  (void)touch(lock.path());  // Another user may own it.
  return {};
}

WallTime records_changed_at(const std::string& root) {
  return modified_at(records_root(root) + "/.lock");
}

std::set<std::string> sort_for_eviction(const std::string& root,
                                        std::vector<CachedAdapter>& adapters) {
  std::set<std::string> cached;
  for (const CachedAdapter& adapter : adapters) cached.insert(adapter.digest);
  const auto is_cached = [&cached](const ContentRead& read) {
    return cached.contains(read.digest);
  };
  const WallTime now = modified_at(root + "/lock");  // an eviction has just touched it
  std::map<std::string, WallTime> served;
  for (const std::string& directory : paths_in(records_root(root))) {
    for (const std::string& path : paths_in(directory)) {
      const ModelRecord record = record_at(path);
      if (is_digest(path.substr(directory.size() + 1)) &&
          std::ranges::none_of(record.reads, is_cached)) {
        (void)remove_tree(path);
        continue;
      }
      const WallTime used = modified_at(path);
      if (now - used >= kServedPriorityLasts) continue;
      for (const std::string& digest : record.served) {
        served[digest] = std::max(served[digest], used);
      }
    }
  }
  std::ranges::sort(adapters, std::greater(), [&served](const CachedAdapter& adapter) {
    const auto found = served.find(adapter.digest);
    if (found == served.end()) return std::pair(false, adapter.used);
    return std::pair(true, std::max(adapter.used, found->second));
  });
  const auto digests = std::views::keys(served);
  return {digests.begin(), digests.end()};
}

}  // namespace dynamod::adapter
