#include "adapter/secrets/secret_cache.h"

#include <algorithm>
#include <utility>

#include "adapter/sources/source.h"
#include "base/with_timeout.h"

namespace dynamod::adapter {

namespace {

constexpr Duration kSecretReadLimit = std::chrono::seconds(5);  // a request may be waiting
// During an outage, reads pause for this long, so that most loads do not wait for that limit.
constexpr Duration kSecretOutagePause = std::chrono::seconds(30);

}  // namespace

Async<SecretPtr> SecretCache::get(std::string name) {
  const std::shared_ptr<Entry> entry = entry_for(name);
  const AsyncMutex::Lock lock = co_await entry->reading.lock();
  if (clock_.now() < entry->fresh_until) co_return entry->value;
  Result<SecretPtr> answer = co_await read(std::move(name));
  const SteadyTime now = clock_.now();
  const SteadyTime usable_until = entry->read_at + kSecretStaleFor;
  const bool is_outage = !answer && is_worth_a_try(answer.error());
  if (is_outage && entry->value.value_or(nullptr) && now < usable_until) {
    entry->fresh_until = std::min(now + kSecretOutagePause, usable_until);
  } else {
    entry->value = std::move(answer);
    entry->read_at = now;
    entry->fresh_until = now + kSecretFreshFor;
  }
  co_return entry->value;
}

std::shared_ptr<SecretCache::Entry> SecretCache::entry_for(const std::string& name) {
  if (const auto known = entries_.find(name); known != entries_.end()) return known->second;
  if (entries_.size() >= kCachedSecretsMax) {
    const auto read_at = [](const auto& named) { return named.second->read_at; };
    entries_.erase(std::ranges::min_element(entries_, {}, read_at));
  }
  const auto entry = std::make_shared<Entry>();
  entry->read_at = clock_.now();
  return entries_[name] = entry;
}

Async<SecretPtr> SecretCache::read(std::string name) {
  auto request = reader_.get(name);
  Result<json::value> object =
      co_await with_timeout(clock_, kSecretReadLimit, "the Kubernetes API", std::move(request));
  if (!object && object.error().kind == Error::Kind::kNotFound) {
    co_return std::unexpected(secret_not_offered(name));
  }
  if (!object) {
    Error error = std::move(object).error();
    if (error.kind == Error::Kind::kForbidden) co_return std::unexpected(std::move(error));
    // The callers of a source would take other error kinds for a fault of the adapter or the cache.
    if (!is_worth_a_try(error)) error.kind = Error::Kind::kUnauthorized;
    co_return std::unexpected(std::move(error).within("read Secret " + name));
  }
  CO_TRY(SourceSecret secret, read_source_secret(name, *object));
  co_return std::make_shared<const SourceSecret>(std::move(secret));
}

}  // namespace dynamod::adapter
