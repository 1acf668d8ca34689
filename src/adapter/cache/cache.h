// The folder in which adapters are kept, shared by all agents of a machine. An adapter is there
// whole or not at all, under the digest of its content, and stays as long as an engine holds it:
// engines read the files again whenever they like, and vLLM dies when they are gone.
//
//   adapters/<digest>/       the files, read-only
//   about/<digest>.json      where it came from; its time of change is when it was last used
//   sources/<fingerprint>    the digest of what a source offered under this fingerprint
//   partial/<fingerprint>/   being fetched, by the process that has <fingerprint>.lock, which says
//   how many bytes it will take, and becomes sources/<fingerprint> in the end
//   holds/<agent>/<digest>   an engine holds it; holds/<agent>/agent is locked while the agent
//   lives
//   reads-1/                 what was read for which model, and which versions the operator has
//   named (copies/record_files.h, retention.h)
//   *-request-1              adapters that need another engine (room_request.h)
//   machine-1                marks the cache of a data directory (copies/record_files.h)
//   lock                     has the totals, so that a start counts nothing while there is room
//
// All of it is blocking: run it through an Offload. Any process may be killed at any instant.
// Nothing waits for the disk: what was written before the machine started last is read and compared
// with its digests before it is used again, since a power cut may have taken some of it.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "adapter/cache/copy_use.h"
#include "adapter/cache/digest.h"
#include "adapter/cache/disk.h"
#include "adapter/cache/disk_space.h"
#include "adapter/cache/eviction_board.h"
#include "base/system/clock.h"

namespace dynamod::adapter {

struct CachedAdapter {
  std::string digest;  // 64 hexadecimal digits
  std::string folder;  // absolute
  std::string uri;     // redacted; where it was first seen
  std::string revision;
  std::uint64_t bytes = 0;
  std::vector<FileDigest> files;
  std::string boot = {};  // since when its files are known to be whole
  WallTime used{};
  bool held = false;      // only list() says it
  bool is_swept = false;  // It was fetched for a model, and goes when none has it.
};

struct CacheOptions {
  std::string root;
  std::uint64_t bytes_max = 0;  // 0: as much as the disk has
  // Who holds what is found and published here: one name per engine, the same after a restart. "":
  // nobody, it may go at any time.
  std::string agent = {};
  // What is another after each start of the machine; "": what Linux says.
  std::string boot = {};
  // Adapters that no engine holds are removed to keep this much of the volume free. It refuses
  // none.
  unsigned keep_free_percent = 0;
  // A download that would take the volume below this is refused. That does not apply to a volume
  // that is below it already, since the kubelet evidently tolerates that.
  unsigned floor_percent = 0;
  // The caller hashes every file that it finds, so those of another boot or node are kept.
  bool is_verified_by_caller = false;
  bool is_swept = false;  // It sets that member of what is published here, as an `agent` does.
};

// A place for what is being fetched, ours until it is destroyed.
class Partial {
 public:
  Partial(std::string folder, std::uint64_t bytes, DiskFile lock)
      : folder_(std::move(folder)), bytes_(bytes), lock_(std::move(lock)) {}

  [[nodiscard]] std::string file(const std::string& name) const {
    return folder_ + "/" + stored_name(name);
  }

  [[nodiscard]] const std::string& folder() const { return folder_; }

  [[nodiscard]] const std::string& lock_path() const { return lock_.path(); }

  // What the lock's file says from now on.
  [[nodiscard]] Result<> note(std::string_view text) const {
    CHECK_OK(lock_.write(0, text));
    return lock_.resize(text.size());
  }

  // That it was said to take.
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

 private:
  std::string folder_;
  std::uint64_t bytes_;
  DiskFile lock_;
};

// Blocking. The SHA-256 of a file's content, in hexadecimal.
[[nodiscard]] Result<std::string> hash_file(const std::string& path);

// Returns how much of a download's files has been written. This call blocks.
[[nodiscard]] std::uint64_t bytes_on_disk(const std::string& folder);

// Of what a lock's file says: numbers, and since which start of the machine.
inline constexpr std::size_t kNoteSize = 128;

class Cache {
 public:
  explicit Cache(CacheOptions options);

