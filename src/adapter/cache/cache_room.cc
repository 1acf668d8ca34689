// How much room there is, and how copies go. Names go first, under the lock, so that nobody
// finds half an adapter; files are removed from the trash.
#include <algorithm>
#include <charconv>
#include <chrono>
#include <filesystem>
#include <utility>

#include <fmt/format.h>
#include <sys/stat.h>

#include "adapter/cache/cache.h"
#include "adapter/cache/disk_space.h"
#include "adapter/copies/record_files.h"
#include "base/text/hash.h"

namespace dynamod::adapter {

namespace {

// Of an agent that does not run: its engine may, for a while.
constexpr Duration kHoldsLast = std::chrono::hours(24);
// A broken download is worth resuming that long.
constexpr Duration kPartialLasts = std::chrono::hours(24 * 7);
constexpr std::size_t kHashStep = std::size_t{256} << 10;
constexpr const char* kLock = ".lock";

// By the file system's own clock, which wrote the times that are compared.
Duration age_of(const std::string& path, const std::string& fresh) {
  struct stat old{};
  struct stat now{};
  if (::stat(path.c_str(), &old) != 0 || ::stat(fresh.c_str(), &now) != 0) return {};
  return std::chrono::seconds(now.st_mtim.tv_sec - old.st_mtim.tv_sec);
}

Result<bool> is_locked(const std::string& path) {
  const auto file = DiskFile::create(path);
  if (!file && file.error().kind == Error::Kind::kNotFound) return false;
  if (!file) return std::unexpected(file.error());
  TRY(const bool free, file->try_lock());
  return !free;
}

// 0 when it says none: a download that was killed at its very end has a digest there.
std::uint64_t read_number(const std::string& path) {
  const auto text = read_small(path, kNoteSize);
  if (!text || !text->contains(' ')) return 0;
  std::uint64_t number = 0;
  std::from_chars(text->data(), text->data() + text->size(), number);
  return number;
}

// Another user's agent may have left a directory that only it can empty. Its holds end anyway.
Result<> remove_holds(const std::string& folder) {
  Result<> removed = remove_tree(folder);
  if (removed || removed.error().kind != Error::Kind::kForbidden) return removed;
  for (const std::string& name : list_folder(folder).value_or(std::vector<std::string>()))
    (void)remove_tree(folder + "/" + name);
  return {};
}

}  // namespace

// Files grow to their full length at once, and are filled later.
std::uint64_t bytes_on_disk(const std::string& folder) {
  constexpr std::uint64_t kBlock = 512;
  std::uint64_t bytes = 0;
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator entry(folder, error), end;
       !error && entry != end; entry.increment(error)) {
    struct stat status{};
    if (::stat(entry->path().c_str(), &status) == 0) {
      bytes += static_cast<std::uint64_t>(status.st_blocks) * kBlock;
    }
  }
  return bytes;
}

std::vector<Cache::Holder> Cache::other_holders() const {
  constexpr Duration kSilenceLimit = std::chrono::minutes(1);
  const std::vector<std::string> none;
  std::vector<Holder> holders;
  for (const std::string& agent : list_folder(place("holds", "")).value_or(none)) {
    if (agent == options_.agent || digests_in("holds/" + agent).value_or(none).empty()) continue;
    const std::string sign = place("holds", agent) + "/agent";
    holders.push_back({agent, place("holds", agent),
                       !is_locked(sign).value_or(true) || age_of(sign, agent_file("agent")) > kSilenceLimit});
  }
  return holders;
}

Result<> Cache::end_holds(const Holder& holder) const {
  TRY(const auto held, digests_in("holds/" + holder.agent));
  for (const std::string& digest : held) CHECK_OK(remove_tree(holder.directory + "/" + digest));
  return {};
}

Result<std::set<std::string>> Cache::all_held() const {
  const std::string folder = options_.root + "/holds";
  TRY(const auto agents, list_folder(folder));
  std::set<std::string> held;
  for (const std::string& agent : agents) {
    const std::string own = folder + "/" + agent;
    const auto names = list_folder(own);
    if (!names) continue;  // it is being made or removed
    held.insert(names->begin(), names->end());
  }
  return held;
}

