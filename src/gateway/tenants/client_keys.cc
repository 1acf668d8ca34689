#include "gateway/tenants/client_keys.h"

#include <utility>

#include "base/text/ascii.h"
#include "base/text/hash.h"
#include "gateway/tenants/isolation.h"
#include "gateway/tenants/keys_file.h"

namespace dynamod::gateway {

Result<std::size_t> ClientKeys::replace(std::string_view text, std::vector<std::string>* warnings) {
  TRY(KeysFile file, parse_keys_file(text));
  if (warnings != nullptr) *warnings = std::move(file.warnings);
  auto tenants = std::make_shared<Tenants>();
  for (const KeyEntry& key : file.unnamed) {
    Tenant tenant{.name = "key:" + key_id(key.digest)};
    tenant.account = accounts_.of_tenant(tenant.name);
    tenants->by_digest.emplace(key.digest, std::make_shared<const Tenant>(std::move(tenant)));
  }
  for (TenantEntry& entry : file.tenants) {
    const auto tenant =
        std::make_shared<const Tenant>(Tenant{.name = entry.name,
                                              .is_named = true,
                                              .weight = entry.weight,
                                              .access = std::move(entry.access),
                                              .limits = entry.limits,
                                              .account = accounts_.of_tenant(entry.name),
                                              .default_salt = tenant_salt(entry.name, ""),
                                              .allows_shared_cache = entry.allows_shared_cache,
                                              .publish = std::move(entry.publish)});
    tenants->by_name.emplace(entry.name, tenant);
    for (const KeyEntry& key : entry.keys) tenants->by_digest.emplace(key.digest, tenant);
  }
  const std::size_t count = tenants->by_digest.size();
  std::shared_ptr<const Tenants> replaced = std::move(tenants);  // freed after the lock
  const MutexLock lock(mutex_);
  tenants_.swap(replaced);
  return count;
}

std::shared_ptr<const ClientKeys::Tenants> ClientKeys::current() const {
  const MutexLock lock(mutex_);
  return tenants_;
}

std::optional<TenantPtr> ClientKeys::find(const std::string& name) const {
  const std::shared_ptr<const Tenants> tenants = current();
  if (!tenants) return TenantPtr();
  const auto found = tenants->by_name.find(name);
  return found == tenants->by_name.end() ? std::nullopt : std::optional(found->second);
}

std::optional<TenantPtr> ClientKeys::identify(const http::Headers& headers) const {
  const std::shared_ptr<const Tenants> tenants = current();
  if (!tenants) return TenantPtr();
  for (const std::string& digest : presented_keys(headers)) {
    const auto found = tenants->by_digest.find(digest);
    if (found != tenants->by_digest.end()) return found->second;
  }
  return std::nullopt;
}

std::vector<std::string> presented_keys(const http::Headers& headers) {
  constexpr std::string_view kScheme = "bearer ";
  std::vector<std::string> digests;
  const std::string_view authorization = headers.find("authorization").value_or("");
  if (lower(authorization.substr(0, kScheme.size())) == kScheme)
    digests.push_back(sha256(trimmed(authorization.substr(kScheme.size()))));
  if (const auto key = headers.find("x-api-key")) digests.push_back(sha256(*key));
  return digests;
}

}  // namespace dynamod::gateway
