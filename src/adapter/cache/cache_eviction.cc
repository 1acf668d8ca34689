// Which copies go when room is short. All are chosen before the first is removed, so nothing is
// removed for a download that cannot fit.
#include <algorithm>
#include <utility>

#include <sys/stat.h>

#include "adapter/cache/cache.h"
#include "adapter/cache/disk_space.h"
#include "adapter/copies/record_files.h"
#include "adapter/local_files.h"
#include "base/text/hash.h"
#include "protocol/lora/source_uri.h"

namespace dynamod::adapter {

namespace {

// Further sources are asked than one download needs, in case some have lost their version. Each
// one that has lost it adds another, so a long run of those takes few rounds of questions.
constexpr std::size_t kSpareSourceQuestions = 3;

bool is_local_copy(const CachedAdapter& adapter) {
  return adapter.uri.starts_with("file:");
}

// A copy knows only where it was first read. If a model serves it from elsewhere, as after a
// directory has moved, that source is asked like a remote one.
CopyOrigin presumed_origin(const CachedAdapter& adapter, std::span<const CopyUse> uses) {
  if (!is_local_copy(adapter)) return {};
  const std::string directory = sha256_hex(adapter.uri);
  const bool has_other_source = std::ranges::any_of(uses, [&directory](const CopyUse& use) {
    return use.role == CopyRole::kServing && std::ranges::count(use.sources, directory) == 0;
  });
  return {.directory = has_other_source ? "" : directory};
}

// Returns the models whose remote sources decide whether a copy has its presumed rank.
std::vector<std::string> models_to_ask(std::span<const CopyUse> uses, const CopyOrigin& origin) {
  const CopyRole role = strongest_role(uses);
  const EvictionRank as_only_copy =
      role == CopyRole::kServing ? EvictionRank::kNever : EvictionRank::kOnlyPrevious;
  std::vector<std::string> uids;
  if (!origin.directory.empty() || role < CopyRole::kPrevious ||
      eviction_rank(uses, origin) == as_only_copy)
    return uids;
  for (const CopyUse& use : uses) {
    if (use.role == role) uids.push_back(use.uid);
  }
  return uids;
}

// An archive is not unpacked to compare it. It must not have changed since the copy was made.
bool path_has_content(const std::string& path, const CachedAdapter& adapter) {
  struct stat source{};
  struct stat copy{};
  if (::stat(path.c_str(), &source) != 0 || ::stat(adapter.folder.c_str(), &copy) != 0)
    return false;
  if (S_ISREG(source.st_mode)) return source.st_ctim.tv_sec < copy.st_mtim.tv_sec;
  const std::optional<LocalContent> content = read_local_content(path);
  return content && hex_of_digest(content->digest) == adapter.digest;
}

}  // namespace

// Each is the number of bytes that must go. Nodes often stay near their target of free space, so
// named versions go only when it is missed by a fifth. A version that nothing else may bring back
// to this machine goes only to let a download fit. So does any such version in a data directory,
// where no kubelet evicts pods for lack of space.
struct Cache::Shortage {
  std::int64_t of_target = 0;
  std::int64_t of_urgent_target = 0;
  std::int64_t of_download = 0;
  bool is_of_machine = false;

