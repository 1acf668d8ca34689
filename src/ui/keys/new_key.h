// A key that is to be added for a tenant, and the settings that the user gave with it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/tenants/keys_file.h"

namespace dynamod::keys {

// Absent, empty, false and 0 mean that a setting was not given.
struct NewKey {
  std::string tenant = {};
  std::string digest = {};  // sha256() of the key
  std::vector<std::string> models = {};
  std::optional<std::string> selector = std::nullopt;
  std::uint32_t weight = 0;
  gateway::TenantLimits limits = {};
  bool allows_shared_cache = false;
  std::vector<std::string> publish_models = {};
  std::vector<std::string> publish_from = {};
  std::string tenant_id = {};  // Only a new tenant gets it.
};

// "sk-" and 256 random bits from OpenSSL, in hexadecimal.
[[nodiscard]] Result<std::string> make_key();

// The entry of a new tenant that has this key. Error kInvalid names the argument that is wrong.
[[nodiscard]] Result<gateway::TenantEntry> tenant_of(const NewKey& key);

// The same entry as an item of a YAML list, with LF after each line.
[[nodiscard]] std::string tenant_lines(const NewKey& key, std::size_t indent);

// "sha256:" and the digest in hexadecimal.
[[nodiscard]] std::string stored_form(std::string_view digest);

}  // namespace dynamod::keys
