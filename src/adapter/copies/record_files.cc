#include "adapter/copies/record_files.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include "adapter/cache/digest.h"
#include "adapter/cache/disk.h"
#include "base/text/hash.h"

namespace dynamod::adapter {

namespace {

constexpr std::size_t kRecordBytesMax = std::size_t{32} << 10;
// An operator confirms its models' names daily. A record that nobody has touched for this long may
// be that of a model whose deletion this cache has missed, so it must not block downloads for good.
constexpr Duration kUnconfirmedRecordLasts = std::chrono::days(30);
constexpr std::string_view kDeletedRecordEnding = ".deleted";
constexpr std::string_view kEvictedNoteEnding = ".evicted";
// An agent takes these within a minute, but none may be running.
constexpr std::size_t kEvictedNotesMax = 256;
constexpr const char* kMachineMark = "/machine-1";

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

Result<DiskFile> lock_records(const std::string& root) {
  TRY(DiskFile lock, DiskFile::create(records_root(root) + "/.lock"));
  CHECK_OK(lock.lock());
  return lock;
}

// What another process has just removed counts as empty.
template <class T>
Result<T> empty_if_absent(Result<T> read) {
  if (!read && read.error().kind == Error::Kind::kNotFound) return T();
  return read;
}

void weaken_claims(ModelRecord& record) {
  if (!record.names) return record.served.clear();
  std::vector<std::string>& previous = record.names->previous;
  for (std::string& digest : std::exchange(record.names->serving, {}))
    previous.push_back(std::move(digest));
}

std::vector<std::string> paths_in_trash(const std::string& root, std::string_view ending) {
  std::vector<std::string> paths = paths_in(root + "/trash");
  std::erase_if(paths, [ending](const std::string& path) { return !path.ends_with(ending); });
  return paths;
}

Result<std::vector<std::string>> record_paths(const std::string& root) {
  std::vector<std::string> paths;
  TRY(const auto directories, empty_if_absent(list_folder(records_root(root))));
  for (const std::string& directory : directories) {
    if (directory.size() != 2) continue;
    TRY(const auto names, empty_if_absent(list_folder(records_root(root) + "/" + directory)));
    for (const std::string& name : names) {
      if (is_digest(name))
        paths.push_back(fmt::format("{}/{}/{}", records_root(root), directory, name));
    }
  }
  return paths;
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
  TRY(const DiskFile lock, lock_records(root));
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
  return write_small(path, encode_record(record));
}

// A late load may make a second record of the model, which must not replace the first.
Result<> mark_record_deleted(const std::string& root, const std::string& uid) {
  const std::string path = record_path(root, uid);
  if (modified_at(path) == WallTime()) return {};
  TRY(const DiskFile lock, lock_records(root));
  const std::string name = sha256_hex(uid + encode_record(record_at(path)));
  Result<> moved =
      rename_path(path, fmt::format("{}/trash/{}{}", root, name, kDeletedRecordEnding));
  if (!moved && modified_at(path) == WallTime()) return {};
  return moved;
}

bool has_deleted_records(const std::string& root) {
  return !paths_in_trash(root, kDeletedRecordEnding).empty();
}

// A note has the digest, a space and the UID.
void note_evicted(const std::string& root, const placement::EvictedVersion& version) {
  if (paths_in_trash(root, kEvictedNoteEnding).size() >= kEvictedNotesMax) return;
  const std::string text = version.digest + " " + version.uid;
  (void)write_small(fmt::format("{}/trash/{}{}", root, sha256_hex(text), kEvictedNoteEnding), text);
}

std::vector<placement::EvictedVersion> take_evicted(const std::string& root) {
  std::vector<placement::EvictedVersion> versions;
  for (const std::string& path : paths_in_trash(root, kEvictedNoteEnding)) {
    const std::string text = read_small(path, kRecordBytesMax).value_or("");
    const std::size_t space = text.find(' ');
    if (remove_tree(path) && space != std::string::npos)
      versions.push_back({.uid = text.substr(space + 1), .digest = text.substr(0, space)});
  }
  return versions;
}

Result<> mark_cache_of_machine(const std::string& root) {
  return is_cache_of_machine(root) ? Result<>() : write_whole(root + kMachineMark, "");
}

bool is_cache_of_machine(const std::string& root) {
  return ::access((root + kMachineMark).c_str(), F_OK) == 0;
}

// A starting agent waits for this, and few of 10,000 records are worth decoding.
std::vector<ModelRecord> unnamed_loads(const std::string& root) {
  std::vector<ModelRecord> records;
  for (const std::string& path : record_paths(root).value_or(std::vector<std::string>())) {
    const std::string text = read_small(path, kRecordBytesMax).value_or("");
    if (text.contains(R"("loadedFor":)")) records.push_back(decode_record(text));
  }
  return records;
}

std::vector<std::string> other_models_of(const std::string& root, const std::string& fleet,
                                         const std::set<std::string>& known) {
  std::set<std::string> skipped;
  for (const std::string& uid : known) skipped.insert(record_path(root, uid));
  std::vector<std::string> uids;
  for (const std::string& path : record_paths(root).value_or(std::vector<std::string>())) {
    RecordOwner owner = skipped.contains(path) ? RecordOwner() : record_at(path).owner;
    if (!owner.uid.empty() && owner.fleet == fleet) uids.push_back(std::move(owner.uid));
  }
  return uids;
}

Result<RecordSurvey> survey_records(const std::string& root) {
  RecordSurvey survey;
  // The deleted records come first. One that another process deletes meanwhile must not be seen
  // twice, because it would count as another model that needs the files.
  for (std::string& path : paths_in_trash(root, kDeletedRecordEnding)) {
    const ModelRecord record = record_at(path);
    add_uses_of_deleted(record, survey.uses);
    survey.deleted.push_back({std::move(path), digests_in_record(record)});
  }
  const WallTime now = modified_at(root + "/lock");  // An eviction has just touched it.
  const bool names_expire = !is_cache_of_machine(root);
  TRY(const std::vector<std::string> paths, record_paths(root));
  for (const std::string& path : paths) {
    TRY(const std::string text, empty_if_absent(read_small(path, kRecordBytesMax)));
    ModelRecord record = decode_record(text);
    survey.records.push_back({path, digests_in_record(record)});
    if (names_expire && now - modified_at(path) >= kUnconfirmedRecordLasts) weaken_claims(record);
    add_uses(record, survey.uses);
  }
  return survey;
}

void prune_records(const std::string& root, const RecordSurvey& survey,
                   const std::set<std::string>& cached) {
  const auto is_cached = [&cached](const std::string& digest) { return cached.contains(digest); };
  for (const RecordSurvey::File& file : survey.records) {
    if (std::ranges::any_of(file.digests, is_cached)) continue;
    const Result<DiskFile> lock = lock_records(root);
    if (lock && digests_in_record(record_at(file.path)) == file.digests)
      (void)remove_tree(file.path);
  }
}

}  // namespace dynamod::adapter
