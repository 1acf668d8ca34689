// One pass counts the copies, and a second one compares the costs.
#include "protocol/placement/choice.h"

#include <algorithm>
#include <chrono>
#include <limits>

#include "base/seconds.h"
#include "protocol/placement/rendezvous.h"

namespace dynamod::placement {

namespace {

// A request's work also delays the requests after it.
constexpr double kWorkWeight = 4;
constexpr double kSecondsPerRequest = 0.03;
// Conversations stay where their prefixes are, so a worker that got many of them in a burst would
// keep its excess. Each request beyond this multiple of the mean, plus one, costs that much more.
constexpr double kCrowdedFactor = 1.1;
constexpr double kCrowdedMin = 6;  // fewer do not slow each other down
constexpr double kSecondsPerExcessRequest = 0.1;
constexpr double kSecondsPerLackingSlot = 2;
// A load stalls its worker's requests. Without this, a saturated fleet would spend its time on
// further copies.
constexpr double kStallWeight = 0.5;
// An adapter with this many requests on its chosen worker is hot. It gets another copy if each
// holder has twice the requests of some other worker, and kBusierBy more.
constexpr std::uint32_t kHotRequestsMin = 4;
constexpr std::uint32_t kBusierBy = 8;

bool is_holder(const Affinity& affinity) {
  return affinity.presence >= Presence::kDownloading;
}

bool can_load(const WorkerLoad& worker) {
  return worker.takes_loads && (worker.slots.host == 0 || worker.kept_adapters < worker.slots.host);
}

std::uint32_t lacking_slots(const WorkerLoad& worker, const Affinity& affinity,
                            const Demand& demand) {
  if (!demand.needs_batch_slot || affinity.requests > 0 || worker.slots.batch == 0) return 0;
  return std::max(worker.active_adapters + 1, worker.slots.batch) - worker.slots.batch;
}

// On the available workers.
struct CopyCounts {
  std::uint32_t loaded = 0;
  std::uint32_t pending = 0;
  std::uint32_t fewest_requests = UINT32_MAX;  // of a worker with a loaded copy
  std::uint32_t fewest_own = UINT32_MAX;       // of those, the ones for the copy
  double mean_requests = 0;
};

CopyCounts count_copies(std::span<const WorkerLoad> workers, std::span<const Affinity> affinities) {
  CopyCounts copies;
  std::uint64_t available = 0;
  std::uint64_t requests = 0;
  for (std::size_t index = 0; index < workers.size(); ++index) {
    if (!workers[index].is_available) continue;
    ++available;
    requests += workers[index].requests;
    if (!is_holder(affinities[index])) continue;
    if (affinities[index].presence != Presence::kLoaded) {
      ++copies.pending;
      continue;
    }
    ++copies.loaded;
    copies.fewest_own = std::min(copies.fewest_own, affinities[index].requests);
    copies.fewest_requests = std::min(copies.fewest_requests, workers[index].requests);
  }
  if (available > 0)
    copies.mean_requests = static_cast<double>(requests) / static_cast<double>(available);
  return copies;
}

bool may_take_request(Presence presence, const CopyCounts& copies) {
  if (presence == Presence::kAbsent) return copies.loaded + copies.pending == 0;
  return presence != Presence::kDownloading || copies.loaded == 0;
}

// A further copy of a hot adapter will serve about as many requests as each copy has now, so one
// request bears only its part of the download, the load and the `stall`. Returns the rest.
double amortized(const WorkerLoad& worker, const Affinity& affinity, const Demand& demand,
                 double stall, const CopyCounts& copies) {
  if (copies.fewest_own < kHotRequestsMin) return 0;
  Affinity loaded = affinity;
  loaded.presence = Presence::kLoaded;
  const double once = stall + cost_of(worker, affinity, demand) - cost_of(worker, loaded, demand);
  return once - (once / copies.fewest_own);
}

// The worker with the least value so far.
class Least {
 public:
  // Both outlive it.
  Least(std::span<const WorkerLoad> workers, const Demand& demand)
      : workers_(workers), demand_(demand) {}

  void offer(std::size_t index, double value) {
    if (value > value_ || (value == value_ && tie_rank(index) < tie_rank(index_))) return;
    index_ = index;
    value_ = value;
  }

