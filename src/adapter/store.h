// Adapters by URI: looked at, fetched once however many ask, verified, and kept in
// the cache.
//
// A store makes its loop wait for the disk (`adapter/download/download.h`). Whoever has to answer
// others in the meantime gives it a loop and a thread of its own, and calls fetch() from his.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>

#include "adapter/cache/cache.h"
#include "adapter/copies/peer_source.h"
#include "adapter/download/download.h"
#include "adapter/download/small_file.h"
#include "adapter/revision.h"
#include "adapter/signature/signature_file.h"
#include "adapter/source_access.h"
#include "adapter/verify/inspector.h"
#include "base/broadcast.h"
#include "base/lru_map.h"
#include "protocol/lora/listing.h"

namespace dynamod::adapter {

struct StoreOptions {
  CacheOptions cache;
  DownloadOptions download = {};
  Expected expected = {};
  SourcePoolOptions pool = {};
  PeerOptions peers = {};
  // The cache of the agent's other store, into which file:// may not lead either; "" for none.
  std::string other_cache = {};
};

// Where a caller of fetch() sees how far it is, once something is being fetched.
struct Watch {
  std::atomic<std::shared_ptr<const Progress>> progress;
};

struct Fetched {
  CachedAdapter adapter;  // held in the cache until it is released there
  AdapterReport report;
  bool was_cached = false;  // nothing was downloaded
};

struct Resolved {
  std::string revision;
  std::vector<Problem> problems = {};  // none: as far as is known, the engine can serve it
  std::string digest = {};             // "sha256:<hex>", if the terms have a digest or trust
  unsigned rank = 0;                   // 0 if the header was not read
  std::vector<std::string> notes = {};
  std::set<std::string> targets = {};  // as in AdapterReport
  lora::AdapterSummary summary = {};
  lora::Listing listing = {};  // It is set with Pin::only_lists.
};

// Whether the content fails its terms. Such a problem is the first one.
[[nodiscard]] bool breaks_integrity(const std::vector<Problem>& problems);

// Refusals of invalid content that a store remembers. An evicted one is downloaded again.
inline constexpr std::size_t kRefusedMax = 1000;

class Store {
 public:
  using Services = StoreServices;

  Store(Services services, Sources sources, StoreOptions options);

  // Blocking; before the first fetch(). It may be repeated, from any thread.
  [[nodiscard]] Result<> open();

  // Ends what is being fetched; it goes on from there next time.
  Task<> stop();

  // Errors: those of a Source (`adapter/sources/source.h`); kInvalid when it is no adapter;
  // kTooLarge when it does not fit into the cache. What the engine cannot serve is in the report.
  // Cancelling ends the download unless another call waits for it; what has arrived is kept. From
  // any loop, which outlives the call's end.
  [[nodiscard]] Async<Fetched> fetch(std::string uri, std::shared_ptr<Watch> watch);
  // As above, for exactly the pinned revision. If the cache has it, the source is not contacted.
  // Error kGone if the source has another revision, and not the digest of the terms either. The
  // first load of a model's local directory takes the files that are there.
  //
  // Errors of the terms are those of SourcePool::acquire(). Content that fails them is cached, and
  // returned with that problem. What was read with a Secret is returned only for the same Secret,
  // and only after its current credentials have read from the source.
  //
  // Content that this cache or one of `pin.peers` has read for `pin.owner` and this URI stands in
  // for the source as permitted_reads() says: after an overwrite if the pin names it, and during an
  // outage. Only an outage waives the check of a Secret.
  [[nodiscard]] Async<Fetched> fetch(std::string uri, Pin pin, std::shared_ptr<Watch> watch);
  // The current revision, and the problems that the config and the safetensors header show. The
  // weights are fetched only if the source does not identify their version, or if the terms need
  // their SHA-256 and the source does not state it. From another loop, cancelling leaves such a
  // download running, for the next call. Otherwise as fetch().
  [[nodiscard]] Async<Resolved> resolve(std::string uri, lora::SourceTerms terms = {});
  // As above, with the terms of `pin`. Its owner and hints apply as in fetch(); its revision does
  // not.
  [[nodiscard]] Async<Resolved> resolve_for(std::string uri, Pin pin);
  // What this cache may give to a peer, from any loop. Errors: kNotFound, and those of the agent's
  // own allow-list.
  [[nodiscard]] Async<FileOffer> offer(FileQuery query);
  // Copies and verifies what `peer` offers, for no model; `uri` labels it in the cache. On the
  // store's own loop.
  [[nodiscard]] Async<Fetched> copy(std::string uri, std::shared_ptr<PeerSource> peer);

  // Calls Source::sample_below() for the URI of a directory. From any loop.
  [[nodiscard]] Async<std::vector<std::string>> sample(std::string uri);

