// The routing policies that are compared. Ours is the gateway's own code, and knows only what the
// workers have reported. The others are models, and see each worker's exact load.
#pragma once

#include <cstddef>
#include <memory>
#include <span>

#include "bench/fleet/workers.h"

namespace dynamod::bench {

class Policy {
 public:
  virtual ~Policy() = default;
  // Returns a worker's index. `request` numbers the requests from 0.
  [[nodiscard]] virtual std::size_t route(std::size_t request, AdapterId adapter) = 0;

  virtual void finish(std::size_t /*request*/) {}

  virtual void observe(std::size_t /*worker*/, const placement::HoldingsUpdate& /*update*/) {}
};

// The less loaded of two random workers. The workers outlive the policy.
[[nodiscard]] std::unique_ptr<Policy> make_blind(std::span<const SimulatedWorker> workers);
// The first worker in the adapter's hash order whose load is below 1.25 times the mean, plus one.
[[nodiscard]] std::unique_ptr<Policy> make_bounded_hash(std::span<const SimulatedWorker> workers);
// Independent gateways, which get the requests in turn.
[[nodiscard]] std::unique_ptr<Policy> make_gateways(std::size_t workers, std::size_t gateways);

}  // namespace dynamod::bench
