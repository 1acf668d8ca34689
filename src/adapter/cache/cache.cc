// Finding, publishing and holding. What frees room is in cache_room.cc.
#include "adapter/cache/cache.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <sys/stat.h>

#include "base/document/json.h"
#include "base/document/json_fields.h"

namespace dynamod::adapter {

namespace {

constexpr std::size_t kAboutSizeMax = std::size_t{1} << 20;  // a base model has 2,000 files
constexpr mode_t kReadOnlyFile = 0444;
constexpr std::size_t kBootSize = 64;

std::string encode_about(const CachedAdapter& adapter) {
  json::array files;
  for (const FileDigest& file : adapter.files) {
    files.push_back({{"name", file.name}, {"size", file.size}, {"sha256", file.sha256}});
  }
  return encode_json(json::object{{"uri", adapter.uri},
                                  {"revision", adapter.revision},
                                  {"bytes", adapter.bytes},
                                  {"boot", adapter.boot},
                                  {"swept", adapter.is_swept},
                                  {"files", std::move(files)}});
}

CachedAdapter decode_about(const json::value& value) {
  CachedAdapter adapter;
  if (!value.is_object()) return adapter;
  const json::object& object = value.get_object();
  adapter.uri = text_in(object, "uri");
  adapter.revision = text_in(object, "revision");
  adapter.boot = text_in(object, "boot");
  adapter.is_swept = true_in(object, "swept");
  adapter.bytes = static_cast<std::uint64_t>(integer_in(object, "bytes"));
  for (const json::value& file : array_in(object, "files")) {
    if (!file.is_object()) continue;
    const json::object& fields = file.get_object();
    adapter.files.push_back({std::string(text_in(fields, "name")),
                             static_cast<std::uint64_t>(integer_in(fields, "size")),
                             std::string(text_in(fields, "sha256"))});
  }
  return adapter;
}

// Every file with its size: whole enough for a look; verify() reads them.
bool is_whole(const CachedAdapter& adapter) {
  return !adapter.files.empty() && std::ranges::all_of(adapter.files, [&](const FileDigest& file) {
    struct stat status{};
    const std::string path = adapter.folder + "/" + stored_name(file.name);
    return ::stat(path.c_str(), &status) == 0 &&
           static_cast<std::uint64_t>(status.st_size) == file.size;
  });
}

WallTime changed_at(const std::string& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) return {};
  return WallTime(std::chrono::seconds(status.st_mtim.tv_sec) +
                  std::chrono::nanoseconds(status.st_mtim.tv_nsec));
}

Result<> make_read_only(const std::string& folder, const std::vector<FileDigest>& files) {
  for (const FileDigest& file : files) {
    const std::string path = folder + "/" + stored_name(file.name);
    // In a shared cache, another user may have begun the download.
    if (::chmod(path.c_str(), kReadOnlyFile) != 0 && errno != EPERM)
      return disk_error("write", path, errno);
  }
  return {};
}

// A process that ended after unpacking an archive may have left files that the archive no longer
// has. An engine would read them, and no digest would cover them.
Result<> remove_unlisted(const std::string& folder, const std::vector<FileDigest>& files) {
  TRY(const auto names, list_folder(folder));
  std::set<std::string> listed;
  for (const FileDigest& file : files) {
    const std::string path = stored_name(file.name);
    listed.insert(path.substr(0, path.find('/')));
  }
  for (const std::string& name : names) {
    if (listed.contains(name)) continue;
    CHECK_OK(remove_tree(folder + "/" + name));
  }
  return {};
}

}  // namespace

Cache::Cache(CacheOptions options) : options_(std::move(options)) {
  if (!options_.boot.empty()) return;
  const auto boot = read_small("/proc/sys/kernel/random/boot_id", kBootSize);
  options_.boot = boot ? boot->substr(0, boot->find('\n')) : "unknown";
}

std::string Cache::place(std::string_view kind, std::string_view name) const {
  return fmt::format("{}/{}/{}", options_.root, kind, name);
}

// Of adapters and their records no other name is removed: the cache may have been put among
// somebody's files.
Result<std::vector<std::string>> Cache::digests_in(std::string_view kind) const {
  TRY(auto names, list_folder(place(kind, "")));
  std::erase_if(names, [](const std::string& name) { return !is_digest(name); });
  return names;
}

std::string Cache::agent_file(const std::string& name) const {
  return place("holds", options_.agent) + "/" + name;
}

std::string Cache::digest_of(std::string_view folder) const {
  const std::string start = options_.root + "/adapters/";
  if (!folder.starts_with(start)) return "";
  folder.remove_prefix(start.size());
  while (folder.ends_with('/')) folder.remove_suffix(1);
  return is_digest(folder) ? std::string(folder) : "";
}

Result<DiskFile> Cache::lock() const {
  TRY(DiskFile file, DiskFile::create(options_.root + "/lock"));
  CHECK_OK(file.lock());
  return file;
}

