// The settings of a gateway.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/text/url.h"

namespace dynamod::gateway {

// Leaves time for an answer within the 10 minutes that the gateway and the SDKs wait.
inline constexpr Duration kHoldLimitMax = std::chrono::minutes(5);

struct GatewayOptions {
  std::string name_space = {};
  std::vector<std::string> base_models = {};  // empty: all of the namespace
  // With it, requests go to Dynamo's frontend instead of to the agents.
  std::optional<Url> frontend = std::nullopt;
  // How long a request waits for its adapter, a worker or memory.
  Duration hold_limit = std::chrono::seconds(30);
  std::size_t body_memory_bytes = std::size_t{256} << 20;
  bool access_log = false;
};

}  // namespace dynamod::gateway
