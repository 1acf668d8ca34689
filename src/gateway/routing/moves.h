// Decides whether a request that waits for its turn in an agent should move to another worker.
// The length of the running answers is unknown, so this goes by what the queues show: a
// worker that has run out of work takes some from one that has not. The functions are pure, and
// linear in the number of workers.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <span>

#include "gateway/routing/candidate.h"

namespace dynamod::gateway {

// A move must save this much, or it would not be worth sending the request again.
inline constexpr Duration kMoveGainMin = std::chrono::milliseconds(250);

struct Waiter {
  WorkerId worker = 0;
  std::size_t ahead = 0;  // This many requests wait before it.
  Duration waited = {};   // It has been at this worker for so long.
};

struct MoveChoice {
  std::optional<WorkerId> worker = std::nullopt;
  // This worker has room too, and should load the version so that requests can follow.
  std::optional<WorkerId> background_copy = std::nullopt;

  friend bool operator==(const MoveChoice&, const MoveChoice&) = default;
};

// Returns true if the other worker's queue is at most half as long as the one ahead of the request,
// and none in it has waited half as long. The second test keeps requests away from a short queue
// that stands still. choose_move() includes both, so this only saves its cost.
[[nodiscard]] bool has_shorter_queue(const WorkerLoad& other, const Waiter& waiter, SteadyTime now);

// Returns the healthy worker that can start the request soonest, if that is clearly sooner.
// - It needs a shorter queue, in which a full batch counts as one request.
// - The request must already have waited for as long as the move costs: the prefill that its own
//   worker has cached, and the download and the load that the other one needs.
// - A request leaves a loaded copy only for another. One that waits for a host slot needs a load
//   anyway, and may start it elsewhere.
[[nodiscard]] MoveChoice choose_move(std::span<const Candidate> workers, const Demand& demand,
                                     const Waiter& waiter);

}  // namespace dynamod::gateway
