// How the gateways in front of one Dynamo frontend divide its window without a database. Each posts
// its number of requests to the same agent, which answers with the numbers of the others. Pure.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/document/json.h"
#include "base/result.h"
#include "base/system/clock.h"

namespace dynamod::placement {

// POST {"gateway":"ID","requests":N} answers {"others":[N,...]}.
inline constexpr std::string_view kSharesPath = "/v1/shares";

// A gateway with requests posts this often. Its number counts for kShareLifetime.
inline constexpr Duration kShareInterval = std::chrono::milliseconds(500);
inline constexpr Duration kShareLifetime = std::chrono::seconds(2);

// Further gateways are not counted.
inline constexpr std::size_t kSharingGatewaysMax = 128;

struct GatewayDemand {
  std::string gateway = {};    // It has at most 64 bytes.
  std::uint32_t requests = 0;  // running or queued
};

[[nodiscard]] std::string encode_demand(const GatewayDemand& demand);
// Error kBadRequest.
[[nodiscard]] Result<GatewayDemand> read_demand(const json::object& body);

[[nodiscard]] std::string encode_other_demands(std::span<const std::uint32_t> others);
// Empty for anything else.
[[nodiscard]] std::vector<std::uint32_t> parse_other_demands(std::string_view body);

// The agent's side.
class DemandBoard {
 public:
  // Returns the requests of the other gateways.
  [[nodiscard]] std::vector<std::uint32_t> post(const GatewayDemand& demand, SteadyTime now);

 private:
  struct Entry {
    std::uint32_t requests;
    SteadyTime posted_at;
  };

  std::map<std::string, Entry> entries_;
};

// An equal part of `window`, and what the others do not need of theirs. It is at least 1.
[[nodiscard]] std::size_t own_share(std::size_t window, std::vector<std::uint32_t> others);

}  // namespace dynamod::placement
