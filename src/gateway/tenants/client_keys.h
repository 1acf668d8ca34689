// The API keys that clients must present, and the tenant of each. Safe to use from any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "base/mutex.h"
#include "base/result.h"
#include "gateway/tenants/accounts.h"
#include "gateway/tenants/model_access.h"
#include "http/message.h"

namespace dynamod::gateway {

struct Tenant {
  std::string name = {};      // An unnamed key has "key:" and its key_id().
  std::string identity = {};  // A named tenant has that of tenant_identity().
  bool is_named = false;      // A named tenant is isolated from the others; see isolation.h.
  std::uint32_t weight = 1;
  ModelAccess access = ModelAccess::everything();
  TenantLimits limits = {};
  AccountPtr account = {};
  std::string default_salt = {};     // A named tenant's requests get it if they have no salt.
  bool allows_shared_cache = false;  // It may also use routes that ignore the salt.
  std::optional<PublishRights> publish = std::nullopt;
};

using TenantPtr = std::shared_ptr<const Tenant>;

// Returns the SHA-256 of the key in `Authorization: Bearer`, and then that of `x-api-key`.
[[nodiscard]] std::vector<std::string> presented_keys(const http::Headers& headers);

class ClientKeys {
 public:
  // Replaces all keys with those of the keys file `text`, and returns their number. With none,
  // every request is refused. If the file is invalid, it calls keep_those_in(). A tenant keeps its
  // account, and running requests keep the Tenant with which they began. `warnings` gets those of
  // the file, unless it is null.
  [[nodiscard]] Result<std::size_t> replace(std::string_view text,
                                            std::vector<std::string>* warnings = nullptr);

  // Of the last valid file's keys, admits only those that stand in `text`. So a typo causes no
  // outage, and does not keep a removed key working. Before a valid file, it does nothing.
  void keep_those_in(std::string_view text);

  // Returns the tenant of the key in `Authorization: Bearer` or else in `x-api-key`, or nothing if
  // the request must be refused. Before the first replace() no key is needed, and the tenant is
  // null. Only SHA-256 digests are compared, so the timing reveals nothing about a key.
  [[nodiscard]] std::optional<TenantPtr> identify(const http::Headers& headers) const;

  // Works like identify(), for a port that stands for a named tenant. That port is closed while the
  // tenant has no key.
  [[nodiscard]] std::optional<TenantPtr> find(const std::string& name) const;

  // Returns the named tenants that have a key.
  [[nodiscard]] std::vector<TenantPtr> named() const;

  // Returns the tenants' accounts. Without keys, each model has an account instead.
  [[nodiscard]] Accounts& accounts() { return accounts_; }

 private:
  struct Tenants {
    std::unordered_map<std::string, TenantPtr> by_digest;
    std::unordered_map<std::string, TenantPtr> by_name;

    void add(const std::string& digest, const TenantPtr& tenant);
  };

  [[nodiscard]] std::shared_ptr<const Tenants> current() const;

  Accounts accounts_;
  mutable Mutex mutex_;
  std::shared_ptr<const Tenants> tenants_ DYN_GUARDED_BY(mutex_);
  std::shared_ptr<const Tenants> last_valid_ DYN_GUARDED_BY(mutex_);
};

}  // namespace dynamod::gateway