Result<std::vector<CachedAdapter>> Cache::list() const {
  TRY(const auto names, digests_in("adapters"));
  TRY(const auto held, all_held());
  std::vector<CachedAdapter> adapters;
  for (const std::string& digest : names) {
    TRY(auto adapter, read(digest));
    if (!adapter) continue;
    adapter->held = held.contains(digest);
    adapters.push_back(*std::move(adapter));
  }
  std::ranges::sort(adapters, std::greater(), &CachedAdapter::used);
  return adapters;
}

Result<std::vector<std::string>> Cache::broken() const {
  TRY(const auto names, digests_in("adapters"));
  std::vector<std::string> digests;
  for (const std::string& digest : names) {
    TRY(const auto adapter, read(digest));
    if (!adapter) digests.push_back(digest);
  }
  return digests;
}

// The folders of what is being fetched, or was.
Result<std::vector<std::string>> Cache::partials() const {
  TRY(const auto names, list_folder(options_.root + "/partial"));
  std::vector<std::string> folders;
  for (const std::string& name : names) {
    const std::string fingerprint = name.substr(0, kSha256Digits);
    if (name != fingerprint + kLock || !is_digest(fingerprint)) continue;
    folders.push_back(place("partial", fingerprint));
  }
  return folders;
}

// Nothing when another process has it, or has just published what was fetched there.
Result<std::optional<DiskFile>> Cache::lock_partial(const std::string& folder) {
  TRY(auto file, DiskFile::create(folder + kLock));  // NFS locks only what is open for writing
  TRY(const bool ours, file.try_lock());
  if (!ours) return std::nullopt;
  TRY(const bool still_a_lock, file.is_in_place());
  if (!still_a_lock) return std::nullopt;
  return file;
}

// A download's lock has this between its size and the boot ID, where earlier releases ignore it.
std::string Cache::model_tag(const std::string& uid) {
  constexpr std::size_t kTagDigits = 32;
  return uid.empty() ? "" : " for:" + sha256_hex(uid).substr(0, kTagDigits);
}

Result<std::vector<std::string>> Cache::discard_downloads(
    const std::vector<std::string>& uids) const {
  std::vector<std::string> running;
  if (uids.empty()) return running;
  TRY(const auto folders, partials());
  for (const std::string& folder : folders) {
    const std::string note = read_small(folder + kLock, kNoteSize).value_or("");
    const auto uid = std::ranges::find_if(uids, [&note](const std::string& one) {
      return !one.empty() && note.contains(model_tag(one));
    });
    if (uid == uids.end()) continue;
    TRY(auto lock, lock_partial(folder));
    if (lock) {
      CHECK_OK(discard(Partial(folder, 0, *std::move(lock))));
    } else {
      running.push_back(*uid);
    }
  }
  return running;
}

// What nobody goes on with, now ours.
Result<std::vector<Partial>> Cache::broken_downloads() const {
  TRY(const auto folders, partials());
  std::vector<Partial> broken;
  for (const std::string& folder : folders) {
    TRY(auto note, lock_partial(folder));
    if (note) broken.emplace_back(folder, read_number(folder + kLock), *std::move(note));
  }
  return broken;
}

// Of complete adapters. Reads about those only that are new: there may be thousands.
Result<std::uint64_t> Cache::used_bytes() {
  TRY(const auto names, digests_in("adapters"));
  std::map<std::string, std::uint64_t> sizes;
  std::uint64_t used = 0;
  for (const std::string& digest : names) {
    const auto known = sizes_.find(digest);
    std::uint64_t bytes = known == sizes_.end() ? 0 : known->second;
    if (known == sizes_.end()) {
      TRY(const auto adapter, read(digest));
      if (adapter) bytes = adapter->bytes;
    }
    sizes.emplace(digest, bytes);
    used += bytes;
  }
  sizes_ = std::move(sizes);
  return used;
}

