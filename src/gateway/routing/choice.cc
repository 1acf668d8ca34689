#include "gateway/routing/choice.h"

#include <algorithm>
#include <limits>

#include "base/seconds.h"
#include "protocol/placement/rendezvous.h"

namespace dynamod::gateway {

namespace {

using Candidates = std::span<const Candidate>;

// A request's work also delays the requests after it.
constexpr int kWorkWeight = 4;
constexpr double kSecondsPerRequest = 0.015;
// A load that only leads to a shorter wait for a slot rarely pays, so most of the cost is fixed.
constexpr double kSecondsPerLastSlot = 3;
constexpr double kSecondsPerLackingSlot = 0.3;
// A load stalls its worker's requests. Without this, a saturated fleet would spend its time on
// further copies.
constexpr double kStallWeight = 0.5;
// An adapter with this many requests on each of its copies is hot.
constexpr std::uint32_t kHotRequestsMin = 4;

// The workers that one pass compares.
struct Filter {
  [[nodiscard]] bool admits(const Candidate& worker) const {
    return !worker.is_excluded && worker.health.serving <= worst;
  }

  // Files on a disk need no store, so the worker's failed downloads do not matter for them.
  [[nodiscard]] bool may_load(const Candidate& worker) const {
    return worker.load.can_load() && (needs_files ? worker.affinity.presence == Presence::kOnDisk
                                                  : worker.health.loading <= worst);
  }

  Standing worst = Standing::kGood;
  bool needs_files = false;
  bool takes_detours = false;
};

bool takes_slot(const Candidate& worker, const Demand& demand) {
  return demand.needs_batch_slot && worker.affinity.requests == 0 && worker.load.slots.batch > 0;
}

std::uint32_t lacking_slots(const Candidate& worker, const Demand& demand) {
  const std::uint32_t batch = worker.load.slots.batch;
  return takes_slot(worker, demand) ? std::max(worker.load.active_adapters + 1, batch) - batch : 0;
}

// Totals over the available workers that a filter admits.
struct CopyCounts {
  std::uint32_t loaded = 0;
  std::uint32_t pending = 0;
  std::uint32_t startable = 0;  // This many loaded copies have a batch slot, or can get one now.
  std::uint32_t fewest_own = UINT32_MAX;  // No loaded copy has fewer requests.
};

CopyCounts count_copies(Candidates workers, const Demand& demand, const Filter& filter) {
  CopyCounts copies;
  for (const Candidate& worker : workers) {
    if (!worker.is_holder() || !worker.load.is_available() || !filter.admits(worker)) continue;
    if (!worker.is_loaded()) {
      ++copies.pending;
      continue;
    }
    ++copies.loaded;
    if (lacking_slots(worker, demand) == 0) ++copies.startable;
    copies.fewest_own = std::min(copies.fewest_own, worker.affinity.requests);
  }
  return copies;
}

// How many copies the admitted workers may have. An avoided holder may be healthy, so its copy
// counts. But not if it has failed this request, or no other worker could show whose fault that is.
std::uint32_t copies_allowed(Candidates workers, const Filter& filter, std::uint32_t copies_max) {
  std::uint32_t failing = 0;
  for (const Candidate& worker : workers) {
    if (worker.health.serving != Standing::kAvoided) continue;
    if (!worker.load.is_available() || !worker.is_holder()) continue;
    const bool counts = worker.is_excluded ? worker.health.is_busy : !filter.admits(worker);
    if (counts && copies_max > 0) --copies_max;
    if (!worker.health.is_busy) ++failing;
  }
  return failing >= kFailingCopiesMax ? 0 : copies_max;
}

// On a full worker the copy evicts another, which will be loaded again.
double further_copy_cost(const Candidate& worker) {
  const double load = to_seconds(worker.load.speeds.load);
  const double stall = kStallWeight * worker.load.requests * load;
  return worker.is_full ? (2 * stall) + (kWorkWeight * load) : stall;
}

// An adapter that runs on two workers takes two batch slots. A slot's price rises as its worker
// runs out of them, so an adapter's requests spread over an idle fleet, and gather in a full one.
double slot_price(const Candidate& worker, const Demand& demand) {
  if (!takes_slot(worker, demand)) return 0;
  if (const std::uint32_t lacking = lacking_slots(worker, demand); lacking > 0)
    return kSecondsPerLastSlot + (kSecondsPerLackingSlot * lacking);
  const double slots = worker.load.slots.batch;
  const double taken = worker.load.active_adapters;
  return kSecondsPerLastSlot * taken / (slots * (slots - taken));
}

// This is cost_of(), which runs for every worker.
[[gnu::always_inline]] inline double own_cost(const Candidate& worker, const Demand& demand) {
  const WorkerLoad& load = worker.load;
  const Presence presence = worker.affinity.presence;
  Duration time = -worker.affinity.bonus;
  if (presence == Presence::kAbsent || presence == Presence::kDownloading)
    time += load.speeds.download;
  if (load.requests > 0) time += std::max(load.queue_end, demand.now) - demand.now;
  time += kWorkWeight * work_of(worker, demand);
  return (to_seconds(Duration(1)) * static_cast<double>(time.count())) +
         (kSecondsPerRequest * load.requests) + slot_price(worker, demand);
}

bool may_take_request(Presence presence, const CopyCounts& copies) {
  if (presence == Presence::kAbsent) return copies.loaded + copies.pending == 0;
  return presence != Presence::kDownloading || copies.loaded == 0;
}

// A download is a remedy only for the lack of a batch slot, and only on a worker that has one.
bool offers_detour(const Candidate& worker, const Demand& demand, const CopyCounts& copies) {
  return copies.loaded > 0 && copies.startable == 0 && lacking_slots(worker, demand) == 0 &&
         demand.now >= worker.load.copies_from && (worker.is_holder() || copies.pending == 0);
}

// A further copy of a hot adapter will serve about as many requests as each copy has now, so one
// request bears only its part of the download, the load and the `stall`. Returns the rest.
double amortized(const Candidate& worker, const Demand& demand, double stall,
                 const CopyCounts& copies) {
  if (copies.fewest_own < kHotRequestsMin) return 0;
  Candidate loaded = worker;
  loaded.affinity.presence = Presence::kLoaded;
  const double once = stall + cost_of(worker, demand) - cost_of(loaded, demand);
  return once - (once / copies.fewest_own);
}

// The worker with the least value so far.
class Least {
 public:
  // Both outlive it.
  Least(Candidates workers, const Demand& demand) : workers_(workers), demand_(demand) {}

