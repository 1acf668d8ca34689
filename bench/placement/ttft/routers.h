// The routers that are compared. Ours is the gateway's own code, and knows only what the agents
// have reported. The others are models with their default settings: each is one replica that sees
// every worker's exact load at once, and gets loads on demand.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <string_view>

#include "base/document/json.h"
#include "bench/placement/ttft/engine.h"

namespace dynamod::bench {

// All outlive the routers.
struct Cluster {
  Events& events;
  std::deque<Engine>& engines;
  EngineOptions options;
};

class Router : public EngineObserver {
 public:
  // Has one of the engines admit it.
  virtual void route(Request& request) = 0;

  virtual void add_results(json::object& /*results*/) const {}
};

// With kEncoded, each update is encoded, and parsed by each gateway, to measure the cost of that.
enum class Updates : std::uint8_t { kPassed, kEncoded };

// Independent gateways, among which the requests are spread at random.
[[nodiscard]] std::unique_ptr<Router> make_gateway_router(const Cluster& cluster,
                                                          std::size_t gateways, Updates updates);
// `name` is "holders-first", "cache-aware", "llm-d", "lmetric", "blind" or "bounded-hash".
[[nodiscard]] std::unique_ptr<Router> make_model_router(const Cluster& cluster,
                                                        std::string_view name);

}  // namespace dynamod::bench
