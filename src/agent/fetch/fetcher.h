// The one way in which kept copies and demand copies get their files. It knows every download that
// is running or queued, and ends those that a later call has superseded.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "agent/cache_holds.h"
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

    ~Fetch() { fetcher_.fetches_.erase(entry_); }

    // Call once. As CacheHolds::fetch_pinned(), and error kCancelled if it was superseded.
    [[nodiscard]] Async<CacheHolds::PinnedFetch> run();

    // Null until bytes are expected.
    [[nodiscard]] std::shared_ptr<const adapter::Progress> progress() const {
      return watch_->progress.load();
    }

    // A request begins or ends its wait. A new one shows that the download is still wanted.
    void join();
    void leave();

   private:
    friend Fetcher;

    Fetcher& fetcher_;
    FetchRequest request_;
    std::multimap<std::string, Fetch*>::iterator entry_;
    std::shared_ptr<adapter::Watch> watch_ = std::make_shared<adapter::Watch>();
    std::shared_ptr<Interruption> interruption_ = std::make_shared<Interruption>();
    std::size_t waiters_ = 0;
    bool is_superseded_ = false;
  };

  // `holds` outlives the fetcher.
  explicit Fetcher(CacheHolds& holds) : holds_(holds) {}

  // For an unload.
  void supersede_name(const std::string& name);
  // For deleted models, by their UID.
  void supersede_models(const std::function<bool(const std::string&)>& is_deleted);

 private:
  using Fetches = std::multimap<std::string, Fetch*>;  // by name
  using Filter = std::function<bool(const FetchRequest&)>;

  static void supersede(Fetches::iterator first, Fetches::iterator last, const Filter& matches);

  CacheHolds& holds_;
  Fetches fetches_;
};

// Whether `later` makes `earlier` pointless. Both have the same name.
[[nodiscard]] bool supersedes(const FetchRequest& later, const FetchRequest& earlier);

}  // namespace dynamod::agent
