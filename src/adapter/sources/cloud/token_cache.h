// Caches one OAuth access token of Google or Azure, and renews it shortly before it expires.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "base/single_flight.h"
#include "base/system/clock.h"

namespace dynamod::adapter {

struct AccessToken {
  std::string value;  // a secret; valid in a header
  // Messages show it, as in "the service account a@b of the metadata server".
  std::string identity;
  Duration lifetime{};  // It counts from the time of the request.
};

class TokenCache {
 public:
  // Returns nothing if no credentials are configured.
  using Fetch = std::function<Async<std::optional<AccessToken>>()>;

  // `clock` outlives the cache.
  TokenCache(Clock& clock, Fetch fetch) : clock_(clock), fetch_(std::move(fetch)) {}

  // Concurrent callers share one fetch and its result. A token is used until it expires if its
  // renewal fails, and the absence of credentials is remembered for some minutes. An error is
  // kUnauthorized unless it is worth another try.
  [[nodiscard]] Async<std::optional<AccessToken>> get();

  // Makes the next get() fetch again, unless the last fetch was seconds ago: many refused requests
  // must not become as many token requests. Returns whether it did.
  bool forget();

 private:
  Async<std::optional<AccessToken>> renew();
  [[nodiscard]] bool has_valid_token() const;
  void store(Result<std::optional<AccessToken>> fetched, SteadyTime started);

  Clock& clock_;
  Fetch fetch_;
  Result<std::optional<AccessToken>> last_;
  SteadyTime fetched_at_{};
  SteadyTime expires_at_{};
  SteadyTime renew_at_ = SteadyTime::min();
  base::SingleFlight<std::optional<AccessToken>> renewal_;
};

}  // namespace dynamod::adapter
