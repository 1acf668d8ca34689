// The routing policies that are compared. Ours is the gateway's own code, and knows only what the
// workers have reported. The others are models, and see each worker's exact load.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <span>

#include "base/system/clock.h"
#include "bench/placement/fleet/workers.h"

namespace dynamod::bench {

struct Routing {
  std::size_t worker = 0;
  std::optional<std::size_t> background_copy = std::nullopt;  // it should load the adapter too
};

class Policy {
 public:
  virtual ~Policy() = default;
  // `request` numbers the requests from 0.
  [[nodiscard]] virtual Routing route(std::size_t request, AdapterId adapter, SteadyTime now) = 0;

  virtual void finish(std::size_t /*request*/, SteadyTime /*now*/) {}

  virtual void finish_copy(std::size_t /*request*/, SteadyTime /*now*/) {}

  virtual void observe(std::size_t /*worker*/, const placement::HoldingsUpdate& /*update*/,
                       SteadyTime /*now*/) {}
};

// The less loaded of two random workers. The workers outlive the policy.
[[nodiscard]] std::unique_ptr<Policy> make_blind(std::span<const SimulatedWorker> workers);
// The first worker in the adapter's hash order whose load is below 1.25 times the mean, plus one.
[[nodiscard]] std::unique_ptr<Policy> make_bounded_hash(std::span<const SimulatedWorker> workers);
// Independent gateways, which get the requests in turn.
[[nodiscard]] std::unique_ptr<Policy> make_gateways(std::size_t workers, std::size_t gateways);

}  // namespace dynamod::bench
