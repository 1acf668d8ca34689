// The body of an answer that is still arriving from upstream.
#pragma once

#include <memory>

#include "gateway/requests/request_record.h"
#include "gateway/requests/upstream_client.h"
#include "protocol/inference/routes.h"

namespace dynamod::gateway {

// Returns the response of an answer that has a rest. If the upstream fails, an event stream gets an
// error event, and any body ends with an error, never cleanly. Destroying the body closes the
// upstream request and ends the assignments and the record. `upstream` outlives it.
[[nodiscard]] http::Response relay(UpstreamClient& upstream, const inference::Route& route,
                                   Answer answer, std::unique_ptr<RequestRecord> record);

}  // namespace dynamod::gateway
