// An interrupted download keeps its partial files, so a wrong guess costs little.
#include "agent/fetch/fetcher.h"

#include <optional>
#include <utility>
#include <vector>

namespace dynamod::agent {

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

Async<CacheHolds::PinnedFetch> Fetcher::Fetch::run() {
  auto fetching = fetcher_.holds_.fetch_pinned(request_.uri, request_.pin, watch_);
  auto files = co_await interruptible<CacheHolds::PinnedFetch>(interruption_, std::move(fetching));
  if (files) co_return *std::move(files);
  fetcher_.holds_.note_change();  // the cache may have taken a hold at the last moment
  co_return fail(Error::Kind::kCancelled,
                 "a later load, an unload or the model's deletion has superseded it");
}

void Fetcher::Fetch::join() {
  ++waiters_;
  is_superseded_ = false;
}

void Fetcher::Fetch::leave() {
  if (--waiters_ == 0 && is_superseded_) std::shared_ptr(interruption_)->interrupt();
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
