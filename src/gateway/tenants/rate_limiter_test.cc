// Bursts, recovery, debts and the headers.
#include "gateway/tenants/rate_limiter.h"

#include <gmock/gmock.h>

namespace dynamod::gateway {
namespace {

using namespace std::chrono_literals;

// Zero if the request may pass.
Duration wait_of(const std::optional<inference::ApiError>& error) {
  return error ? error->retry_after.value_or(-1s) : Duration::zero();
}

TEST(RateLimiter, AllowsOneMinuteOfRequestsAtOnceAndThenTheRate) {
  const TenantLimits limits{.requests_per_minute = 3};
  RateLimiter limiter;
  const SteadyTime start = SteadyTime() + 1h;
  for (int count = 0; count < 3; ++count) EXPECT_EQ(wait_of(limiter.admit(limits, start)), 0s);
  EXPECT_EQ(wait_of(limiter.admit(limits, start)), 20s);
  EXPECT_EQ(wait_of(limiter.admit(limits, start + 15s)), 5s);
  EXPECT_EQ(wait_of(limiter.admit(limits, start + 20s)), 0s);
  http::Headers headers;
  limiter.add_headers(limits, start + 50s, headers);
  EXPECT_EQ(headers.get("x-ratelimit-limit-requests"), "3");
  EXPECT_EQ(headers.get("x-ratelimit-remaining-requests"), "1");
  EXPECT_EQ(headers.get("x-ratelimit-reset-requests"), "30s");
  EXPECT_FALSE(headers.find("x-ratelimit-limit-tokens"));
}

TEST(RateLimiter, CountsParallelRequestsAlsoFromBeforeTheLimit) {
  const TenantLimits limits{.parallel_requests = 1};
  RateLimiter limiter;
  EXPECT_EQ(wait_of(limiter.admit({}, {})), 0s);
  EXPECT_EQ(wait_of(limiter.admit(limits, {})), 1s);
  limiter.finish({}, {}, 0, {});
  EXPECT_EQ(wait_of(limiter.admit(limits, {})), 0s);
}

TEST(RateLimiter, ALargeRequestPassesAndIsPaidForAfterwards) {
  const TenantLimits limits{.tokens_per_minute = 60};
  RateLimiter limiter;
  EXPECT_FALSE(limiter.admit(limits, {}));
  EXPECT_FALSE(limiter.admit(limits, {}));
  EXPECT_EQ(wait_of(limiter.reserve(limits, 89, {})), 0s);
  EXPECT_EQ(wait_of(limiter.reserve(limits, 1, {})), 30s);
  limiter.finish(limits, limiter.last_reserved(89), 119, {});
  EXPECT_EQ(wait_of(limiter.admit(limits, {})), 60s);
  EXPECT_EQ(wait_of(limiter.admit(limits, SteadyTime() + 60s)), 0s);
}

TEST(RateLimiter, AFailedRequestGetsItsTokensBack) {
  const TenantLimits limits{.tokens_per_minute = 60};
  RateLimiter limiter;
  EXPECT_FALSE(limiter.admit(limits, {}));
  EXPECT_FALSE(limiter.reserve(limits, 1000, {}));
  limiter.finish(limits, limiter.last_reserved(1000), 0, {});
  EXPECT_FALSE(limiter.admit(limits, {}));
}

TEST(RateLimiter, ARefundDoesNotCancelTheUseOfLaterRequests) {
  const TenantLimits limits{.tokens_per_minute = 60};
  const SteadyTime later = SteadyTime() + 50s;
  RateLimiter limiter;
  EXPECT_FALSE(limiter.admit(limits, {}));
  EXPECT_FALSE(limiter.reserve(limits, 60, {}));
  const RateLimiter::Reserved first = limiter.last_reserved(60);
  EXPECT_FALSE(limiter.admit(limits, later));
  EXPECT_FALSE(limiter.reserve(limits, 89, later));
  limiter.finish(limits, first, 0, later);
  EXPECT_EQ(wait_of(limiter.admit(limits, later)), 30s);
}

}  // namespace
}  // namespace dynamod::gateway
