// The last phase of a request, which relays the answer to the client and ends the exchange. Bytes
// are read only as fast as the client takes them, so a slow client fills no buffer in the gateway.
#pragma once

#include <memory>

#include "gateway/attempts/upstream_client.h"
#include "gateway/requests/exchange.h"

namespace dynamod::gateway {

// Returns the response for the client. Its body owns the exchange, and counts tokens as they pass.
// If the upstream fails, an event stream gets an error event, and any body ends with an error, so a
// truncated answer never looks complete. Destroying the body closes the upstream request, and ends
// the assignments and the exchange. `upstream` must outlive the body.
//
// Nothing is retried from here on. If the worker breaks off or sends an engine's error as an event,
// the assignments end with kInterrupted instead of kAnswered. A timeout, the gateway's shutdown and
// a client that leaves do not count against the worker.
[[nodiscard]] http::Response relay(UpstreamClient& upstream, Answer answer,
                                   std::unique_ptr<Exchange> exchange);

}  // namespace dynamod::gateway
