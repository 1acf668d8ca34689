#include "gateway/routing/moves.h"

#include <algorithm>
#include <cstdint>
#include <tuple>

#include "gateway/routing/choice.h"

namespace dynamod::gateway {

namespace {

// If the request's own worker has batch slots left, what it runs is the size of an engine's batch.
bool has_full_batch(const Candidate& other, const WorkerLoad& own, const Demand& demand) {
  const WorkerLoad& load = other.load;
  if (demand.needs_batch_slot && load.slots.batch > 0) {
    if (other.affinity.requests == 0 && load.active_adapters >= load.slots.batch) return true;
    if (own.active_adapters > own.slots.batch) return false;
  }
  return load.started > 0 && load.started >= own.started;
}

// A further copy stalls every request on its worker. Without that cost, a fleet that is short of
// batch slots would spend its time on loads.
Duration cost_of_move(const Candidate& own, const Candidate& other, const Demand& demand) {
  Duration cost =
      kMoveGainMin + std::max(work_of(other, demand) - work_of(own, demand), Duration::zero());
  if (other.affinity.presence == Presence::kAbsent) cost += other.load.speeds.download;
  if (own.is_loaded() && !other.is_holder()) cost += other.load.requests * other.load.speeds.load;
  return cost;
}

// Keeps the worker with the lowest rank.
class Soonest {
 public:
  using Rank = std::tuple<bool, std::size_t, std::uint32_t>;

  void offer(WorkerId id, const Rank& rank) {
    if (worker_ && rank >= rank_) return;
    worker_ = id;
    rank_ = rank;
  }

  [[nodiscard]] std::optional<WorkerId> worker() const { return worker_; }

 private:
  std::optional<WorkerId> worker_;
  Rank rank_;
};

}  // namespace

bool has_shorter_queue(const WorkerLoad& other, const Waiter& waiter, SteadyTime now) {
  const Duration longest_wait = now - std::min(other.waiting_since, now);
  return other.is_available() && 2 * std::size_t{other.waiting()} <= waiter.ahead &&
         2 * longest_wait <= waiter.waited;
}

MoveChoice choose_move(std::span<const Candidate> workers, const Demand& demand,
                       const Waiter& waiter) {
  const Candidate& own = workers[waiter.worker];
  std::uint32_t loaded = 0;
  std::uint32_t pending = 0;
  for (const Candidate& worker : workers) {
    if (worker.load.is_available() && worker.is_holder()) ++(worker.is_loaded() ? loaded : pending);
  }
  // As for new requests, the copies at most double at a time.
  const bool may_add =
      loaded + pending < demand.copies_max && (!own.is_loaded() || pending < loaded);
  Soonest move;
  Soonest copy;
  for (WorkerId id = 0; id < workers.size(); ++id) {
    const Candidate& other = workers[id];
    if (id == waiter.worker || other.is_excluded || other.health.serving != Standing::kGood ||
        !has_shorter_queue(other.load, waiter, demand.now))
      continue;
    const std::size_t queue =
        other.load.waiting() + (has_full_batch(other, own.load, demand) ? 1 : 0);
    if (2 * queue > waiter.ahead || waiter.waited < cost_of_move(own, other, demand)) continue;
    const bool may_load =
        may_add && other.load.can_load() && other.health.loading == Standing::kGood;
    if (!other.is_holder() && !may_load) continue;
    const Soonest::Rank rank(!other.is_holder(), queue, other.load.requests);
    if (other.is_loaded() || !own.is_loaded()) {
      move.offer(id, rank);
    } else if (!other.is_holder() && demand.now >= other.load.copies_from) {
      copy.offer(id, rank);
    }
  }
  return {move.worker(), copy.worker()};
}

}  // namespace dynamod::gateway