  [[nodiscard]] std::optional<std::size_t> worker() const {
    return value_ < kNone ? std::optional(index_) : std::nullopt;
  }

  [[nodiscard]] double value() const { return value_; }

 private:
  static constexpr double kNone = std::numeric_limits<double>::infinity();

  // The higher one wins. The difference wraps around before the turn, which puts those last.
  [[nodiscard]] std::uint64_t tie_rank(std::size_t index) const {
    if (demand_.key == 0) return ~(index - demand_.turn);
    return rendezvous_score(demand_.key, workers_[index].key);
  }

  std::span<const WorkerLoad> workers_;
  const Demand& demand_;
  std::size_t index_ = 0;
  double value_ = kNone;
};

}  // namespace

Duration work_of(const WorkerLoad& worker, const Affinity& affinity, const Demand& demand) {
  const std::uint64_t cached = std::min<std::uint64_t>(affinity.cached_bytes, demand.prompt_bytes);
  const Duration load = is_holder(affinity) ? Duration::zero() : worker.speeds.load;
  return prefill_time(demand.prompt_bytes - cached, worker.speeds) + load;
}

double cost_of(const WorkerLoad& worker, const Affinity& affinity, const Demand& demand) {
  Duration wait = -affinity.bonus;
  if (affinity.presence == Presence::kAbsent || affinity.presence == Presence::kDownloading) {
    wait += worker.speeds.download;
  }
  if (worker.requests > 0 && worker.queue_end > demand.now) wait += worker.queue_end - demand.now;
  return to_seconds(wait) + (kWorkWeight * to_seconds(work_of(worker, affinity, demand))) +
         (kSecondsPerRequest * worker.requests) +
         (kSecondsPerLackingSlot * lacking_slots(worker, affinity, demand));
}

std::optional<Choice> choose_worker(std::span<const WorkerLoad> workers,
                                    std::span<const Affinity> affinities, const Demand& demand) {
  DYN_ASSERT(workers.size() == affinities.size());
  const CopyCounts copies = count_copies(workers, affinities);
  const bool may_add = copies.loaded + copies.pending < demand.copies_max;
  // The copies at most double at a time.
  const bool may_copy = may_add && copies.pending < copies.loaded;
  const bool may_be_hot = may_copy && copies.fewest_requests >= kBusierBy;
  const double crowded_above = std::max((kCrowdedFactor * copies.mean_requests) + 1, kCrowdedMin);
  Least cheapest(workers, demand);
  Least cheapest_copy(workers, demand);
  Least idlest_copy(workers, demand);
  for (std::size_t index = 0; index < workers.size(); ++index) {
    const WorkerLoad& worker = workers[index];
    const Affinity& affinity = affinities[index];
    if (!worker.is_available || !(is_holder(affinity) || (may_add && can_load(worker)))) continue;
    const bool stalls = copies.loaded > 0 && !is_holder(affinity);
    const double stall =
        stalls ? kStallWeight * worker.requests * to_seconds(worker.speeds.load) : 0;
    const double excess = std::max(worker.requests - crowded_above, 0.0);
    const double cost =
        cost_of(worker, affinity, demand) + stall + (kSecondsPerExcessRequest * excess);
    if (may_take_request(affinity.presence, copies)) cheapest.offer(index, cost);
    if (!may_copy || is_holder(affinity) || demand.now < worker.copies_from) continue;
    cheapest_copy.offer(index, cost - amortized(worker, affinity, demand, stall, copies));
    if (may_be_hot && lacking_slots(worker, affinity, demand) == 0) {
      idlest_copy.offer(index, worker.requests);
    }
  }
  const std::optional<std::size_t> worker = cheapest.worker();
  if (!worker) return std::nullopt;
  const Affinity& chosen = affinities[*worker];
  Choice choice{.worker = *worker, .adds_copy = !is_holder(chosen)};
  if (choice.adds_copy) return choice;
  if (copies.pending == 0 && cheapest_copy.value() < cheapest.value()) {
    choice.background_copy = cheapest_copy.worker();
  } else if (chosen.requests >= kHotRequestsMin &&
             copies.fewest_requests >= (2 * idlest_copy.value()) + kBusierBy) {
    choice.background_copy = idlest_copy.worker();
  }
  return choice;
}

}  // namespace dynamod::placement
