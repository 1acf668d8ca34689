// Gets the files for every load, whether of a kept copy or a demand copy. It tracks all running and
// queued downloads, so that a later call can cancel those that it makes obsolete. A cancelled
// download keeps its partial files, so cancelling one by mistake costs little.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "agent/fetch/file_holds.h"
#include "base/interruptible.h"

namespace dynamod::agent {

enum class Purpose : std::uint8_t { kKept, kDemand, kCanary };

struct FetchRequest {
  std::string name;  // the clients' name
  std::string uri;
  adapter::Pin pin;
  Purpose purpose = Purpose::kKept;
};

class Fetcher {
 public:
  // One download. Create it as soon as its load arrives, because that supersedes earlier downloads.
  // A superseded one is cancelled once no inference request waits for it. The Fetcher must outlive
  // it.
  class Fetch {
   public:
    Fetch(Fetcher& fetcher, FetchRequest request);
    Fetch(const Fetch&) = delete;
    Fetch& operator=(const Fetch&) = delete;

    ~Fetch();

    // run() fetches as Storage::fetch() does, and may be called again after a failure. It fails
    // with kCancelled if it is superseded. Unless the report has problems, every follower node has
    // the files, and they stay in the cache while this object exists. It then awaits `wait`, and
    // can still be superseded.
    //
    // Files that need a larger engine are for the worker that replaces this one. run() asks for
    // that worker, and fails with kCancelled: for a kept copy only once it is superseded.
    using Wait = std::function<Task<>(std::string digest)>;
    [[nodiscard]] Async<adapter::Fetched> run(Wait wait = {});

    // Returns null until a transfer begins.
    [[nodiscard]] std::shared_ptr<const adapter::Progress> progress() const {
      return watch_->progress.load();
    }

    // FollowerFailure::summary, if that is the problem in the report; else "".
    [[nodiscard]] const std::string& follower_summary() const { return follower_summary_; }

    // Call these when a request begins and ends waiting. join() shows that the download is still
    // wanted, so it is no longer superseded.
    void join();
    void leave();

   private:
    friend Fetcher;

    Async<adapter::Fetched> fetch_and_hold();
    Async<adapter::Fetched> fetch_and_wait(Wait wait);
    Async<adapter::Fetched> leave_to_next_worker(adapter::RoomRequest request);

    Fetcher& fetcher_;
    FetchRequest request_;
    std::multimap<std::string, Fetch*>::iterator entry_;
    std::shared_ptr<adapter::Watch> watch_ = std::make_shared<adapter::Watch>();
    std::shared_ptr<Interruption> interruption_ = std::make_shared<Interruption>();
    std::string digest_;  // once the files have arrived
    std::string follower_summary_;
    std::size_t waiters_ = 0;
    bool is_superseded_ = false;
  };

  // As EngineSlots::give_way().
  using GiveWay = std::function<Task<bool>()>;

  // The arguments must outlive the fetcher.
  Fetcher(Storage& storage, FileHolds& holds, GiveWay give_way)
      : storage_(storage), holds_(holds), give_way_(std::move(give_way)) {}

  // As Storage::resolve(). Like a fetch, it unloads idle adapters if the cache has no room.
  [[nodiscard]] Async<adapter::Resolved> resolve(std::string uri, adapter::Pin pin);

  // Returns the digests that running loads have fetched, which must stay in the cache.
  [[nodiscard]] FileHolds::Digests digests() const;

  // Supersedes all downloads for a name that is being unloaded.
  void supersede_name(const std::string& name);
  // Supersedes the downloads of each model for whose UID `is_deleted` returns true.
  void supersede_models(const std::function<bool(const std::string&)>& is_deleted);

 private:
  using Fetches = std::multimap<std::string, Fetch*>;  // The key is the adapter's name.
  using Filter = std::function<bool(const FetchRequest&)>;

  static void supersede(Fetches::iterator first, Fetches::iterator last, const Filter& matches);
  template <class T>
  Async<T> making_room(std::function<Async<T>()> start);

  Storage& storage_;
  FileHolds& holds_;
  GiveWay give_way_;
  Fetches fetches_;
};

// Whether `later` makes `earlier` pointless. Both have the same name.
[[nodiscard]] bool supersedes(const FetchRequest& later, const FetchRequest& earlier);

}  // namespace dynamod::agent
