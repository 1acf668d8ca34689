#include "gateway/routing/balancer.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

#include "gateway/routing/choice.h"
#include "gateway/routing/moves.h"
#include "protocol/placement/queue/fair_queue.h"

namespace dynamod::gateway {

namespace {

// A burst that an engine starts all at once is no backlog, and shows progress only once.
constexpr std::uint32_t kProgressSeenMin = 2;

// The speeds are medians over adapters of all sizes, so a healthy load may well take longer.
Duration detour_limit(const placement::Speeds& speeds) {
  return std::chrono::seconds(1) + (2 * (speeds.download + speeds.load));
}

bool has_failed_copy(std::span<const Candidate> workers, SteadyTime now) {
  return std::ranges::any_of(workers, [now](const Candidate& worker) {
    return worker.held != nullptr && now < worker.held->copies_from;
  });
}

// Leaves out all but the first `ahead` of the worker's `waiting` requests.
void shorten_queue(WorkerLoad& load, Duration::rep ahead, Duration::rep waiting, SteadyTime now) {
  load.queue_end = now + (std::max(load.queue_end - now, Duration::zero()) / waiting * ahead);
  load.requests -= static_cast<std::uint32_t>(waiting - ahead);
}

}  // namespace

std::optional<WorkerRoute> Balancer::route(const Wanted& wanted, const Constraints& constraints) {
  candidates_ = fleet_.candidates(wanted, constraints);
  const Demand demand = demand_of(wanted, constraints.now);
  Preferences preferences = constraints.preferences;
  std::optional<Choice> choice = choose(candidates_, demand, preferences);
  if (choice && choice->is_detour && has_failed_copy(candidates_, demand.now)) {
    preferences.takes_detours = false;
    choice = choose(candidates_, demand, preferences);
  }
  if (!choice) return std::nullopt;
  return open(*choice, wanted, demand);
}

Balancer::Relief Balancer::relieve(WorkerRoute& route, const Wanted& wanted, Duration waited,
                                   std::span<const WorkerId> left, Constraints constraints) {
  const Waiter waiter{route.worker, fleet_.place_in_queue(route), waited};
  const WorkerLoad& own = fleet_.load(route.worker);
  if (!own.is_stopping)
    constraints.excluded.insert(constraints.excluded.end(), left.begin(), left.end());
  if (own.is_stopping || own.is_suspect) {
    constraints.excluded.push_back(route.worker);
    return {.move = take_over(wanted, std::move(constraints))};
  }
  bool has_chance = false;
  for (WorkerId id = 0; id < fleet_.size() && !has_chance; ++id)
    has_chance = id != route.worker && has_shorter_queue(fleet_.load(id), waiter, constraints.now);
  if (!has_chance) return {};
  constraints.preferences = {.caution = Caution::kAfterFailure};
  candidates_ = fleet_.candidates(wanted, constraints);
  const Demand demand = demand_of(wanted, constraints.now);
  const MoveChoice choice = choose_move(candidates_, demand, waiter);
  Relief relief{.background_copy =
                    background_copy({route.worker, false, choice.background_copy}, demand.now)};
  if (const std::optional<WorkerId> id = choice.worker)
    relief.move = open({*id, !candidates_[*id].is_holder()}, wanted, demand);
  return relief;
}

// Chooses as for a new request, among the workers that will stay and have room in their queues.
std::optional<WorkerRoute> Balancer::take_over(const Wanted& wanted, Constraints constraints) {
  const std::size_t excluded = constraints.excluded.size();
  for (WorkerId id = 0; id < fleet_.size(); ++id) {
    const WorkerLoad& load = fleet_.load(id);
    if (!load.is_available() || load.is_suspect || load.waiting() >= placement::kQueuedRequestsMax)
      constraints.excluded.push_back(id);
  }
  if (constraints.excluded.size() - excluded == fleet_.size()) return std::nullopt;
  constraints.preferences = {.worst = Standing::kAvoided, .caution = Caution::kAfterFailure};
  return route(wanted, constraints);
}

// Repeats the choice as if the request had not been sent. It copies the candidates, so that its own
// worker's queue can be shortened to the requests that are ahead of it.
Balancer::Relief Balancer::reconsider(WorkerRoute& route, const Wanted& wanted,
                                      Constraints constraints) {
  const auto& [tickets, first_tokens] = fleet_.backlog(route.worker);
  const auto ahead = std::ranges::lower_bound(tickets, route.ticket) - tickets.begin();
  if (std::exchange(route.first_tokens_seen, first_tokens) == first_tokens ||
      ++route.progress_seen < kProgressSeenMin || std::cmp_less(ahead, kBacklogMin)) {
    return {};
  }
  constraints.preferences = {.worst = Standing::kGood, .caution = Caution::kAfterFailure};
  candidates_ = fleet_.candidates(wanted, constraints);
  std::vector<Candidate> copies(candidates_.begin(), candidates_.end());
  Candidate& own = copies[route.worker];
  if (!own.load.is_available() || !own.is_loaded() ||
      std::max(own.health.serving, own.health.loading) != Standing::kGood) {
    return {};
  }
  const Demand demand = demand_of(wanted, constraints.now);
  shorten_queue(own.load, ahead, std::ssize(tickets), demand.now);
  own.affinity.bonus += kMoveGainMin;
  const std::optional<Choice> better = choose(copies, demand, constraints.preferences);
  if (!better) return {};
  const Candidate& other = copies[better->worker];
  if (better->adds_copy) {
    if (demand.now < other.load.copies_from) return {};
    return {.background_copy = better->worker};
  }
  Relief relief{.background_copy = background_copy(*better, demand.now)};
  if (&other != &own && other.is_loaded()) relief.move = open(*better, wanted, demand);
  return relief;
}

bool Balancer::is_stranded_on(WorkerId id, const Wanted& wanted, SteadyTime now) {
  candidates_ = fleet_.candidates(wanted, {.now = now});
  const Demand demand = demand_of(wanted, now);
  const Candidate& own = candidates_[id];
  const bool may_load = own.load.can_load() && demand.copies_max > 0;
  if (!own.load.is_usable() || (!own.is_excluded && (own.is_holder() || may_load))) return false;
  // An update replaces the kept copies of other versions, one worker after another.
  for (const auto& [uid, held] : fleet_.versions_of(wanted.version.uid)) {
    const auto copy = std::ranges::find(held.copies, id, &HeldCopy::worker);
    if (copy == held.copies.end()) continue;
    if (copy->is_kept || copy->state == placement::CopyState::kLoading) return false;
  }
  return choose(candidates_, demand).has_value();
}

Demand Balancer::demand_of(const Wanted& wanted, SteadyTime now) const {
  const placement::Prompt& prompt = *wanted.prompt;
  Demand demand = wanted.demand;
  demand.prompt_bytes = prompt.size_bytes;
  demand.now = now;
  if (wanted.holders == Holders::kLoadedOnly) demand.copies_max = 0;
  if (!wanted.is_base_model()) return demand;
  // Ties are broken by session or prefix, so that gateways agree before an agent has reported it.
  demand.key = prompt.session != 0 || prompt.blocks.empty() ? prompt.session : prompt.blocks[0];
  demand.turn = base_turn_;
  return demand;
}

std::optional<WorkerId> Balancer::background_copy(const Choice& choice, SteadyTime now) const {
  const HeldVersion* held = candidates_[choice.worker].held;
  return held != nullptr && now >= held->copies_from ? choice.background_copy : std::nullopt;
}

WorkerRoute Balancer::open(const Choice& choice, const Wanted& wanted, const Demand& demand) {
  const Candidate& worker = candidates_[choice.worker];
  if (wanted.is_base_model()) base_turn_ = choice.worker + 1;
  const bool has_backlog = fleet_.backlog(choice.worker).tickets.size() >= kBacklogMin;
  WorkerRoute route{.worker = choice.worker,
                    .adds_copy = choice.adds_copy,
                    .is_loading = !worker.is_loaded(),
                    .held = worker.held,
                    .background_copy = background_copy(choice, demand.now),
                    .is_backlog = wanted.is_movable && has_backlog};
  if (choice.is_detour) route.detour_limit = detour_limit(worker.load.speeds);
  return fleet_.open(route, wanted, work_of(worker, demand), demand.now);
}

}  // namespace dynamod::gateway
