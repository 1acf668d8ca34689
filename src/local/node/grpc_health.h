// grpc.health.v1.Health/Check, as far as a probe needs it: one call over HTTP/2 without TLS. Small
// enough that no gRPC library comes in for it.
#pragma once

#include <memory>
#include <string>

#include "base/stream.h"

namespace dynamod::node {

// "SERVING", "NOT_SERVING", "UNKNOWN", "SERVICE_UNKNOWN". An error: the peer does not answer such
// calls; it holds the peer's own words when there are any.
[[nodiscard]] Async<std::string> ask_grpc_health(std::unique_ptr<Stream> stream,
                                                 std::string service);

}  // namespace dynamod::node