  // Makes the folders, and says that this agent lives. Error kForbidden and the like name the
  // folder; kConflict when another process has this agent's name.
  [[nodiscard]] Result<> open();

  // What was fetched under this fingerprint (a SHA-256 too), now held by us.
  [[nodiscard]] Result<std::optional<CachedAdapter>> find(const std::string& fingerprint);
  // Makes find() return the adapter with `digest` for one more fingerprint.
  [[nodiscard]] Result<> alias(const std::string& fingerprint, const std::string& digest) const;
  // The adapter with this content, now held by us.
  [[nodiscard]] Result<std::optional<CachedAdapter>> take(const std::string& digest);
  // What is recorded of this content, which is now held by us. Its files may be damaged or gone:
  // the caller verifies them.
  [[nodiscard]] Result<std::optional<CachedAdapter>> take_unverified(const std::string& digest);
  // The digest that find() would take; "" if there is none.
  [[nodiscard]] Result<std::string> digest_for(const std::string& fingerprint) const;
  // Makes damaged content a broken download of `fingerprint`, so that begin() keeps its intact
  // files. Does nothing if another process is fetching that.
  [[nodiscard]] Result<> reopen(const CachedAdapter& damaged, const std::string& fingerprint);
  // As take(), without holding or verifying it.
  [[nodiscard]] Result<std::optional<CachedAdapter>> read(const std::string& digest) const;
  // Nothing when another process is fetching the same. Makes room for `bytes` first; kTooLarge when
  // there is none. `uid` is that of the model for which it is fetched, or "".
  [[nodiscard]] Result<std::optional<Partial>> begin(const std::string& fingerprint,
                                                     std::uint64_t bytes,
                                                     const std::string& uid = "");
  // Makes what is in `partial` visible, held by us. `about` needs no digest and folder. Where it is
  // more than was begun with (an archive), room is made for the rest; kTooLarge when there is none.
  [[nodiscard]] Result<CachedAdapter> publish(const Partial& partial,
                                              const std::string& fingerprint, CachedAdapter about);
  [[nodiscard]] Result<> discard(const Partial& partial) const;
  // Discards the interrupted downloads that were last begun for these models. Returns the UIDs of
  // those whose download still runs.
  [[nodiscard]] Result<std::vector<std::string>> discard_downloads(
      const std::vector<std::string>& uids) const;

  // What we hold, by digest; after a restart, what the last run held.
  [[nodiscard]] Result<std::set<std::string>> holds() const;
  [[nodiscard]] Result<> release(const std::string& digest);
  // To be called now and then: a silent agent's holds end after a day.
  [[nodiscard]] Result<> keep_alive();

  struct Holder {
    std::string agent;
    std::string directory;   // Removing it ends the holds.
    bool is_silent = false;  // It does not run, or has not called keep_alive() for a minute.
  };

  // Returns the other agents that hold anything.
  [[nodiscard]] std::vector<Holder> other_holders() const;
  // Call it only once the holder's engine has ended. Its journal stays.
  [[nodiscard]] Result<> end_holds(const Holder& holder) const;

  // By use, the last used first.
  [[nodiscard]] Result<std::vector<CachedAdapter>> list() const;

  // Digests of adapters whose files are not all there, or not of their length. list() leaves them
  // out, and they are fetched again.
  [[nodiscard]] Result<std::vector<std::string>> broken() const;

  struct Removed {
    std::size_t adapters = 0;
    std::uint64_t bytes = 0;
  };

  // Removes broken downloads, then what nobody holds, in the order of EvictionRank, until `bytes`
  // more fit; and what has been left for long.
  [[nodiscard]] Result<Removed> make_room(std::uint64_t bytes);
  // Nobody finds it any more. False when somebody holds it: then its files stay until it is
  // released or fetched again.
  [[nodiscard]] Result<bool> remove(const std::string& digest);
  // Everything that nobody holds or fetches, except the only copies of serving and previous
  // versions.
  [[nodiscard]] Result<Removed> clear();

  [[nodiscard]] Result<std::vector<std::string>> digests() const { return digests_in("adapters"); }

  // Maps each digest in the cache to the time of its last use.
  using LastUses = std::map<std::string, WallTime>;
  [[nodiscard]] Result<LastUses> last_uses() const;
  // Removes these copies, and returns those that it has spared: they are held, or were used since.
  [[nodiscard]] Result<std::set<std::string>> remove_unused(const LastUses& copies);