// What the lock's file says: never too little, and too much after a crash. Nothing when it was
// written before the machine started.
Result<std::optional<Cache::Totals>> Cache::noted_totals(const DiskFile& guard) const {
  TRY(const std::string text, guard.read(0, kNoteSize));
  Totals totals;
  const char* const end = text.data() + text.size();
  const auto used = std::from_chars(text.data(), end, totals.used);
  if (used.ptr == end) return std::nullopt;
  const auto fetching = std::from_chars(used.ptr + 1, end, totals.fetching);
  const std::string_view rest(fetching.ptr, static_cast<std::size_t>(end - fetching.ptr));
  if (!rest.starts_with(" " + options_.boot + "\n")) return std::nullopt;
  return totals;
}

Result<> Cache::note_totals(const DiskFile& guard, const Totals& totals) const {
  return guard.write(0, fmt::format("{} {} {}\n", totals.used, totals.fetching, options_.boot));
}

Result<Cache::Totals> Cache::count_totals() {
  Totals totals;
  TRY(totals.used, used_bytes());
  TRY(const auto partial, partials());
  for (const std::string& folder : partial) totals.fetching += read_number(folder + kLock);
  return totals;
}

// False when it must be counted, because what is being fetched has written a part of it.
Result<bool> Cache::surely_fit(const std::optional<Totals>& totals) const {
  if (!totals) return false;
  TRY(const DiskSpace disk, disk_space(options_.root));
  const bool is_allowed =
      options_.bytes_max == 0 || totals->used + totals->fetching <= options_.bytes_max;
  return is_allowed &&
         totals->fetching + free_target_of(disk, options_.keep_free_percent) <= disk.free_bytes;
}

// With what is being fetched. Far quicker than a look for what may be removed.
Result<bool> Cache::all_fits() {
  std::uint64_t used = 0;
  if (options_.bytes_max != 0) {
    TRY(used, used_bytes());
  }
  TRY(const std::int64_t room, room_left(used, options_.keep_free_percent));
  return room >= 0;
}

// How much more fits beside `used` bytes of complete adapters and all that is being fetched; below
// zero when it is too much now.
Result<std::int64_t> Cache::room_left(std::uint64_t used, unsigned free_percent) const {
  TRY(const DiskSpace disk, disk_space(options_.root));
  TRY(const auto partial, partials());
  std::uint64_t needed = 0;   // by those that are being fetched
  std::uint64_t written = 0;  // of that
  for (const std::string& folder : partial) {
    const std::uint64_t need = read_number(folder + kLock);
    needed += need;
    if (need > 0) written += std::min(need, bytes_on_disk(folder));
  }
  const auto room = static_cast<std::int64_t>(disk.free_bytes + written) -
                    static_cast<std::int64_t>(needed + free_target_of(disk, free_percent));
  if (options_.bytes_max == 0) return room;
  return std::min(room, static_cast<std::int64_t>(options_.bytes_max - used - needed));
}

Result<> Cache::remove_adapter(const std::string& digest) const {
  const std::string trash = place("trash", digest);
  CHECK_OK(remove_tree(trash));
  const Result<> moved = rename_path(place("adapters", digest), trash);
  if (!moved && moved.error().kind != Error::Kind::kNotFound) return moved;
  CHECK_OK(forget(digest));
  return remove_tree(trash);
}

// What ended agents, broken downloads and killed processes left.
Result<> Cache::sweep() const {
  const std::string fresh = options_.root + "/lock";
  CHECK_OK(touch(fresh));
  TRY(const auto agents, list_folder(options_.root + "/holds"));
  for (const std::string& agent : agents) {
    const std::string folder = place("holds", agent);
    if (agent == options_.agent || age_of(folder + "/agent", fresh) < kHoldsLast) continue;
    TRY(const bool lives, is_locked(folder + "/agent"));
    if (!lives) CHECK_OK(remove_holds(folder));
  }
  TRY(const auto trash, digests_in("trash"));
  for (const std::string& digest : trash) CHECK_OK(remove_tree(place("trash", digest)));
  TRY(const auto downloads, broken_downloads());
  for (const Partial& partial : downloads) {
    if (age_of(partial.lock_path(), fresh) >= kPartialLasts) CHECK_OK(discard(partial));
  }
  TRY(const auto adapters, broken());
  TRY(const auto held, all_held());
  for (const std::string& digest : adapters) {
    if (!held.contains(digest)) CHECK_OK(remove_adapter(digest));
  }
  return {};
}

