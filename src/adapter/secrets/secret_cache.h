// Reads the Secrets that fetches use, through a short-lived cache that also bridges an outage of
// the API server. Any answer replaces the cached value, so a deleted Secret soon stops working.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <string>

#include "adapter/secrets/source_secret.h"
#include "base/async_mutex.h"
#include "base/system/clock.h"

namespace dynamod::adapter {

// A Secret is reused for this long, so that a burst of loads causes one request.
inline constexpr Duration kSecretFreshFor = std::chrono::seconds(2);
// How long after its last successful read a Secret is used while the API server does not answer.
inline constexpr Duration kSecretStaleFor = std::chrono::minutes(10);
inline constexpr std::size_t kCachedSecretsMax = 256;  // each has at most 1 MiB

// Access to the Secrets of the agent's namespace.
class SecretReader {
 public:
  virtual ~SecretReader() = default;

  // Returns the object. Errors: kNotFound; kForbidden, with the way to grant access; those of
  // is_worth_a_try() while the API server is down.
  [[nodiscard]] virtual Async<json::value> get(std::string name) = 0;
};

using SecretPtr = std::shared_ptr<const SourceSecret>;

class SecretCache {
 public:
  // Both outlive the cache.
  SecretCache(Clock& clock, SecretReader& reader) : clock_(clock), reader_(reader) {}

  // Concurrent callers share one request. Errors: kForbidden and kUnauthorized if the Secret may
  // not be used, else those of the reader.
  [[nodiscard]] Async<SecretPtr> get(std::string name);

 private:
  struct Entry {
    Result<SecretPtr> value = nullptr;
    SteadyTime read_at{};
    SteadyTime fresh_until{};
    AsyncMutex reading = {};
  };

  [[nodiscard]] std::shared_ptr<Entry> entry_for(const std::string& name);
  Async<SecretPtr> read(std::string name);

  Clock& clock_;
  SecretReader& reader_;
  std::map<std::string, std::shared_ptr<Entry>> entries_;
};

}  // namespace dynamod::adapter