  [[nodiscard]] EvictionBoard& board() { return *board_; }

  // Reads it all again. What is wrong, or "".
  [[nodiscard]] Result<std::string> verify(const CachedAdapter& adapter) const;

  [[nodiscard]] const std::string& root() const { return options_.root; }

  [[nodiscard]] const CacheOptions& options() const { return options_; }

  [[nodiscard]] std::string folder_of(const std::string& digest) const {
    return place("adapters", digest);
  }

  // The digest of a folder in this cache, as an engine names it; "" for any other path.
  [[nodiscard]] std::string digest_of(std::string_view folder) const;
  // Where this agent may keep a file of its own, beside its holds.
  [[nodiscard]] std::string agent_file(const std::string& name) const;

 private:
  [[nodiscard]] std::string place(std::string_view kind, std::string_view name) const;
  [[nodiscard]] Result<std::vector<std::string>> digests_in(std::string_view kind) const;
  [[nodiscard]] Result<DiskFile> lock() const;
  [[nodiscard]] Result<std::optional<CachedAdapter>> read_about(const std::string& digest) const;
  Result<std::optional<CachedAdapter>> take_locked(const std::string& digest);
  Result<bool> prove(CachedAdapter& adapter);
  [[nodiscard]] Result<> write_about(const CachedAdapter& adapter) const;
  [[nodiscard]] Result<> forget(const std::string& digest) const;
  [[nodiscard]] Result<> hold(const std::string& digest) const;
  [[nodiscard]] Result<std::set<std::string>> all_held() const;

  // Bytes of complete adapters, and those that are being fetched will take.
  struct Totals {
    std::uint64_t used = 0;
    std::uint64_t fetching = 0;
  };

  [[nodiscard]] Result<std::optional<Totals>> noted_totals(const DiskFile& guard) const;
  [[nodiscard]] Result<> note_totals(const DiskFile& guard, const Totals& totals) const;
  Result<Totals> count_totals();
  [[nodiscard]] Result<bool> surely_fit(const std::optional<Totals>& totals) const;
  Result<bool> all_fits();
  [[nodiscard]] Result<std::vector<std::string>> partials() const;
  [[nodiscard]] static std::string model_tag(const std::string& uid);
  [[nodiscard]] static Result<std::optional<DiskFile>> lock_partial(const std::string& folder);
  [[nodiscard]] Result<std::vector<Partial>> broken_downloads() const;
  [[nodiscard]] WallTime last_use(const std::string& digest) const;
  [[nodiscard]] Result<> remove_adapter(const std::string& digest) const;
  [[nodiscard]] Result<> sweep() const;
  [[nodiscard]] Result<> forget_sources() const;
  Result<std::uint64_t> used_bytes();
  [[nodiscard]] Result<std::int64_t> room_left(std::uint64_t used, unsigned free_percent) const;

  // cache_eviction.cc
  struct Shortage;

  struct Victim {
    const CachedAdapter* adapter;
    EvictionRank rank;
  };

  struct OriginCheck {
    std::string stamp = {};
    bool has_content = false;
  };

  [[nodiscard]] Result<Shortage> shortage(std::uint64_t used, std::uint64_t bytes_wanted) const;
  EvictionRank checked_rank(const CachedAdapter& adapter, const CopyUses& uses);
  bool ask_source(const CachedAdapter& adapter, const CopyUses& uses);
  std::vector<Victim> choose_victims(const std::vector<CachedAdapter>& adapters,
                                     const CopyUses& uses, const Shortage& missing,
                                     std::int64_t& freed);
  std::unexpected<Error> no_room(const std::vector<CachedAdapter>& adapters, const CopyUses& uses,
                                 NoRoom state);
  Result<Removed> remove_locked(std::uint64_t bytes_wanted);

  CacheOptions options_;
  std::optional<DiskFile> alive_;
  std::map<std::string, std::uint64_t> sizes_;  // of adapters by digest, as they were last read
  std::map<std::string, OriginCheck> origins_;  // of local directories, by the copy's digest
  std::unique_ptr<EvictionBoard> board_ = std::make_unique<EvictionBoard>();
};

}  // namespace dynamod::adapter