  [[nodiscard]] std::int64_t that_evicts(EvictionRank rank, const CachedAdapter& adapter) const {
    if (rank == EvictionRank::kNever) return 0;
    if (rank <= EvictionRank::kHistory) return of_target;
    if (rank == EvictionRank::kUnaskedServing) return of_download;
    const bool is_spared = is_of_machine || is_local_copy(adapter);
    return is_spared && rank >= EvictionRank::kServingLast ? of_download : of_urgent_target;
  }
};

Result<Cache::Shortage> Cache::shortage(std::uint64_t used, std::uint64_t bytes_wanted) const {
  TRY(const DiskSpace disk, disk_space(options_.root));
  const bool is_below_floor = disk.free_bytes < free_target_of(disk, options_.floor_percent);
  TRY(const std::int64_t spare, room_left(used, options_.keep_free_percent));
  TRY(const std::int64_t urgent, room_left(used, options_.keep_free_percent * 4 / 5));
  TRY(const std::int64_t room, room_left(used, is_below_floor ? 0 : options_.floor_percent));
  const auto wanted = static_cast<std::int64_t>(bytes_wanted);
  return Shortage{.of_target = wanted - spare,
                  .of_urgent_target = wanted - urgent,
                  .of_download = wanted == 0 ? 0 : wanted - room,
                  .is_of_machine = is_cache_of_machine(options_.root)};
}

// A directory is read only if it decides, and again only when its files have changed.
EvictionRank Cache::checked_rank(const CachedAdapter& adapter, const CopyUses& uses) {
  const std::span<const CopyUse> own = uses_of(uses, adapter.digest);
  CopyOrigin origin = presumed_origin(adapter, own);
  const EvictionRank presumed = eviction_rank(own, origin);
  if (origin.directory.empty()) {
    const SourceAnswer said =
        board_->answer_for(adapter.digest).value_or(SourceAnswer::kHasContent);
    if (said == SourceAnswer::kHasContent || models_to_ask(own, origin).empty()) return presumed;
    if (strongest_role(own) == CopyRole::kPrevious) return EvictionRank::kOnlyPrevious;
    // A directory is too easily overwritten even for a last resort.
    return said == SourceAnswer::kCannotAsk && !is_local_copy(adapter)
               ? EvictionRank::kUnaskedServing
               : EvictionRank::kNever;
  }
  origin.has_content = false;
  const EvictionRank without = eviction_rank(own, origin);
  if (presumed == without) return presumed;
  const std::string path = lora::parse_source_uri(adapter.uri).value_or(lora::SourceUri()).path;
  const std::string stamp = local_stamp(path);
  OriginCheck& check = origins_[adapter.digest];
  if (check.stamp != stamp)
    check = {.stamp = stamp, .has_content = path_has_content(path, adapter)};
  return check.has_content ? presumed : without;
}

// Returns whether a remote source must answer before this copy may go. If so, it is asked.
bool Cache::ask_source(const CachedAdapter& adapter, const CopyUses& uses) {
  const std::span<const CopyUse> own = uses_of(uses, adapter.digest);
  std::vector<std::string> uids = models_to_ask(own, presumed_origin(adapter, own));
  if (uids.empty() || board_->answer_for(adapter.digest).has_value()) return false;
  board_->ask(adapter.digest, std::move(uids));
  return true;
}

// `adapters` has the last used first. `freed` grows by the bytes of those that are chosen.
std::vector<Cache::Victim> Cache::choose_victims(const std::vector<CachedAdapter>& adapters,
                                                 const CopyUses& uses, const Shortage& missing,
                                                 std::int64_t& freed) {
  std::map<std::pair<EvictionRank, std::size_t>, const CachedAdapter*> queue;
  std::size_t recency = adapters.size();
  for (const CachedAdapter& adapter : adapters) {
    const std::span<const CopyUse> own = uses_of(uses, adapter.digest);
    const EvictionRank rank = eviction_rank(own, presumed_origin(adapter, own));
    if (!adapter.held) queue.emplace(std::pair(rank, --recency), &adapter);
  }
  std::vector<Victim> victims;
  std::int64_t asked_bytes = 0;
  std::size_t spare_questions = kSpareSourceQuestions;
  while (!queue.empty() && spare_questions > 0) {
    auto next = queue.extract(queue.begin());
    const CachedAdapter& adapter = *next.mapped();
    const std::int64_t wanted = missing.that_evicts(next.key().first, adapter);
    if (freed >= wanted) continue;
    const EvictionRank rank = checked_rank(adapter, uses);
    if (std::exchange(next.key().first, rank) < rank) {
      queue.insert(std::move(next));
      ++spare_questions;
    } else if (ask_source(adapter, uses)) {
      if (freed + asked_bytes >= wanted) --spare_questions;
      asked_bytes += static_cast<std::int64_t>(adapter.bytes);
    } else if (rank < EvictionRank::kOnlyPrevious || asked_bytes == 0) {
      victims.push_back({.adapter = &adapter, .rank = rank});
      freed += static_cast<std::int64_t>(adapter.bytes);
    }
  }
  return victims;
}

// An only copy that an engine holds counts as an only copy, because an unload would make no room.
std::unexpected<Error> Cache::no_room(const std::vector<CachedAdapter>& adapters,
                                      const CopyUses& uses, NoRoom state) {
  state.root = options_.root;
  state.disk = disk_space(options_.root).value_or(DiskSpace());
  state.limit_bytes = options_.bytes_max;
  for (const CachedAdapter& adapter : adapters) {
    if (checked_rank(adapter, uses) == EvictionRank::kNever) {
      state.only_copy_bytes += adapter.bytes;
    } else if (adapter.held) {
      state.held_bytes += adapter.bytes;
    }
  }
  return fail(Error::Kind::kTooLarge, no_room_text(state));
}

Result<Cache::Removed> Cache::remove_locked(std::uint64_t bytes_wanted) {
  CHECK_OK(sweep());
  TRY(auto downloads, broken_downloads());
  // Another agent may be about to resume a base model, so only a new download displaces one.
  if (bytes_wanted == 0 && options_.is_verified_by_caller) downloads.clear();
  TRY(const auto adapters, list());
  TRY(const RecordSurvey survey, survey_records(options_.root));
  std::uint64_t used = 0;
  std::set<std::string> cached;
  for (const CachedAdapter& adapter : adapters) {
    used += adapter.bytes;
    cached.insert(adapter.digest);
  }
  std::erase_if(origins_, [&cached](const auto& entry) { return !cached.contains(entry.first); });
  prune_records(options_.root, survey, cached);

  TRY(const Shortage missing, shortage(used, bytes_wanted));
  std::int64_t freed = 0;
  std::vector<const Partial*> discarded;
  for (const Partial& partial : downloads) {
    if (freed >= missing.of_target) break;
    freed += static_cast<std::int64_t>(partial.bytes());
    discarded.push_back(&partial);
  }
  const std::vector<Victim> victims = choose_victims(adapters, survey.uses, missing, freed);
  if (freed < missing.of_download) {
    return no_room(adapters, survey.uses,
                   {.root = {},
                    .disk = {},
                    .wanted_bytes = bytes_wanted,
                    .removable_bytes = static_cast<std::uint64_t>(freed)});
  }

  Removed removed;
  for (const Partial* partial : discarded) {
    removed.bytes += bytes_on_disk(partial->folder());
    CHECK_OK(discard(*partial));
  }
  for (const Victim& victim : victims) {
    CHECK_OK(remove_adapter(victim.adapter->digest));
    ++removed.adapters;
    removed.bytes += victim.adapter->bytes;
    for (const CopyUse& use : uses_of(survey.uses, victim.adapter->digest)) {
      if (victim.rank >= EvictionRank::kOnlyPrevious && use.role == CopyRole::kPrevious)
        note_evicted(options_.root, {.uid = use.uid, .digest = "sha256:" + victim.adapter->digest});
    }
  }
  CHECK_OK(forget_sources());
  return removed;
}

}  // namespace dynamod::adapter
