#include "agent/fetch/fetcher.h"

#include <optional>
#include <utility>
#include <vector>

#include "adapter/cache/disk.h"
#include "base/broadcast.h"

namespace dynamod::agent {

// An adapter that is larger than the cache must not empty the engine.
constexpr int kGiveWaysMax = 4;

// The files of evicted copies are otherwise released only every few seconds.
template <class T>
Async<T> Fetcher::making_room(std::function<Async<T>()> start) {
  for (int attempt = 0;; ++attempt) {
    Result<T> result = co_await start();
    if (!lacks_cache_room(result) || attempt > kGiveWaysMax) co_return result;
    if (attempt > 0) {
      const bool has_given_way = co_await give_way_();
      if (!has_given_way) co_return result;
    }
    (void)co_await holds_.update();
  }
}

Async<adapter::Resolved> Fetcher::resolve(std::string uri, adapter::Pin pin) {
  return making_room<adapter::Resolved>(
      [this, uri = std::move(uri), pin = std::move(pin)] { return storage_.resolve(uri, pin); });
}

bool supersedes(const FetchRequest& later, const FetchRequest& earlier) {
  const bool is_same = later.uri == earlier.uri && later.pin.revision == earlier.pin.revision &&
                       later.pin.terms == earlier.pin.terms;
  const bool replaces_stable =
      later.purpose == Purpose::kKept && earlier.purpose == Purpose::kDemand;
  return !is_same && (later.purpose == earlier.purpose || replaces_stable);
}

Fetcher::Fetch::Fetch(Fetcher& fetcher, FetchRequest request)
    : fetcher_(fetcher), request_(std::move(request)) {
  const auto [first, last] = fetcher.fetches_.equal_range(request_.name);
  supersede(first, last, std::bind_front(supersedes, std::cref(request_)));
  entry_ = fetcher.fetches_.emplace(request_.name, this);
}

Fetcher::Fetch::~Fetch() {
  fetcher_.fetches_.erase(entry_);
  fetcher_.holds_.note_change();
}

Async<adapter::Fetched> Fetcher::Fetch::run(Wait wait) {
  auto files =
      co_await interruptible<adapter::Fetched>(interruption_, fetch_and_wait(std::move(wait)));
  co_return std::move(files).value_or(
      fail(Error::Kind::kCancelled,
           "a later load, an unload or the model's deletion has superseded it"));
}

Async<adapter::Fetched> Fetcher::Fetch::fetch_and_wait(Wait wait) {
  CO_TRY(adapter::Fetched fetched, co_await fetch_and_hold());
  const adapter::AdapterReport& report = fetched.report;
  if (report.problems.empty() && (report.awaited_rank != 0 || report.awaits_vocabulary)) {
    adapter::RoomRequest request{request_.name, report.awaited_rank, report.awaits_vocabulary};
    co_return co_await leave_to_next_worker(std::move(request));
  }
  if (wait && fetched.report.problems.empty()) co_await wait(fetched.adapter.digest);
  co_return fetched;
}

// The operator would report any end of a kept copy's load as a failure, so that load lasts as long
// as the worker. A request must leave instead, because the worker's drain would wait for it.
Async<adapter::Fetched> Fetcher::Fetch::leave_to_next_worker(adapter::RoomRequest request) {
  CO_CHECK(co_await fetcher_.storage_.request_room(std::move(request)));
  Broadcast never;
  if (request_.purpose == Purpose::kKept) co_await never.wait();
  co_return fail(Error::Kind::kCancelled, "the engine restarts to make room for it");
}

// The digest is known only at the end of a fetch, so the files may have been released by then. The
// second attempt is held from its start, and a third is needed only if the source has changed.
Async<adapter::Fetched> Fetcher::Fetch::fetch_and_hold() {
  for (int attempt = 0; attempt < 3; ++attempt) {
    const std::uint64_t updates_before = fetcher_.holds_.finished_updates();
    auto start = [this] { return fetcher_.storage_.fetch(request_.uri, request_.pin, watch_); };
    CO_TRY(adapter::Fetched fetched,
           co_await fetcher_.making_room<adapter::Fetched>(std::move(start)));
    digest_ = fetched.adapter.digest;
    if (!fetched.report.problems.empty()) co_return fetched;
    const bool is_held = co_await fetcher_.holds_.confirm(digest_, updates_before);
    if (!is_held) continue;
    // Here a failure costs nothing: no copy has been unloaded or evicted for this one yet.
    const Replication replicated = co_await fetcher_.storage_.replicate(digest_);
    if (!replicated) {
      follower_summary_ = replicated.error().summary;
      fetched.report.problems.push_back(
          {lora::EndpointReason::kFollowerFailed, replicated.error().message()});
    }
    co_return fetched;
  }
  co_return adapter::fail_on_disk(
      Error::Kind::kUnavailable,
      "the adapter's files left the cache before they could be loaded; check the "
      "cache's disk, or raise --cache-size");
}

void Fetcher::Fetch::join() {
  ++waiters_;
  is_superseded_ = false;
}

void Fetcher::Fetch::leave() {
  if (--waiters_ == 0 && is_superseded_) std::shared_ptr(interruption_)->interrupt();
}

FileHolds::Digests Fetcher::digests() const {
  FileHolds::Digests digests;
  for (const auto& [name, fetch] : fetches_) digests.insert(fetch->digest_);
  return digests;
}

void Fetcher::supersede_name(const std::string& name) {
  const auto [first, last] = fetches_.equal_range(name);
  supersede(first, last, [](const FetchRequest&) { return true; });
}

void Fetcher::supersede_models(const std::function<bool(const std::string&)>& is_deleted) {
  supersede(fetches_.begin(), fetches_.end(), [&is_deleted](const FetchRequest& request) {
    return !request.pin.owner.empty() && is_deleted(request.pin.owner);
  });
}

// An interruption may resume a load that then erases its entry, so they come after the loop.
void Fetcher::supersede(Fetches::iterator first, Fetches::iterator last, const Filter& matches) {
  std::vector<std::shared_ptr<Interruption>> unwanted;
  for (; first != last; ++first) {
    Fetch& fetch = *first->second;
    if (!matches(fetch.request_)) continue;
    fetch.is_superseded_ = true;
    if (fetch.waiters_ == 0) unwanted.push_back(fetch.interruption_);
  }
  for (const auto& interruption : unwanted) interruption->interrupt();
}

}  // namespace dynamod::agent
