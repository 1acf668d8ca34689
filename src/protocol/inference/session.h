// Finds the conversation that a request belongs to, for routing and for canaries.
#pragma once

#include <string_view>

#include "http/message.h"
#include "protocol/inference/request_body.h"

namespace dynamod::inference {

// Both point into the request, and are "" if it names none.
struct Session {
  std::string_view id = {};
  // RequestFacts::user, unless `x-session-id` overrides it. A user may have many conversations,
  // which all get one version but need not share a worker.
  std::string_view user = {};
};

// `facts` are what scan_request() found in a body that still exists. Allocates nothing.
[[nodiscard]] Session find_session(const http::Headers& headers, const RequestFacts& facts);

}  // namespace dynamod::inference
