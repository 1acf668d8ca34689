// Routes requests: takes the candidates from a fleet's view, has choose() pick one, and opens the
// route in the view. It does no I/O and takes no lock.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "gateway/routing/fleet_view.h"

namespace dynamod::gateway {

// A request with fewer streams waiting ahead of it may be in its prefill, and is never moved.
inline constexpr std::size_t kBacklogMin = 4;

class Balancer {
 public:
  struct Relief {
    std::optional<WorkerRoute> move = std::nullopt;  // it is open, and has a loaded copy
    std::optional<WorkerId> background_copy = std::nullopt;
  };

  // `fleet` outlives it.
  explicit Balancer(FleetView& fleet) : fleet_(fleet) {}

  // Returns nothing if no worker within the constraints can answer.
  [[nodiscard]] std::optional<WorkerRoute> route(const Wanted& wanted,
                                                 const Constraints& constraints = {});
  // For a request that is still waiting for its first token; call it a few times a second. Nothing
  // moves from a worker that starts no requests, so one that hangs an engine reaches no other.
  [[nodiscard]] Relief reconsider(WorkerRoute& route, const Wanted& wanted,
                                  Constraints constraints);
  // Whether only other workers can answer, and waiting will not change that: this one is ready, but
  // has no copy, is getting none, and may not load one.
  [[nodiscard]] bool is_stranded_on(WorkerId id, const Wanted& wanted, SteadyTime now);

 private:
  [[nodiscard]] Demand demand_of(const Wanted& wanted, SteadyTime now) const;
  // Both are for a choice among candidates_.
  [[nodiscard]] std::optional<WorkerId> background_copy(const Choice& choice, SteadyTime now) const;
  [[nodiscard]] WorkerRoute open(const Choice& choice, const Wanted& wanted, const Demand& demand);

  FleetView& fleet_;
  std::vector<Candidate> candidates_;  // each call overwrites it; a member only to keep its memory
  WorkerId base_turn_ = 0;
};

}  // namespace dynamod::gateway
