// The API keys that clients must present, and the tenant of each. Safe to use from any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

#include "base/result.h"
#include "gateway/tenants/accounts.h"
#include "gateway/tenants/model_access.h"
#include "http/message.h"

namespace dynamod::gateway {

struct Tenant {
  std::string name = {};  // for an unnamed key, "key:" and its key_id()
  bool is_named = false;  // so it is isolated from the others
  std::uint32_t weight = 1;
  ModelAccess access = ModelAccess::everything();
  TenantLimits limits = {};
  AccountPtr account = {};
  std::string default_salt = {};     // of a named tenant, for requests without their own
  bool allows_shared_cache = false;  // so it may also use routes on which the salt is ignored
  std::optional<PublishRights> publish = std::nullopt;
};

using TenantPtr = std::shared_ptr<const Tenant>;

class ClientKeys {
 public:
  // `text` is a keys file. Returns the number of keys. With none, every request is refused. An
  // error of parse_keys_file() leaves the previous keys. A tenant keeps its account.
  [[nodiscard]] Result<std::size_t> replace(std::string_view text);

  // The tenant of the key in `Authorization: Bearer` or else in `x-api-key`; nothing if the request
  // must be refused. Before the first replace() no key is needed, and the tenant is null. Only
  // SHA-256 digests are compared, so the time reveals nothing about a key.
  [[nodiscard]] std::optional<TenantPtr> identify(const http::Headers& headers) const;

  // The same for the named tenant that a port stands for. It need not have a key.
  [[nodiscard]] std::optional<TenantPtr> find(const std::string& name) const;

  // Of the keys' tenants, or without keys of the models.
  [[nodiscard]] Accounts& accounts() { return accounts_; }

 private:
  struct Tenants {
    std::unordered_map<std::string, TenantPtr> by_digest;
    std::unordered_map<std::string, TenantPtr> by_name;
  };

  [[nodiscard]] std::shared_ptr<const Tenants> current() const;

  Accounts accounts_;
  mutable std::mutex mutex_;
  std::shared_ptr<const Tenants> tenants_;
};

}  // namespace dynamod::gateway
