// Adapters by URI: looked at, fetched once however many ask, verified, and kept in the cache.
//
// A store makes its loop wait for the disk (`adapter/download/download.h`). Whoever has to answer
// others in the meantime gives it a loop and a thread of its own, and calls fetch() from his.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "adapter/cache/cache.h"
#include "adapter/download/download.h"
#include "adapter/download/small_file.h"
#include "adapter/revision.h"
#include "adapter/verify/inspector.h"
#include "base/broadcast.h"

namespace dynamod::adapter {

using Sources = std::map<lora::SourceScheme, std::shared_ptr<Source>>;

struct StoreOptions {
  CacheOptions cache;
  DownloadOptions download = {};
  Expected expected = {};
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
};

class Store {
 public:
  // All outlive the store, and are of its loop.
  struct Services {
    Executor executor;
    Clock& clock;
    Rng& rng;
    Offload& offload;
  };

  Store(Services services, Sources sources, StoreOptions options);

  // Blocking; before the first fetch().
  [[nodiscard]] Result<> open() { return cache_.open(); }

  // Ends what is being fetched; it goes on from there next time.
  Task<> stop() { return tasks_.stop(); }

  // Errors: those of a Source (`adapter/sources/source.h`); kInvalid when it is no adapter;
  // kTooLarge when it does not fit into the cache. What the engine cannot serve is in the report.
  // Cancelling leaves the fetch itself running. From any loop, which outlives the call's end.
  [[nodiscard]] Async<Fetched> fetch(std::string uri, std::shared_ptr<Watch> watch);
  // As above, for exactly the pinned revision. If the cache has it, the source is not contacted.
  // Error kGone if the source has another revision.
  [[nodiscard]] Async<Fetched> fetch(std::string uri, Pin pin, std::shared_ptr<Watch> watch);
  // The current revision, and the problems that the config and the safetensors header show. The
  // weights are fetched only if the source does not identify their version. Otherwise as fetch().
  [[nodiscard]] Async<Resolved> resolve(std::string uri);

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
  using FlightPtr = std::shared_ptr<Flight>;

  template <class T>
  Async<T> on_own_loop(std::string uri, std::function<Async<T>()> start);
  template <class T>
  Async<> answer(std::shared_ptr<Call<T>> call, Async<T> work);
  Async<Fetched> fetch_pinned(std::string uri, Pin pin, std::shared_ptr<Watch> watch);
  Async<Snapshot> look_for(lora::SourceUri uri, std::string revision);
  Async<Resolved> resolve_here(std::string uri);
  Async<Fetched> resolve_and_fetch(Candidate candidate, std::shared_ptr<Watch> watch);
  [[nodiscard]] Result<lora::SourceUri> parse(const std::string& uri) const;
  template <class T>
  Async<T> ask(Async<T> (Source::*question)(lora::SourceUri), lora::SourceUri uri);
  Async<> fly(FlightPtr flight);
  Async<Fetched> fetch_snapshot(FlightPtr flight);
  Async<Fetched> fetch_into(FlightPtr flight, std::shared_ptr<Partial> partial);
  Async<Fetched> give_up(std::shared_ptr<Partial> partial, Error error);
  Result<Fetched> publish(const Flight& flight, const Partial& partial, Arrival arrival);
  Async<Fetched> inspect(CachedAdapter adapter);

  Services services_;
  Sources sources_;
  StoreOptions options_;
  Cache cache_;
  Inspector inspector_{options_.expected};
  std::map<std::string, FlightPtr> flights_;  // by fingerprint
  // What was fetched whole and is no adapter: it will not be one until the source changes.
  std::map<std::string, Error> refused_;
  std::size_t downloads_ = 0;  // of files, which share the streams
  TaskGroup tasks_;
};

}  // namespace dynamod::adapter
