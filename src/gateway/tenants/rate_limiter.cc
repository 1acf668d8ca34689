// Each rate is a leaky bucket, which use fills and time drains.
#include "gateway/tenants/rate_limiter.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <string>

#include <fmt/format.h>

namespace dynamod::gateway {

namespace {

using Minutes = std::chrono::duration<double, std::ratio<60>>;

// Rounding must not refuse a client that has waited as long as it was told.
constexpr double kRoundingAllowance = 1e-6;

Duration time_to_recover(double amount, std::uint64_t per_minute) {
  constexpr double kMinutesMax = 1e6;
  const double minutes = std::clamp(
      (amount - (kRoundingAllowance / 2)) / static_cast<double>(per_minute), 0.0, kMinutesMax);
  return std::chrono::ceil<std::chrono::milliseconds>(Minutes(minutes));
}

inference::ApiError limit_reached(std::uint64_t limit, std::string_view what, Duration wait) {
  return {.status = 429,
          .code = "rate_limit_exceeded",
          .message = fmt::format("This key's tenant has reached its limit of {} {}. Try again "
                                 "later, or ask for a higher limit.",
                                 limit, what),
          .retry_after = wait};
}

std::optional<inference::ApiError> check_rate(double used, std::uint64_t limit,
                                              std::string_view what) {
  const double excess = used + 1 - static_cast<double>(limit);
  if (limit == 0 || excess <= kRoundingAllowance) return std::nullopt;
  return limit_reached(limit, what, time_to_recover(excess, limit));
}

struct RateHeaders {
  std::string_view limit;
  std::string_view remaining;
  std::string_view reset;
};

constexpr RateHeaders kRequestRateHeaders{
    "x-ratelimit-limit-requests", "x-ratelimit-remaining-requests", "x-ratelimit-reset-requests"};
constexpr RateHeaders kTokenRateHeaders{"x-ratelimit-limit-tokens", "x-ratelimit-remaining-tokens",
                                        "x-ratelimit-reset-tokens"};

void add_rate_headers(const RateHeaders& names, double used, std::uint64_t limit,
                      http::Headers& headers) {
  if (limit == 0) return;
  const double left = std::max(static_cast<double>(limit) - used + kRoundingAllowance, 0.0);
  const auto reset = time_to_recover(used, limit) / std::chrono::milliseconds(1);
  headers.set(names.limit, std::to_string(limit));
  headers.set(names.remaining, std::to_string(static_cast<std::uint64_t>(left)));
  headers.set(names.reset, reset < 1000 ? std::to_string(reset) + "ms"
                                        : std::to_string((reset + 999) / 1000) + "s");
}

}  // namespace

std::optional<inference::ApiError> RateLimiter::admit(const TenantLimits& limits, SteadyTime now) {
  recover(limits, now);
  if (auto error = check_tokens(limits)) return error;
  if (auto error = check_rate(requests_, limits.requests_per_minute, "requests a minute"))
    return error;
  if (limits.parallel_requests > 0 && running_ >= limits.parallel_requests)
    return limit_reached(limits.parallel_requests, "parallel requests", std::chrono::seconds(1));
  ++running_;
  if (limits.requests_per_minute > 0) ++requests_;
  return std::nullopt;
}

std::optional<inference::ApiError> RateLimiter::reserve(const TenantLimits& limits,
                                                        std::uint64_t tokens, SteadyTime now) {
  recover(limits, now);
  if (auto error = check_tokens(limits)) return error;
  if (limits.tokens_per_minute > 0) tokens_ += static_cast<double>(tokens);
  return std::nullopt;
}

void RateLimiter::finish(const TenantLimits& limits, const Reserved& reserved, std::uint64_t used,
                         SteadyTime now) {
  DYN_ASSERT(running_ > 0);
  --running_;
  if (limits.tokens_per_minute == 0) return;
  recover(limits, now);
  const double refund = static_cast<double>(reserved.tokens) - static_cast<double>(used);
  const double unrecovered = std::max(reserved.recovered_at - recovered_tokens_, 0.0);
  tokens_ = std::max(tokens_ - std::min(refund, unrecovered), 0.0);
}

void RateLimiter::add_headers(const TenantLimits& limits, SteadyTime now, http::Headers& headers) {
  recover(limits, now);
  add_rate_headers(kRequestRateHeaders, requests_, limits.requests_per_minute, headers);
  add_rate_headers(kTokenRateHeaders, tokens_, limits.tokens_per_minute, headers);
}

// Threads read the clock before they take the lock, so `now` may be a little in the past.
void RateLimiter::recover(const TenantLimits& limits, SteadyTime now) {
  if (now <= recovered_at_) return;
  const double minutes = Minutes(now - recovered_at_).count();
  recovered_at_ = now;
  const auto after = [minutes](double used, std::uint64_t limit) {
    return limit == 0 ? 0 : std::max(used - (minutes * static_cast<double>(limit)), 0.0);
  };
  requests_ = after(requests_, limits.requests_per_minute);
  const double left = after(tokens_, limits.tokens_per_minute);
  recovered_tokens_ += tokens_ - left;
  tokens_ = left;
}

std::optional<inference::ApiError> RateLimiter::check_tokens(const TenantLimits& limits) const {
  return check_rate(tokens_, limits.tokens_per_minute, "tokens a minute");
}

}  // namespace dynamod::gateway
