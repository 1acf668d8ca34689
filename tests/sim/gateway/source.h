// The object store that adapters come from, and an agent's disk. Every upload has its own digest,
// so an answer's digest identifies the URI and the revision of its weights.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "agent/storage.h"
#include "sim/gateway/environment.h"

namespace dynamod::sim {

inline constexpr const char* kBucket = "s3://adapters/";
// Gateways that serve a folder map the names with this prefix to the directories under this URI.
inline constexpr std::string_view kFolderPrefix = "team/";
inline constexpr std::string_view kFolderUri = "s3://adapters/folder/";
inline constexpr Duration kSlowDownloadTime = std::chrono::seconds(64);

// Both kinds of bad weights pass the check of the header.
enum class Content : std::uint8_t { kGood, kMissing, kNotFinite, kRefusedByEngine };

struct Volume;

struct Upload {
  std::string uri;
  std::string revision;
  std::string digest;
  Content content = Content::kGood;
  SteadyTime uploaded_at = {};
  SteadyTime replaced_at = SteadyTime::max();
};

class ObjectStore {
 public:
  explicit ObjectStore(const Clock& clock) : clock_(clock) {}

  // Replaces what is at the URI. kMissing uploads nothing.
  void upload(const std::string& uri, Content content = Content::kGood);
  // Deletes what is at the URI.
  void remove(const std::string& uri);
  // Both return null if there is none.
  [[nodiscard]] const Upload* current(const std::string& uri) const;
  [[nodiscard]] const Upload* with_digest(const std::string& digest) const;

  [[nodiscard]] bool was_overwritten(const std::string& uri) const;

  std::size_t reads = 0;  // This counts the listings, also those that fail.
  std::size_t downloads = 0;
  bool is_down = false;
  bool is_slow = false;                        // for the downloads that start meanwhile
  std::set<std::string> refused_secrets;       // by name; any other Secret may read
  std::map<std::string, const Volume*> peers;  // of the running agents, by their base URL

 private:
  const Clock& clock_;
  std::map<std::string, Upload> uploads_;       // by digest
  std::map<std::string, std::string> current_;  // URI to digest
};

// A pod's volume, which outlives its containers.
struct Volume {
  std::set<std::string> files;  // digests
  std::set<std::string> holds;  // those that the cache may not remove
  // The owner, the URI and the digest of all that was fetched.
  std::set<std::tuple<std::string, std::string, std::string>> reads;
  bool is_full = false;    // no further adapter fits
  bool is_broken = false;  // Every fetch fails with an error of the disk.
  bool is_slow = false;    // Every fetch takes kSlowDownloadTime, also one from the cache.
  std::string journal;
  std::string demand_names;
};

[[nodiscard]] std::string digest_in(std::string_view directory);

// Follows the contract of adapter::Store, but does not merge concurrent downloads: the count of
// downloads is that of the agent's fetches. The cache removes released files at random.
class SimStorage final : public agent::Storage {
 public:
  SimStorage(Environment& environment, ObjectStore& store, Volume& volume)
      : environment_(environment), store_(store), volume_(volume) {}

  // From now on it has no effect.
  void kill() { is_dead_ = true; }

  Async<adapter::Fetched> fetch(std::string uri, adapter::Pin pin,
                                std::shared_ptr<adapter::Watch> watch) override;
  Async<adapter::Resolved> resolve(std::string uri, adapter::Pin pin) override;
  Async<bool> is_intact(std::string digest) override;
  Async<std::set<std::string>> holds() override;
  Async<> hold_only(std::set<std::string> digests) override;
  Async<> keep_alive() override;
  [[nodiscard]] std::string folder_of(const std::string& digest) const override;
  [[nodiscard]] std::string digest_of(std::string_view folder) const override;
  Async<std::string> read_journal() override;
  Async<> replace_journal(std::string text) override;
  Async<> append_journal(std::string text) override;
  Async<std::string> read_demand_names() override;
  Async<> write_demand_names(std::string text) override;

 private:
  Task<> take(Duration max);
  Async<const Upload*> read_source(std::string uri, lora::SourceTerms terms);
  // The content that the source gives, or else the recorded one that may stand in for it.
  Async<const Upload*> choose(std::string uri, adapter::Pin pin);
  // The content of the pin or its hint, if this cache or a named peer has read it for the owner.
  [[nodiscard]] const Upload* find_recorded(const std::string& uri, const adapter::Pin& pin) const;

  Environment& environment_;
  ObjectStore& store_;
  Volume& volume_;
  std::set<std::string> checked_;  // the pins that their Secret has read in this process
  bool is_dead_ = false;
};

}  // namespace dynamod::sim
