// Decides which headers pass through the gateway, and adds those that instruct an agent.
#pragma once

#include "gateway/router.h"
#include "gateway/tenants/client_keys.h"
#include "http/message.h"

namespace dynamod::gateway {

// Returns the client's headers without hop-by-hop headers, credentials and Accept-Encoding. Of
// x-dynamod-*, only x-dynamod-version passes, so a client cannot pose as the gateway.
[[nodiscard]] http::Headers forwarded_headers(const http::Headers& from_client);

// Whether the agent may fetch the adapter. It is told the URI only if the model has one.
enum class Fetch : std::uint8_t { kAllowed, kNever };

// Tells the agent which model and version to serve, and how long it may hold the request for a
// load. protocol/placement/version.h defines the headers.
void add_carry_headers(http::Headers& headers, const Target& target, Fetch fetch, Duration hold);
// Adds the tenant's name and weight for the agent's fair queue. Does nothing if `tenant` is null.
void add_tenant_headers(http::Headers& headers, const Tenant* tenant);
// Lets an agent require the engine's key of a client that the gateway has not identified.
void add_client_keys(http::Headers& headers, const http::Headers& from_client);
// Tells `loader` which other workers have the adapter's files, so that it can copy them instead of
// reading the source. protocol/placement/peers.h defines the headers.
void add_load_hints(http::Headers& headers, const Target& target, const Worker& loader);

// Removes the hop-by-hop headers of an upstream response.
void remove_hop_by_hop(http::Headers& headers);
// Removes the headers with which an agent describes an error to the gateway.
void remove_agent_error_headers(http::Headers& headers);

// Validates a value of --forward-header, and returns it in lower case. Fails with kInvalid for a
// header that must not be forwarded.
[[nodiscard]] Result<std::string> parse_forward_header(std::string_view text);

}  // namespace dynamod::gateway