  // What `pattern` stands for: with "/*" at its end the adapters in the folders there, else itself.
  // Both on the store's own loop.
  [[nodiscard]] Async<std::vector<Candidate>> expand(std::string pattern);
  [[nodiscard]] Async<Fetched> fetch_candidate(Candidate candidate, std::shared_ptr<Watch> watch);

  // Blocking: for Offload jobs.
  [[nodiscard]] Cache& cache() { return cache_; }

  [[nodiscard]] Inspector& inspector() { return inspector_; }

 private:
  struct Arrival;
  template <class T>
  struct Call;
  struct Flight;
  class Waiter;
  using FlightPtr = std::shared_ptr<Flight>;
  using Job = SourceJob;

  // A fetch that peers may wait for, because it waits for none of them.
  struct Reading {
    std::string uri;
    Pin pin;
    std::shared_ptr<Watch> watch;
    std::set<const Reading*>& all;

    ~Reading() { all.erase(this); }
  };

  struct CopyResult {
    std::optional<Fetched> copy;       // it has the revision of its record
    std::optional<Snapshot> snapshot;  // if the source was asked and has answered
    std::optional<Error> no_room;      // It is set if a peer's files did not fit into the cache.
  };

  enum class OnCancel : std::uint8_t { kEnd, kContinue };
  template <class T>
  Async<T> on_own_loop(std::string uri, OnCancel on_cancel, std::function<Async<T>()> start);
  template <class T>
  Async<> answer(std::shared_ptr<Call<T>> call, Async<T> work);
  Async<Fetched> fetch_here(Candidate candidate, Pin pin, std::shared_ptr<Watch> watch);
  Async<std::vector<std::string>> sample_here(std::string uri);
  Async<Resolved> resolve_here(std::string uri, Pin pin);
  Async<Fetched> fetch_current(Job job, std::optional<Snapshot> known,
                               std::shared_ptr<Watch> watch);
  Async<Fetched> fetch_listed(Job job, Snapshot snapshot, std::shared_ptr<Watch> watch);
  [[nodiscard]] Result<FlightPtr> join_flight(const Job& job, Snapshot snapshot);
  Async<std::optional<Fetched>> find_cached(std::string fingerprint);

  // store_revisions.cc
  Async<Fetched> fetch_pinned(Job job, Pin pin, std::shared_ptr<Watch> watch);
  Async<Fetched> fetch_revision(Job job, Pin pin, std::shared_ptr<Watch> watch);
  Async<Resolved> resolve_job(Job job, Pin pin);
  Async<Resolved> check_listed(Job job, Snapshot snapshot);

  // store_listing.cc
  Async<Resolved> list_job(Job job, Pin pin);

  // store_copies.cc
  Task<std::optional<ContentRead>> adopt_local_copy(Job job);
  Task<CopyResult> fetch_copy(Job job, Pin pin, std::shared_ptr<Watch> watch);
  Task<ContentRead> with_current_template(Job job, ContentRead read,
                                          std::optional<Snapshot> snapshot);
  Task<std::optional<Fetched>> take_copy(ContentRead read);
  Async<Fetched> copy_from_peers(Job job, ContentRead like, std::vector<std::string> peers,
                                 std::shared_ptr<Watch> watch);
  Async<Fetched> copy_from(Job job, std::shared_ptr<PeerSource> peer, std::shared_ptr<Watch> watch);
  Async<FileOffer> offer_here(FileQuery query);

  Async<> fly(FlightPtr flight);
  Async<Fetched> fetch_snapshot(FlightPtr flight);
  Async<Fetched> fetch_into(FlightPtr flight, std::shared_ptr<Partial> partial);
  Async<> fetch_file(FlightPtr flight, std::shared_ptr<Partial> partial, std::size_t index,
                     Arrival* arrival);
  Async<Fetched> give_up(std::shared_ptr<Partial> partial, Error error);
  Result<Fetched> publish(Flight& flight, const Partial& partial, Arrival arrival);
  Async<Fetched> inspect(CachedAdapter adapter);
  // Returns the template as ContentRead::chat_template has it.
  Task<std::optional<std::string>> read_template(Job job, std::optional<SourceFile> file);
  static void take_template(const std::optional<std::string>& encoded, AdapterReport& report);
  void add_report(AdapterReport report, Resolved& resolved);

  Services services_;
  StoreOptions options_;
  SourceAccess access_;
  Cache cache_;
  Inspector inspector_{options_.expected};
  std::map<std::string, FlightPtr> flights_;  // by Flight::key
  // What was fetched whole and is no adapter: it will not be one until the source changes.
  base::LruMap<std::string, Error> refused_{kRefusedMax};
  // Those in archives, by fingerprint: signing again keeps the digest.
  base::LruMap<std::string, SignatureFile> signatures_{SIZE_MAX};  // limited by their bytes
  std::uint64_t signature_bytes_ = 0;
  std::set<const Reading*> readings_;
  std::mutex opening_;
  std::size_t downloads_ = 0;  // of files, which share the streams
  TaskGroup tasks_;
};

}  // namespace dynamod::adapter
