// Keeps web pages from using a gateway that has no keys and runs on a user's own machine. Pure.
//
// A browser sends a page's simple requests anywhere without asking, but names the page's origin. A
// page can also read answers if its own name resolves to loopback, and then sends that name as
// Host.
#pragma once

#include <optional>

#include "gateway/options.h"
#include "http/message.h"
#include "protocol/inference/api_error.h"

namespace dynamod::gateway {

// Returns the refusal, or nothing if the options allow the request's Origin and Host.
[[nodiscard]] std::optional<inference::ApiError> refuse_web_page(const GatewayOptions& options,
                                                                 const http::Headers& headers);

}  // namespace dynamod::gateway