  void offer(WorkerId id, double value) {
    if (value > value_ || (value == value_ && tie_rank(id) < tie_rank(id_))) return;
    id_ = id;
    value_ = value;
  }

  [[nodiscard]] std::optional<WorkerId> worker() const {
    return value_ < kNone ? std::optional(id_) : std::nullopt;
  }

  [[nodiscard]] double value() const { return value_; }

 private:
  static constexpr double kNone = std::numeric_limits<double>::infinity();

  // The higher one wins. The difference wraps around before the turn, which puts those last.
  [[nodiscard]] std::uint64_t tie_rank(WorkerId id) const {
    if (demand_.key == 0) return ~(id - demand_.turn);
    return placement::rendezvous_score(demand_.key, workers_[id].load.key);
  }

  Candidates workers_;
  const Demand& demand_;
  WorkerId id_ = 0;
  double value_ = kNone;
};

// One pass finds two workers: the cheapest for the request, and the cheapest for a further copy.
// They differ because a request should not wait for a download while a loaded copy can start it,
// although later requests may gain from that download.
std::optional<Choice> cheapest_available(Candidates workers, const Demand& demand,
                                         const Filter& filter, const CopyCounts& copies) {
  const bool may_add =
      copies.loaded + copies.pending < copies_allowed(workers, filter, demand.copies_max);
  const bool may_copy = may_add && copies.loaded > 0 && copies.pending == 0;
  Least cheapest(workers, demand);
  Least cheapest_copy(workers, demand);
  for (WorkerId id = 0; id < workers.size(); ++id) {
    const Candidate& worker = workers[id];
    const WorkerLoad& load = worker.load;
    if (!load.is_available() || !filter.admits(worker)) continue;
    if (!worker.is_holder() && !(may_add && filter.may_load(worker))) continue;
    const bool stalls = copies.loaded > 0 && !worker.is_holder();
    const double stall = stalls ? further_copy_cost(worker) : 0;
    const double cost = own_cost(worker, demand) + stall;
    if (may_take_request(worker.affinity.presence, copies) ||
        (filter.takes_detours && offers_detour(worker, demand, copies)))
      cheapest.offer(id, cost);
    if (!may_copy || worker.is_holder() || demand.now < load.copies_from) continue;
    cheapest_copy.offer(id, cost - amortized(worker, demand, stall, copies));
  }
  const std::optional<WorkerId> id = cheapest.worker();
  if (!id) return std::nullopt;
  Choice choice{.worker = *id,
                .adds_copy = !workers[*id].is_holder(),
                .is_detour = !may_take_request(workers[*id].affinity.presence, copies)};
  if (!choice.adds_copy && cheapest_copy.value() < cheapest.value())
    choice.background_copy = cheapest_copy.worker();
  return choice;
}

// Falls back to a leaving worker if no other can serve, or while the replacement is still loading.
// The first request goes to the replacement, because that is what starts its load.
std::optional<Choice> choose_within(Candidates workers, const Demand& demand,
                                    const Filter& filter) {
  const CopyCounts copies = count_copies(workers, demand, filter);
  const std::optional<Choice> choice = cheapest_available(workers, demand, filter, copies);
  const bool is_replacement_loading = copies.loaded == 0 && copies.pending > 0;
  if (choice && !is_replacement_loading) return choice;
  std::optional<WorkerId> leaving;
  for (WorkerId id = 0; id < workers.size(); ++id) {
    const Candidate& worker = workers[id];
    if (worker.load.availability != Availability::kLeaving) continue;
    if (!worker.is_loaded() || !filter.admits(worker)) continue;
    if (!leaving || worker.load.requests < workers[*leaving].load.requests) leaving = id;
  }
  return leaving ? Choice{.worker = *leaving} : choice;
}

}  // namespace

Duration work_of(const Candidate& worker, const Demand& demand) {
  const placement::Speeds& speeds = worker.load.speeds;
  const auto cached = std::min<std::uint64_t>(worker.affinity.cached_bytes, demand.prompt_bytes);
  return placement::prefill_time(demand.prompt_bytes - cached, speeds) +
         (worker.is_holder() ? Duration::zero() : speeds.load);
}

double cost_of(const Candidate& worker, const Demand& demand) {
  return own_cost(worker, demand);
}

std::optional<Choice> choose(Candidates workers, const Demand& demand,
                             const Preferences& preferences) {
  // The cost prefers warm caches, so by itself it might never test a worker's return.
  const auto trial = std::ranges::find_if(workers, [](const Candidate& worker) {
    return worker.health.is_trial_due && !worker.is_excluded && worker.load.is_available() &&
           worker.is_loaded();
  });
  if (trial != workers.end()) return Choice{static_cast<WorkerId>(trial - workers.begin())};
  using enum Standing;
  std::optional<Choice> choice;
  for (const Standing standing : {kGood, kAvoided, kNoLoads, kExcluded, kSuspect}) {
    if (choice || standing > preferences.worst) break;
    if (preferences.prefers_files)
      choice = choose_within(workers, demand, {.worst = standing, .needs_files = true});
    const bool takes_detours = preferences.takes_detours && standing == kGood;
    if (!choice)
      choice = choose_within(workers, demand, {.worst = standing, .takes_detours = takes_detours});
    if (choice && (standing != kGood || preferences.prefers_files)) choice->background_copy.reset();
  }
  return choice;
}

}  // namespace dynamod::gateway
