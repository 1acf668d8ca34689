#include "gateway/tenants/client_keys.h"

#include <utility>

#include "base/text/ascii.h"
#include "base/text/hash.h"
#include "gateway/tenants/isolation.h"
#include "gateway/tenants/keys_file.h"

namespace dynamod::gateway {

void ClientKeys::Tenants::add(const std::string& digest, const TenantPtr& tenant) {
  by_digest.emplace(digest, tenant);
  if (tenant->is_named) by_name.emplace(tenant->name, tenant);
}

Result<std::size_t> ClientKeys::replace(std::string_view text, std::vector<std::string>* warnings) {
  Result<KeysFile> parsed = parse_keys_file(text);
  if (!parsed) keep_those_in(text);
  TRY(KeysFile file, std::move(parsed));
  if (warnings != nullptr) *warnings = std::move(file.warnings);
  auto tenants = std::make_shared<Tenants>();
  for (const KeyEntry& key : file.unnamed) {
    Tenant tenant{.name = "key:" + key_id(key.digest)};
    tenant.account = accounts_.of_tenant(tenant.name);
    tenants->add(key.digest, std::make_shared<const Tenant>(std::move(tenant)));
  }
  for (TenantEntry& entry : file.tenants) {
    const std::string identity = tenant_identity(entry.name, entry.id);
    const auto tenant =
        std::make_shared<const Tenant>(Tenant{.name = entry.name,
                                              .identity = identity,
                                              .is_named = true,
                                              .weight = entry.weight,
                                              .access = std::move(entry.access),
                                              .limits = entry.limits,
                                              .account = accounts_.of_tenant(entry.name),
                                              .default_salt = tenant_salt(identity, ""),
                                              .allows_shared_cache = entry.allows_shared_cache,
                                              .publish = std::move(entry.publish)});
    for (const KeyEntry& key : entry.keys) tenants->add(key.digest, tenant);
  }
  const std::size_t count = tenants->by_digest.size();
  std::shared_ptr<const Tenants> replaced = std::move(tenants);  // freed after the lock
  const MutexLock lock(mutex_);
  tenants_ = replaced;
  last_valid_.swap(replaced);
  return count;
}

void ClientKeys::keep_those_in(std::string_view text) {
  std::shared_ptr<const Tenants> valid;
  {
    const MutexLock lock(mutex_);
    valid = last_valid_;
  }
  if (!valid) return;
  const auto is_known = [&](const std::string& digest) {
    return valid->by_digest.contains(digest);
  };
  auto kept = std::make_shared<Tenants>();
  for (const std::string& digest : keys_standing_in(text, is_known))
    kept->add(digest, valid->by_digest.at(digest));
  const MutexLock lock(mutex_);
  tenants_ = std::move(kept);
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

std::vector<TenantPtr> ClientKeys::named() const {
  std::vector<TenantPtr> all;
  if (const std::shared_ptr<const Tenants> tenants = current()) {
    for (const auto& [name, tenant] : tenants->by_name) all.push_back(tenant);
  }
  return all;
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
