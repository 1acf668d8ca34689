// Which headers pass the gateway, and which it adds. Pure.
#pragma once

#include "gateway/router.h"
#include "gateway/tenants/client_keys.h"
#include "http/message.h"

namespace dynamod::gateway {

// The client's headers without hop-by-hop headers, credentials, Accept-Encoding, and x-dynamod-*
// other than x-dynamod-version.
[[nodiscard]] http::Headers forwarded_headers(const http::Headers& from_client);

// Whether the agent may fetch the adapter. It is told the URI only if the model has one.
enum class Fetch : std::uint8_t { kAllowed, kNever };

// Adds the headers of protocol/placement/version.h.
void add_carry_headers(http::Headers& headers, const Target& target, Fetch fetch, Duration hold);
// `tenant` may be null.
void add_tenant_headers(http::Headers& headers, const Tenant* tenant);
// Adds those of protocol/placement/peers.h, for a request that may make `loader` fetch.
void add_load_hints(http::Headers& headers, const Target& target, const Worker& loader);

// Removes the hop-by-hop headers of an upstream response.
void remove_hop_by_hop(http::Headers& headers);
// Removes the headers with which an agent describes an error to the gateway.
void remove_agent_error_headers(http::Headers& headers);

// A value of --forward-header, in lower case. Error kInvalid for a header that cannot pass.
[[nodiscard]] Result<std::string> parse_forward_header(std::string_view text);

}  // namespace dynamod::gateway
