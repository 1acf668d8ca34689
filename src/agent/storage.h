// The agent's access to its disk: the adapter cache and the journal file. It is an interface so
// that the simulation can inject a failure or a crash at each step. To hold a digest means to
// protect its files from eviction.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "adapter/cache/room_request.h"
#include "adapter/store.h"
#include "agent/group/sync_api.h"
#include "protocol/placement/retention.h"
#include "protocol/placement/version.h"

namespace dynamod::agent {

// 10,000 adapters that are all being replaced take 10 MB, and the log may be three times as long.
inline constexpr std::size_t kJournalSizeMax = std::size_t{128} << 20;

// Returns whether a fetch or a resolve has failed because the cache has no room.
template <class T>
[[nodiscard]] bool lacks_cache_room(const Result<T>& result) {
  return !result &&
         adapter::source_reason(result.error()) == lora::EndpointReason::kCapacityExceeded;
}

class Storage {
 public:
  virtual ~Storage() = default;

  // Downloads and verifies an adapter; see adapter::Store::fetch(). The result stays held until a
  // call of hold_only() leaves it out.
  [[nodiscard]] virtual Async<adapter::Fetched> fetch(std::string uri, adapter::Pin pin,
                                                      std::shared_ptr<adapter::Watch> watch) = 0;
  // Finds the revision to which a source points; see adapter::Store::resolve_for().
  [[nodiscard]] virtual Async<adapter::Resolved> resolve(std::string uri, adapter::Pin pin) = 0;

  // Returns the first loads that an earlier agent may not have reported.
  [[nodiscard]] virtual Task<std::vector<placement::Version>> earlier_first_loads() {
    co_return std::vector<placement::Version>();
  }

  // Puts content that the cache holds on the engine's other nodes.
  [[nodiscard]] virtual Task<Replication> replicate(std::string /*digest*/) {
    co_return Replication();
  }

  // Asks `dynamod serve` to replace this worker with one that has room for an adapter.
  [[nodiscard]] virtual Async<> request_room(adapter::RoomRequest /*request*/) {
    co_return Result<>();
  }

  // Takes the operator's names and deletions; see fetch/cache_keeper.h.
  [[nodiscard]] virtual Task<placement::RetentionAnswer> retain(
      placement::RetentionUpdate /*update*/, SteadyTime /*now*/) {
    co_return placement::RetentionAnswer();
  }

  // Removes the copies that nobody names any more. Call it every few seconds.
  [[nodiscard]] virtual Async<> sweep(SteadyTime /*now*/) { co_return Result<>(); }

  // Whether the cached files are still whole. If so, the cache holds them as after a fetch.
  [[nodiscard]] virtual Async<bool> is_intact(std::string digest) = 0;

  // Returns those of `digests` whose files have left the cache. It adds no holds.
  [[nodiscard]] virtual Async<std::set<std::string>> find_missing(std::set<std::string> digests) {
    digests.clear();
    co_return digests;
  }

  // The digests that the cache keeps for this agent, including those of its last run.
  [[nodiscard]] virtual Async<std::set<std::string>> holds() = 0;
  // Holds these digests and releases all others, including that of a running fetch.
  [[nodiscard]] virtual Async<> hold_only(std::set<std::string> digests) = 0;
  // Tells other users of the cache that this agent's holds are still wanted.
  [[nodiscard]] virtual Async<> keep_alive() = 0;

  [[nodiscard]] virtual std::string folder_of(const std::string& digest) const = 0;
  // Returns the digest of a cached directory, or "" for a directory outside the cache.
  [[nodiscard]] virtual std::string digest_of(std::string_view folder) const = 0;

  // Returns "" if there is no journal.
  [[nodiscard]] virtual Async<std::string> read_journal() = 0;
  // Replaces the journal atomically. On success, the new text is durable.
  [[nodiscard]] virtual Async<> replace_journal(std::string text) = 0;
  // On success, `text` is durable. After an error or a crash, any prefix of it may have been
  // written.
  [[nodiscard]] virtual Async<> append_journal(std::string text) = 0;

  // Returns the contents of the file of copies/demand_names.h, or "" if there is none.
  [[nodiscard]] virtual Async<std::string> read_demand_names() = 0;
  // Replaces that file atomically, but does not sync it to disk.
  [[nodiscard]] virtual Async<> write_demand_names(std::string text) = 0;
};

using Replicate = std::function<Task<Replication>(std::string digest)>;

// Returns a Storage on the store's cache, which runs blocking calls on `offload`. Both must outlive
// it. The journal is journal.json beside the agent's holds. Each fetch and resolve first awaits
// `before_fetch`, if it is set. `replicate` is empty for an engine on one node.
[[nodiscard]] std::unique_ptr<Storage> make_disk_storage(adapter::Store& store, Offload& offload,
                                                         std::function<Task<>()> before_fetch = {},
                                                         Replicate replicate = {});

}  // namespace dynamod::agent
