// When a token is renewed, and who waits for it.
#include "adapter/sources/cloud/token_cache.h"

#include <algorithm>
#include <utility>

#include "adapter/sources/source.h"

namespace dynamod::adapter {

namespace {

constexpr Duration kTokenRenewBefore = std::chrono::minutes(5);
// Metadata services return the same token until it has a few minutes left.
constexpr Duration kTokenRenewPause = std::chrono::seconds(30);
// Finding no metadata service takes seconds.
constexpr Duration kAnonymousLifetime = std::chrono::minutes(10);
constexpr Duration kForgetPause = std::chrono::seconds(10);

}  // namespace

// Marks a running fetch, and wakes the other callers when it ends or is cancelled.
class TokenCache::Fetching {
 public:
  explicit Fetching(TokenCache& cache) : cache_(cache) { cache_.is_fetching_ = true; }

  Fetching(const Fetching&) = delete;
  Fetching& operator=(const Fetching&) = delete;

  ~Fetching() {
    cache_.is_fetching_ = false;
    cache_.fetch_ended_.notify_all();
  }

 private:
  TokenCache& cache_;
};

Async<std::optional<AccessToken>> TokenCache::get() {
  const std::uint64_t seen = fetches_;
  while (is_fetching_ && fetches_ == seen) {
    if (has_valid_token()) co_return last_;
    co_await fetch_ended_.wait();
  }
  if (fetches_ != seen || clock_.now() < renew_at_) co_return last_;
  const Fetching fetching(*this);
  const SteadyTime started = clock_.now();
  auto fetched = co_await fetch_();
  store(std::move(fetched), started);
  co_return last_;
}

bool TokenCache::forget() {
  if (is_fetching_ || clock_.now() < fetched_at_ + kForgetPause) return false;
  expires_at_ = renew_at_ = SteadyTime::min();
  return true;
}

bool TokenCache::has_valid_token() const {
  return last_ && *last_ && clock_.now() < expires_at_;
}

void TokenCache::store(Result<std::optional<AccessToken>> fetched, SteadyTime started) {
  ++fetches_;
  fetched_at_ = clock_.now();
  const bool is_token = fetched && *fetched;
  if (is_token) expires_at_ = started + (*fetched)->lifetime;
  if (is_token || !has_valid_token()) last_ = std::move(fetched);
  if (!last_) {
    // A missing token file is not a missing adapter, and so on.
    if (!is_worth_a_try(last_.error())) last_.error().kind = Error::Kind::kUnauthorized;
    renew_at_ = SteadyTime::min();
  } else if (*last_) {
    const SteadyTime wanted =
        std::max(expires_at_ - kTokenRenewBefore, fetched_at_ + kTokenRenewPause);
    renew_at_ = std::min(wanted, expires_at_);
  } else {
    renew_at_ = fetched_at_ + kAnonymousLifetime;
  }
}

}  // namespace dynamod::adapter
