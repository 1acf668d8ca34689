// While one caller renews a token, the others use the old one if it is still valid.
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

Async<std::optional<AccessToken>> TokenCache::get() {
  if (renewal_.is_running() ? has_valid_token() : clock_.now() < renew_at_) co_return last_;
  const auto operation = [this] { return renew(); };
  co_return co_await renewal_.run(operation);
}

Async<std::optional<AccessToken>> TokenCache::renew() {
  const SteadyTime started = clock_.now();
  auto fetched = co_await fetch_();
  store(std::move(fetched), started);
  co_return last_;
}

bool TokenCache::forget() {
  if (renewal_.is_running() || clock_.now() < fetched_at_ + kForgetPause) return false;
  expires_at_ = renew_at_ = SteadyTime::min();
  return true;
}

bool TokenCache::has_valid_token() const {
  return last_ && *last_ && clock_.now() < expires_at_;
}

void TokenCache::store(Result<std::optional<AccessToken>> fetched, SteadyTime started) {
  fetched_at_ = clock_.now();
  const bool is_token = fetched && *fetched;
  if (is_token) expires_at_ = started + (*fetched)->lifetime;
  if (is_token || !has_valid_token()) last_ = std::move(fetched);
  if (!last_) {
    // The original kind would mislead: kNotFound for a token file would read as a missing adapter.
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
