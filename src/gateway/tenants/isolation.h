// Pure functions that keep a named tenant from using the caches, the stored responses or the share
// of the engine that belong to others.
//
// The salt and the seal derive from the tenant's name and ID, so they outlast its keys, and a new
// tenant with another ID inherits neither. Unnamed keys are trusted: they can send a tenant's salt,
// or a response's ID without its seal. An engine's own error may still name its base model.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "http/message.h"

namespace dynamod::gateway {

// Returns the text that stands for a tenant in its salts and seals. Without an ID that is the name,
// as it is for the seals that clients already have.
[[nodiscard]] std::string tenant_identity(std::string_view name, std::string_view id);
[[nodiscard]] std::string_view name_in_identity(std::string_view identity);

// Returns the `cache_salt` that the engine gets. `client_salt` may be empty. No other tenant can
// produce the same value.
[[nodiscard]] std::string tenant_salt(std::string_view identity, std::string_view client_salt);

// Removes the headers that choose a priority, a rank or a worker.
void remove_control_headers(http::Headers& headers);

// Whom a stored response belongs to. Clients never learn a worker's pod UID, so they cannot compute
// a seal, and all gateways can without sharing a secret.
struct ResponseOwner {
  std::string tenant;  // It comes from tenant_identity().
  std::string pod_uid;
};

// Appends a seal to the ID that an agent has returned. Clients keep it, so its form must not
// change.
[[nodiscard]] std::string seal_response_id(std::string_view id, const ResponseOwner& owner);
// Returns the agent's ID without checking the seal, or "" if there is no seal.
[[nodiscard]] std::string_view without_seal(std::string_view sealed);
[[nodiscard]] bool has_valid_seal(std::string_view sealed, const ResponseOwner& owner);

}  // namespace dynamod::gateway
