// Enforces one tenant's limits on requests and tokens. Each gateway replica counts separately. The
// limiter reads no clock and takes no lock.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/system/clock.h"
#include "http/message.h"
#include "protocol/inference/api_error.h"

namespace dynamod::gateway {

// 0 means no limit.
struct TenantLimits {
  std::uint64_t parallel_requests = 0;
  std::uint64_t requests_per_minute = 0;
  std::uint64_t tokens_per_minute = 0;  // input and output

  [[nodiscard]] bool any() const { return *this != TenantLimits(); }

  friend bool operator==(const TenantLimits&, const TenantLimits&) = default;
};

// Each rate allows a burst of one minute's worth, and recovers evenly. The limits are passed to
// each call, so that they can change without resetting what was used. Errors are 429.
class RateLimiter {
 public:
  struct Reserved {
    std::uint64_t tokens = 0;
    // These tokens have fully recovered when recovered_tokens_ reaches this value.
    double recovered_at = 0;
  };

  // Unless it returns an error, the request counts, and finish() must follow.
  [[nodiscard]] std::optional<inference::ApiError> admit(const TenantLimits& limits,
                                                         SteadyTime now);
  // Charges a request's estimated tokens, or fails if the tenant has none left. It may take more
  // than are left, so that no request is too large to ever pass.
  [[nodiscard]] std::optional<inference::ApiError> reserve(const TenantLimits& limits,
                                                           std::uint64_t tokens, SteadyTime now);

  // Returns the reservation to pass to finish(). Call it directly after a successful reserve().
  [[nodiscard]] Reserved last_reserved(std::uint64_t tokens) const {
    return {tokens, recovered_tokens_ + tokens_};
  }

  // Ends an admitted request, and replaces its reserved tokens with the used ones. Tokens that have
  // already recovered are not refunded, because the tenant would get them twice.
  void finish(const TenantLimits& limits, const Reserved& reserved, std::uint64_t used,
              SteadyTime now);

  // Sets OpenAI's x-ratelimit-* headers for the rates that are limited.
  void add_headers(const TenantLimits& limits, SteadyTime now, http::Headers& headers);

 private:
  void recover(const TenantLimits& limits, SteadyTime now);
  [[nodiscard]] std::optional<inference::ApiError> check_tokens(const TenantLimits& limits) const;

  std::uint64_t running_ = 0;
  double requests_ = 0;  // used, and not yet recovered
  double tokens_ = 0;
  double recovered_tokens_ = 0;
  SteadyTime recovered_at_ = {};
};

}  // namespace dynamod::gateway
