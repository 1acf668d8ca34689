// The agent's disk: fetched adapters and the journal file. An interface, so that the simulation can
// fail it and kill the agent at each step.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "adapter/store.h"
#include "agent/group/sync_api.h"

namespace dynamod::agent {

// 10,000 adapters that are all being replaced take 10 MB, and the log may be three times as long.
inline constexpr std::size_t kJournalSizeMax = std::size_t{128} << 20;

class Storage {
 public:
  virtual ~Storage() = default;

  // As adapter::Store::fetch(). The cache holds the result until hold_only() leaves it out.
  [[nodiscard]] virtual Async<adapter::Fetched> fetch(std::string uri, adapter::Pin pin,
                                                      std::shared_ptr<adapter::Watch> watch) = 0;
  // As adapter::Store::resolve_for().
  [[nodiscard]] virtual Async<adapter::Resolved> resolve(std::string uri, adapter::Pin pin) = 0;

  // Puts content that the cache holds on the engine's other nodes.
  [[nodiscard]] virtual Task<Replication> replicate(std::string /*digest*/) {
    co_return Replication();
  }

  // This content is now the model's stable version. The cache evicts it and its predecessor last.
  virtual void note_served(const std::string& /*uid*/, const std::string& /*digest*/) {}

  // The model is deleted, so no rollback needs its versions.
  virtual void note_deleted(const std::string& /*uid*/) {}

  // Whether the cached files are still whole. If so, the cache holds them as after a fetch.
  [[nodiscard]] virtual Async<bool> is_intact(std::string digest) = 0;

  // Those of the digests whose files have left the cache. It holds none of them.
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
  // "" for a folder outside the cache.
  [[nodiscard]] virtual std::string digest_of(std::string_view folder) const = 0;

  // Returns "" if there is no journal.
  [[nodiscard]] virtual Async<std::string> read_journal() = 0;
  // Atomic and durable.
  [[nodiscard]] virtual Async<> replace_journal(std::string text) = 0;
  // Durable. After an error or a crash, any prefix of `text` may have been written.
  [[nodiscard]] virtual Async<> append_journal(std::string text) = 0;

  // The file of copies/demand_names.h. Returns "" if there is none.
  [[nodiscard]] virtual Async<std::string> read_demand_names() = 0;
  // Atomic, and not synced.
  [[nodiscard]] virtual Async<> write_demand_names(std::string text) = 0;
};

using Replicate = std::function<Task<Replication>(std::string digest)>;

// Both outlive the storage. The journal is journal.json beside the agent's holds. Each fetch awaits
// `before_fetch` first, if it is set. `replicate` is empty for an engine on one node.
[[nodiscard]] std::unique_ptr<Storage> make_disk_storage(adapter::Store& store, Offload& offload,
                                                         std::function<Task<>()> before_fetch = {},
                                                         Replicate replicate = {});

}  // namespace dynamod::agent
