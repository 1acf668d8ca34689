// Counts what each tenant has used in this gateway, for its limits and for the metrics. Any thread
// may use it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>

#include "base/mutex.h"
#include "gateway/tenants/rate_limiter.h"
#include "protocol/inference/usage_reader.h"

namespace dynamod::gateway {

struct Account {
  struct Totals {
    std::uint64_t in_flight = 0;
    std::uint64_t requests = 0;  // that have ended
    std::uint64_t errors = 0;
    std::uint64_t limited = 0;
    std::uint64_t estimated = 0;
    std::uint64_t input_tokens = 0;
    std::uint64_t cached_tokens = 0;
    std::uint64_t output_tokens = 0;
    std::uint64_t audio_seconds = 0;
    std::uint64_t first_bytes = 0;
    double first_byte_seconds = 0;
  };

  Mutex mutex;
  Totals totals DYN_GUARDED_BY(mutex);
  RateLimiter limiter DYN_GUARDED_BY(mutex);
};

using AccountPtr = std::shared_ptr<Account>;

// Counts one request against its tenant's limits. Its errors come from RateLimiter.
class TenantRequest {
 public:
  struct End {
    bool has_failed = false;
    inference::Usage usage = {};
    std::optional<Duration> first_byte = std::nullopt;  // Only a successful answer has it.
  };

  // The caller must call finish() exactly once, even if the request is refused.
  TenantRequest(AccountPtr account, const TenantLimits& limits, SteadyTime now);

  // Returns the error for the client if the request is over a limit.
  [[nodiscard]] const std::optional<inference::ApiError>& refusal() const { return refusal_; }

  // Returns how many requests the tenant had in flight before this one.
  [[nodiscard]] std::uint64_t earlier_requests() const { return earlier_requests_; }

  // Reserves tokens against the tenant's limit, or returns the refusal. Call it at most once, and
  // only if the request has not been refused.
  [[nodiscard]] std::optional<inference::ApiError> reserve(std::uint64_t tokens, SteadyTime now);
  void add_headers(SteadyTime now, http::Headers& headers) const;
  void finish(const End& end, SteadyTime now);

 private:
  AccountPtr account_;
  TenantLimits limits_;
  std::optional<inference::ApiError> refusal_;
  bool is_admitted_ = false;
  std::uint64_t earlier_requests_ = 0;
  RateLimiter::Reserved reserved_;
};

class Accounts {
 public:
  // Without keys, further models share the account kOtherTenants.
  static constexpr std::size_t kModelsMax = 1000;
  static constexpr std::string_view kOtherTenants = "(other)";
  // Up to this many accounts are exported before their first request, so that increase() sees it.
  static constexpr std::size_t kUnusedExportedMax = 1000;
  static constexpr Duration kIdleLimit = std::chrono::minutes(10);

  // An account stays while a caller holds it.
  [[nodiscard]] AccountPtr of_tenant(const std::string& name);
  [[nodiscard]] AccountPtr of_model(const std::string& name);

  // Call every few seconds. While there are more than half of kModelsMax, it forgets those that no
  // caller holds and that have had no request for kIdleLimit.
  void age(SteadyTime now);

  [[nodiscard]] std::string metrics_text() const;

 private:
  struct Entry {
    AccountPtr account = std::make_shared<Account>();
    std::uint64_t requests_seen = 0;  // age() saw this count at its last call.
    std::optional<SteadyTime> idle_since = std::nullopt;
  };

  mutable Mutex mutex_;
  std::unordered_map<std::string, Entry> entries_ DYN_GUARDED_BY(mutex_);
};

}  // namespace dynamod::gateway