Result<> Cache::open() {
  for (const char* folder : {"adapters", "about", "sources", "partial", "holds", "trash"}) {
    Result<> made = make_folder(options_.root + "/" + folder);
    if (!made && made.error().kind == Error::Kind::kForbidden) {
      made.error().message +=
          ": name another --cache-dir, or run `dynamod cache ls --share DIR` as root and join "
          "group 65532";
    }
    CHECK_OK(made);
  }
  if (options_.agent.empty()) return {};
  CHECK_OK(make_folder(place("holds", options_.agent)));
  if (alive_ && alive_->is_in_place().value_or(false)) return keep_alive();
  TRY(DiskFile alive, DiskFile::create(agent_file("agent")));
  TRY(const bool ours, alive.try_lock());
  if (!ours) {
    return fail(Error::Kind::kConflict,
                fmt::format("another agent named {} runs with the cache {}: give each its own "
                            "--name or --cache-dir",
                            options_.agent, options_.root));
  }
  alive_ = std::move(alive);
  return keep_alive();
}

Result<> Cache::keep_alive() {
  return options_.agent.empty() ? Result<>() : touch(agent_file("agent"));
}

Result<std::optional<CachedAdapter>> Cache::read(const std::string& digest) const {
  TRY(auto adapter, read_about(digest));
  if (adapter && !is_whole(*adapter)) adapter.reset();
  return adapter;
}

Result<std::optional<CachedAdapter>> Cache::read_about(const std::string& digest) const {
  const std::string path = place("about", digest + ".json");
  const auto text = read_small(path, kAboutSizeMax);
  if (!text && text.error().kind == Error::Kind::kNotFound) return std::nullopt;
  if (!text) return std::unexpected(text.error());
  const auto value = decode_json(*text);
  if (!value) return std::nullopt;  // cut by a power failure: the adapter is fetched again
  CachedAdapter adapter = decode_about(*value);
  adapter.digest = digest;
  adapter.folder = place("adapters", digest);
  adapter.used = changed_at(path);
  return adapter;
}

WallTime Cache::last_use(const std::string& digest) const {
  return changed_at(place("about", digest + ".json"));
}

Result<std::optional<CachedAdapter>> Cache::take_unverified(const std::string& digest) {
  TRY(const DiskFile guard, lock());
  TRY(auto adapter, read_about(digest));
  if (!adapter || content_digest(adapter->files) != digest) return std::nullopt;
  CHECK_OK(hold(digest));
  (void)touch(place("about", digest + ".json"));  // another user may own it
  return adapter;
}

Result<> Cache::reopen(const CachedAdapter& damaged, const std::string& fingerprint) {
  const std::string folder = place("partial", fingerprint);
  TRY(const auto note, lock_partial(folder));
  if (!note) return {};
  TRY(const DiskFile guard, lock());
  CHECK_OK(release(damaged.digest));
  CHECK_OK(forget(damaged.digest));
  CHECK_OK(guard.resize(0));  // the totals are counted again
  CHECK_OK(remove_tree(folder));
  const Result<> moved = rename_path(damaged.folder, folder);
  if (!moved && moved.error().kind != Error::Kind::kNotFound) return moved;
  CHECK_OK(note->resize(0));
  return note->write(0, fmt::format("{} {}", damaged.bytes, options_.boot));
}

Result<std::optional<CachedAdapter>> Cache::take_locked(const std::string& digest) {
  TRY(auto adapter, read(digest));
  if (!adapter) return std::nullopt;
  CHECK_OK(hold(digest));
  CHECK_OK(touch(place("about", digest + ".json")));
  return adapter;
}

Result<std::optional<CachedAdapter>> Cache::take(const std::string& digest) {
  std::optional<CachedAdapter> adapter;
  {
    TRY(const DiskFile guard, lock());
    TRY(adapter, take_locked(digest));
  }
  if (!adapter || adapter->boot == options_.boot) return adapter;
  TRY(const bool whole, prove(*adapter));
  if (whole) return adapter;
  return std::nullopt;
}

// It was written before the machine started.
Result<bool> Cache::prove(CachedAdapter& adapter) {
  const auto problem = verify(adapter);
  TRY(const DiskFile guard, lock());
  if (problem && problem->empty()) {
    adapter.boot = options_.boot;
    CHECK_OK(write_about(adapter));
    return true;
  }
  CHECK_OK(release(adapter.digest));
  CHECK_OK(forget(adapter.digest));
  return false;
}

Result<> Cache::forget(const std::string& digest) const {
  return remove_tree(place("about", digest + ".json"));
}

Result<> Cache::write_about(const CachedAdapter& adapter) const {
  return write_small(place("about", adapter.digest + ".json"), encode_about(adapter));
}

Result<std::string> Cache::digest_for(const std::string& fingerprint) const {
  const auto digest = read_small(place("sources", fingerprint), kSha256Digits);
  if (!digest && digest.error().kind != Error::Kind::kNotFound) return digest;
  return digest && is_digest(*digest) ? *digest : "";
}

