// A replaced tenant stays valid for its running requests.
#include "gateway/tenants/client_keys.h"

#include <utility>

#include "base/text/ascii.h"
#include "base/text/hash.h"
#include "gateway/tenants/isolation.h"
#include "gateway/tenants/keys_file.h"

namespace dynamod::gateway {

Result<std::size_t> ClientKeys::replace(std::string_view text) {
  TRY(KeysFile file, parse_keys_file(text));
  auto tenants = std::make_shared<Tenants>();
  for (const KeyEntry& key : file.unnamed) {
    Tenant tenant{.name = "key:" + key_id(key.digest)};
    tenant.account = accounts_.of_tenant(tenant.name);
    tenants->emplace(key.digest, std::make_shared<const Tenant>(std::move(tenant)));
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
                                              .allows_shared_cache = entry.allows_shared_cache});
    for (const KeyEntry& key : entry.keys) tenants->emplace(key.digest, tenant);
  }
  const std::size_t count = tenants->size();
  std::shared_ptr<const Tenants> replaced = std::move(tenants);  // freed after the lock
  const std::scoped_lock lock(mutex_);
  tenants_.swap(replaced);
  return count;
}

std::optional<TenantPtr> ClientKeys::identify(const http::Headers& headers) const {
  std::unique_lock lock(mutex_);
  const std::shared_ptr<const Tenants> tenants = tenants_;
  lock.unlock();
  if (!tenants) return TenantPtr();

  constexpr std::string_view kScheme = "bearer ";
  auto found = tenants->end();
  const std::string_view authorization = headers.find("authorization").value_or("");
  if (lower(authorization.substr(0, kScheme.size())) == kScheme)
    found = tenants->find(sha256(trimmed(authorization.substr(kScheme.size()))));
  if (const auto key = found == tenants->end() ? headers.find("x-api-key") : std::nullopt)
    found = tenants->find(sha256(*key));
  if (found == tenants->end()) return std::nullopt;
  return found->second;
}

}  // namespace dynamod::gateway
