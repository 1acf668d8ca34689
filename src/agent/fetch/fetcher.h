// The one way in which kept copies and demand copies get their files. It knows every download that
// is running or queued, and ends those that a later call has superseded.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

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
  // One download, from the arrival of its load. A superseded one ends when no request waits for it;
  // the caller of a kept load does not count. The fetcher outlives it.
  class Fetch {
   public:
    Fetch(Fetcher& fetcher, FetchRequest request);
    Fetch(const Fetch&) = delete;
    Fetch& operator=(const Fetch&) = delete;

    ~Fetch();

    // Call once. As Storage::fetch(), and error kCancelled if it was superseded. Unless the report
    // has problems, the files stay in the cache for as long as the object exists, and every
    // follower has them. Then it awaits `wait`, during which it can still be superseded.
    using Wait = std::function<Task<>(std::string digest)>;
    [[nodiscard]] Async<adapter::Fetched> run(Wait wait = {});

    // Null until bytes are expected.
    [[nodiscard]] std::shared_ptr<const adapter::Progress> progress() const {
      return watch_->progress.load();
    }

    // FollowerFailure::summary, if that is the problem in the report; else "".
    [[nodiscard]] const std::string& follower_summary() const { return follower_summary_; }

    // A request begins or ends its wait. A new one shows that the download is still wanted.
    void join();
    void leave();

   private:
    friend Fetcher;

    Async<adapter::Fetched> fetch_and_hold();
    Async<adapter::Fetched> fetch_and_wait(Wait wait);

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

  // Both outlive the fetcher.
  Fetcher(Storage& storage, FileHolds& holds) : storage_(storage), holds_(holds) {}

  // The files that have arrived for loads that are still running.
  [[nodiscard]] FileHolds::Digests digests() const;

  // For an unload.
  void supersede_name(const std::string& name);
  // For deleted models, by their UID.
  void supersede_models(const std::function<bool(const std::string&)>& is_deleted);

 private:
  using Fetches = std::multimap<std::string, Fetch*>;  // by name
  using Filter = std::function<bool(const FetchRequest&)>;

  static void supersede(Fetches::iterator first, Fetches::iterator last, const Filter& matches);

  Storage& storage_;
  FileHolds& holds_;
  Fetches fetches_;
};

// Whether `later` makes `earlier` pointless. Both have the same name.
[[nodiscard]] bool supersedes(const FetchRequest& later, const FetchRequest& earlier);

}  // namespace dynamod::agent