Result<std::optional<CachedAdapter>> Cache::find(const std::string& fingerprint) {
  TRY(const std::string digest, digest_for(fingerprint));
  if (digest.empty()) return std::nullopt;
  return take(digest);
}

// find() takes a file that was cut short for none.
Result<> Cache::alias(const std::string& fingerprint, const std::string& digest) const {
  return write_whole(place("sources", fingerprint), digest);
}

Result<std::optional<Partial>> Cache::begin(const std::string& fingerprint, std::uint64_t bytes,
                                            const std::string& uid) {
  const std::string folder = place("partial", fingerprint);
  TRY(auto taken, lock_partial(folder));
  if (!taken) return std::nullopt;
  DiskFile note = *std::move(taken);
  TRY(const std::string before, note.read(0, kNoteSize));
  // After a power cut nobody knows which parts are there.
  if (!options_.is_verified_by_caller && !before.ends_with(" " + options_.boot))
    CHECK_OK(remove_tree(folder));
  CHECK_OK(make_folder(folder));
  TRY(const DiskFile guard, lock());
  const std::string suffix = fmt::format("{} {}", model_tag(uid), options_.boot);
  const std::string need = std::to_string(bytes) + suffix;
  CHECK_OK(note.resize(0));
  CHECK_OK(note.write(0, need));
  TRY(std::optional<Totals> totals, noted_totals(guard));
  if (totals) totals->fetching += bytes;
  TRY(const bool has_room, surely_fit(totals));
  if (!has_room) {
    TRY(const bool fits, all_fits());
    if (!fits) {
      // What has arrived stays counted, so that room is made only for the rest.
      const std::uint64_t here = before.empty() ? 0 : std::min(bytes, bytes_on_disk(folder));
      CHECK_OK(note.resize(0));
      CHECK_OK(note.write(0, std::to_string(here) + suffix));
      auto made = remove_locked(bytes - here);
      CHECK_OK(note.resize(0));
      if (!made) {  // what is here of it may be what is in the way
        CHECK_OK(remove_tree(folder));
        CHECK_OK(make_folder(folder));
        made = remove_locked(bytes);
      }
      if (!made) {
        CHECK_OK(discard(Partial(folder, bytes, std::move(note))));
        return std::unexpected(std::move(made).error());
      }
      CHECK_OK(note.write(0, need));
    }
    TRY(totals, count_totals());
  }
  CHECK_OK(note_totals(guard, *totals));
  return Partial(folder, bytes, std::move(note));
}

Result<CachedAdapter> Cache::publish(const Partial& partial, const std::string& fingerprint,
                                     CachedAdapter about) {
  about.digest = content_digest(about.files);
  about.folder = place("adapters", about.digest);
  about.boot = options_.boot;
  about.is_swept = options_.is_swept || !options_.agent.empty();
  CHECK_OK(remove_unlisted(partial.folder(), about.files));
  TRY(const DiskFile guard, lock());
  TRY(std::optional<Totals> totals, noted_totals(guard));
  TRY(auto there, read(about.digest));
  if (!there && about.bytes > partial.bytes())
    CHECK_OK(remove_locked(about.bytes - partial.bytes()));
  if (totals) {
    totals->fetching -= std::min(totals->fetching, partial.bytes());
    if (!there) totals->used += about.bytes;
    CHECK_OK(note_totals(guard, *totals));
  }
  // Nobody has proven it since the machine started, so no engine has it, and what came now is
  // whole.
  if (there && there->boot != options_.boot && !options_.is_verified_by_caller) there.reset();
  if (there) {
    about = *std::move(there);
    CHECK_OK(touch(place("about", about.digest + ".json")));
    CHECK_OK(remove_tree(partial.folder()));
  } else {
    CHECK_OK(remove_tree(about.folder));  // what a damaged one left
    // Nobody reads it before its folder is there.
    CHECK_OK(write_whole(place("about", about.digest + ".json"), encode_about(about)));
    CHECK_OK(rename_path(partial.folder(), about.folder));
    CHECK_OK(make_read_only(about.folder, about.files));
  }
  CHECK_OK(hold(about.digest));
  // A file system takes longer for new files than for all else: the lock becomes the record.
  CHECK_OK(partial.note(about.digest));
  CHECK_OK(rename_path(partial.lock_path(), place("sources", fingerprint)));
  return about;
}

Result<> Cache::discard(const Partial& partial) const {
  CHECK_OK(remove_tree(partial.folder()));
  return remove_tree(partial.lock_path());
}

Result<> Cache::hold(const std::string& digest) const {
  if (options_.agent.empty()) return {};
  TRY(const DiskFile made, DiskFile::create(agent_file(digest)));
  return {};
}

Result<std::set<std::string>> Cache::holds() const {
  if (options_.agent.empty()) return std::set<std::string>();
  TRY(const auto names, digests_in("holds/" + options_.agent));
  return std::set<std::string>(names.begin(), names.end());
}

Result<> Cache::release(const std::string& digest) {
  if (options_.agent.empty() || !is_digest(digest)) return {};
  return remove_tree(agent_file(digest));
}

}  // namespace dynamod::adapter