// What sources offered under fingerprints whose adapters are gone.
Result<> Cache::forget_sources() const {
  TRY(const auto adapters, digests_in("adapters"));
  TRY(const auto fingerprints, digests_in("sources"));
  for (const std::string& fingerprint : fingerprints) {
    const std::string path = place("sources", fingerprint);
    const auto digest = read_small(path, kNoteSize);
    if (!digest || !std::ranges::binary_search(adapters, *digest)) CHECK_OK(remove_tree(path));
  }
  return {};
}

Result<Cache::Removed> Cache::make_room(std::uint64_t bytes) {
  TRY(const DiskFile guard, lock());
  return remove_locked(bytes);
}

Result<bool> Cache::remove(const std::string& digest) {
  TRY(const DiskFile guard, lock());
  TRY(const auto held, all_held());
  const bool is_free = !held.contains(digest);
  CHECK_OK(is_free ? remove_adapter(digest) : forget(digest));
  return is_free;
}

Result<Cache::LastUses> Cache::last_uses() const {
  TRY(const auto cached, digests());
  LastUses uses;
  for (const std::string& digest : cached) uses.emplace(digest, last_use(digest));
  return uses;
}

Result<std::set<std::string>> Cache::remove_unused(const LastUses& copies) {
  std::set<std::string> spared;
  TRY(const auto trash, digests_in("trash"));
  if (copies.empty() && trash.empty()) return spared;
  TRY(const DiskFile guard, lock());
  for (const std::string& digest : trash) CHECK_OK(remove_tree(place("trash", digest)));
  TRY(const auto held, all_held());
  for (const auto& [digest, used] : copies) {
    const WallTime last = last_use(digest);
    if (held.contains(digest) || (last != used && last != WallTime())) {
      spared.insert(digest);
    } else {
      CHECK_OK(remove_adapter(digest));
    }
  }
  if (spared.size() < copies.size()) CHECK_OK(forget_sources());
  return spared;
}

Result<Cache::Removed> Cache::clear() {
  TRY(const DiskFile guard, lock());
  CHECK_OK(sweep());
  TRY(const auto downloads, broken_downloads());
  TRY(const auto adapters, list());
  TRY(const RecordSurvey survey, survey_records(options_.root));
  Removed removed;
  for (const Partial& partial : downloads) {
    removed.bytes += bytes_on_disk(partial.folder());
    CHECK_OK(discard(partial));
  }
  for (const CachedAdapter& adapter : adapters) {
    if (adapter.held || checked_rank(adapter, survey.uses) >= EvictionRank::kOnlyPrevious) continue;
    CHECK_OK(remove_adapter(adapter.digest));
    ++removed.adapters;
    removed.bytes += adapter.bytes;
  }
  CHECK_OK(forget_sources());
  return removed;
}

Result<std::string> hash_file(const std::string& path) {
  TRY(const DiskFile file, DiskFile::open(path));
  Sha256 hash;
  std::string buffer(kHashStep, '\0');
  for (std::uint64_t offset = 0;;) {
    TRY(const std::size_t got, file.read_into(offset, buffer));
    if (got == 0) return hash.hex();
    hash.add({buffer.data(), got});
    offset += got;
  }
}

Result<std::string> Cache::verify(const CachedAdapter& adapter) const {
  for (const FileDigest& expected : adapter.files) {
    TRY(const std::string sha256, hash_file(adapter.folder + "/" + stored_name(expected.name)));
    if (sha256 != expected.sha256) {
      return fmt::format("{} is damaged: its content is not what was fetched", expected.name);
    }
  }
  return content_digest(adapter.files) == adapter.digest
             ? std::string()
             : std::string("its files are not those of its name");
}

}  // namespace dynamod::adapter
