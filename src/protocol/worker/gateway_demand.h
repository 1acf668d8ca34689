// What a gateway tells the operator about its requests, so that unused workers can be stopped and
// started again. The route is on the gateway's metrics port.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/async.h"
#include "base/text/url.h"
#include "http/transport.h"

namespace dynamod::worker {

inline constexpr std::string_view kDemandPath = "/demand";

// These count the requests that need a worker of one base model.
struct RequestCounts {
  std::int64_t begun = 0;  // The count starts with the gateway's process.
  std::int64_t open = 0;

  friend bool operator==(const RequestCounts&, const RequestCounts&) = default;
};

// The key is the name of a base model.
using GatewayDemand = std::map<std::string, RequestCounts>;

[[nodiscard]] std::string encode_demand(const GatewayDemand& demand);
// Returns nothing unless the body is an answer from kDemandPath.
[[nodiscard]] std::optional<GatewayDemand> parse_demand(std::string_view body);

// Asks one gateway, with a short deadline. `transport` must outlive the call.
[[nodiscard]] Async<GatewayDemand> ask_demand(http::Transport* transport, Url gateway);

}  // namespace dynamod::worker
