// Routes requests: takes the candidates from a fleet's view, has choose() pick one, and opens the
// route in the view. It does no I/O and takes no lock.
#pragma once

#include <cstddef>
#include <optional>
#include <span>

#include "gateway/routing/fleet_view.h"

namespace dynamod::gateway {

// A request with fewer streams waiting ahead of it may be in its prefill, and is never moved.
inline constexpr std::size_t kBacklogMin = 4;

class Balancer {
 public:
  // The remedies for a backlog: moving the request, loading another copy, both or neither.
  struct Relief {
    // This route is already open, and leads to a worker that has loaded the version.
    std::optional<WorkerRoute> move = std::nullopt;
    std::optional<WorkerId> background_copy = std::nullopt;
  };

  // `fleet` must outlive the balancer.
  explicit Balancer(FleetView& fleet) : fleet_(fleet) {}

  // Chooses a worker, and counts the request there until the caller passes the route to
  // FleetView::finish(). Returns nothing if no worker within the constraints can answer.
  [[nodiscard]] std::optional<WorkerRoute> route(const Wanted& wanted,
                                                 const Constraints& constraints = {});
  // Looks for a better worker for a request that has waited for its turn in an agent for `waited`;
  // see
  // moves.h. It avoids the workers that the request has `left`, so that none moves back and forth.
  // A terminating or suspect worker loses the request to any other that can take it, and a
  // terminating one even to those.
  [[nodiscard]] Relief relieve(WorkerRoute& route, const Wanted& wanted, Duration waited,
                               std::span<const WorkerId> left, Constraints constraints);
  // This stands in for relieve() with an agent that cannot give requests back. It looks for a
  // quicker worker for a stream that still waits for its first token. Call it a few times a second.
  // Nothing moves away from a worker that starts no requests, so a request that hangs one engine
  // reaches no other.
  [[nodiscard]] Relief reconsider(WorkerRoute& route, const Wanted& wanted,
                                  Constraints constraints);
  // Returns true if only other workers can answer, and waiting will not change that: this one is
  // ready, but has no copy, is getting none, and may not load one.
  [[nodiscard]] bool is_stranded_on(WorkerId id, const Wanted& wanted, SteadyTime now);

 private:
  [[nodiscard]] Demand demand_of(const Wanted& wanted, SteadyTime now) const;
  [[nodiscard]] std::optional<WorkerRoute> take_over(const Wanted& wanted, Constraints constraints);
  // These two functions require that `choice` was made among the current candidates_.
  [[nodiscard]] std::optional<WorkerId> background_copy(const Choice& choice, SteadyTime now) const;
  [[nodiscard]] WorkerRoute open(const Choice& choice, const Wanted& wanted, const Demand& demand);

  FleetView& fleet_;
  std::span<const Candidate> candidates_;  // Each public call sets it first.
  WorkerId base_turn_ = 0;
};

}  // namespace dynamod::gateway
