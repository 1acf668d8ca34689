// Placing the copies that requests need, and the task that evicts.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "agent/adapter_record.h"
#include "agent/copies/engine_slots.h"
#include "agent/copies/eviction.h"
#include "base/wait_for.h"

namespace dynamod::agent {

namespace {

// Without --host-slots, so that requests cannot fill the engine's memory without any limit.
constexpr std::size_t kSparesMaxDefault = 1024;
constexpr Duration kBudgetRecheck = std::chrono::milliseconds(50);
// So that a steady arrival of small tenants cannot hold up a load forever.
constexpr unsigned kYieldsMax = 8;
// A wait for a name outlasts the pause between two calls of the operator.
constexpr Duration kNameWaitGrace = std::chrono::milliseconds(500);
// A load waits no longer for the batch to catch up, because busy adapters may never become idle.
constexpr Duration kLoadPaceLimit = std::chrono::seconds(2);

std::unexpected<EngineSlots::Unplaced> not_placed(placement::Refusal::Cause cause,
                                                  std::string why) {
  return std::unexpected(EngineSlots::Unplaced{{Error::Kind::kConflict, std::move(why)}, cause});
}

// Keeps an element in a set while it exists.
template <class T>
class Membership {
 public:
  Membership(std::set<const T*>& set, const T* element) : set_(set), element_(element) {
    set_.insert(element_);
  }

  Membership(const Membership&) = delete;
  Membership& operator=(const Membership&) = delete;

  ~Membership() { set_.erase(element_); }

 private:
  std::set<const T*>& set_;
  const T* element_;
};

}  // namespace

std::size_t EngineSlots::capacity() const {
  return slots_.host > 0 ? slots_.host : table_.kept_count() + kSparesMaxDefault;
}

// Behind a frontend, requests bypass the agent, and show only as an unload that waits for them.
bool EngineSlots::has_busy_spare() const {
  const SteadyTime now = services_.clock.now();
  return std::ranges::any_of(table_.spares(), [this, now](const auto& entry) {
    const Resident& spare = *entry.second;
    if (spare.state == ResidentState::kUnloading) return traits_.has_frontend;
    return spare.state == ResidentState::kLoaded &&
           (spare.leases > 0 || now < spare.reserved_until);
  });
}

// Under an unchanged name, an unwanted resident may be in the way of a kept load.
ResidentPtr EngineSlots::reusable(const Resident& wanted) const {
  const ResidentPtr same = table_.find(wanted.engine_name);
  if (!same || same->weights != wanted.weights) return nullptr;
  const bool is_revivable =
      naming_ == Naming::kVersioned && same->state == ResidentState::kLoaded && !same->is_closed;
  return same->is_open() || is_revivable ? same : nullptr;
}

EngineSlots::Placed EngineSlots::reuse(const ResidentPtr& resident) {
  if (resident->role == Role::kUnwanted) table_.apply(resident, ResidentEvent::kDemanded);
  return {resident, table_.pin(resident)};
}

// The residents that cannot be in the engine together with `wanted`.
std::vector<ResidentPtr> EngineSlots::rivals(const Resident& wanted,
                                             const ResidentTable::Residents& among) const {
  std::vector<ResidentPtr> found;
  const auto same = among.find(wanted.engine_name);
  if (same != among.end() && same->second->weights != wanted.weights) found.push_back(same->second);
  if (wanted.slug.empty() && !wanted.lora_id) return found;
  for (const auto& [engine_name, other] : among) {
    const bool collides = (!wanted.slug.empty() && other->slug == wanted.slug) ||
                          (wanted.lora_id && other->lora_id == wanted.lora_id);
    if (collides && engine_name != wanted.engine_name) found.push_back(other);
  }
  return found;
}

// The name is awaited before a turn is taken, so that this wait holds up no other load. Another
// load may take the name during the wait for a slot, which starts the loop again.
Task<EngineSlots::PlaceResult> EngineSlots::place(Demand demand) {
  Resident wanted = describe(demand.name, std::move(demand.weights));
  wanted.tenant = std::move(demand.tenant);
  const SteadyTime deadline = services_.clock.now() + kSlotWaitLimit;
  Step step = Step::kWaitForName;
  while (step == Step::kWaitForName) {
    step = co_await wait_for_name(wanted, demand.waiters, deadline);
    if (step != Step::kWaitForSlot && step != Step::kLoad) break;
    step = co_await wait_for_slot(wanted, demand.version.uid, demand.waiters);
    std::optional<PlaceResult> placed;
    if (step == Step::kLoad) {
      demand.on_turn();
      placed = co_await load_spare(wanted, demand.version);
    }
    turns_.advance();
    turn_ended_.notify_all();
    if (placed) co_return *std::move(placed);
  }
  if (step == Step::kReuse) co_return reuse(reusable(wanted));
  if (step == Step::kRefuse) {
    co_return not_placed(placement::Refusal::Cause::kSlotsKept,
                         "kept copies take all its host slots, or the adapter's name");
  }
  co_return not_placed(placement::Refusal::Cause::kSlotsBusy,
                       "its slots are busy with requests for other adapters");
}

// The sweep keeps the rivals of `wanted` closed meanwhile. Returns kWaitForName if it gives up.
Task<EngineSlots::Step> EngineSlots::wait_for_name(Resident wanted, LoadWaitersPtr waiters,
                                                   SteadyTime deadline) {
  Clock& clock = services_.clock;
  Step step = Step::kWaitForName;
  const auto is_name_free = [this, &step, &wanted] {
    step = next_step(wanted);
    return step != Step::kWaitForName;
  };
  if (is_name_free()) co_return step;
  {
    const Membership waiting(awaiting_name_, &std::as_const(wanted));
    table_.notify();
    do {
      (void)co_await wait_for(clock, table_.changed(), kNameWaitGrace, is_name_free);
    } while (step == Step::kWaitForName && (clock.now() < deadline || waiters->requests > 0) &&
             (!waiters->empty() || clock.now() < waiters->last_left_at + kNameWaitGrace));
  }
  table_.notify();
  co_return step;
}

// Decides the next step, and also dismisses idle spare rivals. That cannot be undone, so a busy one
// is only closed.
EngineSlots::Step EngineSlots::next_step(const Resident& wanted) {
  if (reusable(wanted)) return Step::kReuse;
  if (naming_ == Naming::kUnchanged && table_.find_kept(wanted.name) != nullptr) {
    return Step::kRefuse;
  }
  const std::vector<ResidentPtr> in_the_way = rivals(wanted, table_.all());
  const auto is_kept = [](const ResidentPtr& rival) { return rival->role == Role::kKept; };
  if (!has_spare_slots() || std::ranges::any_of(in_the_way, is_kept)) return Step::kRefuse;
  for (const ResidentPtr& rival : in_the_way) {
    if (rival->leases == 0 && rival->state != ResidentState::kLoading)
      table_.apply(rival, ResidentEvent::kDismissed);
  }
  if (!in_the_way.empty() || table_.find(wanted.engine_name)) return Step::kWaitForName;
  const bool may_load =
      table_.all().size() < capacity() && budget_.available(services_.clock.now()) > 0;
  return may_load ? Step::kLoad : Step::kWaitForSlot;
}

void EngineSlots::set_wants_slot(bool wants_slot) {
  if (std::exchange(wants_slot_, wants_slot) == wants_slot) return;
  if (!wants_slot) short_since_.reset();
  table_.notify();
}

std::vector<const Resident*> EngineSlots::spare_views() const {
  std::vector<const Resident*> views;
  views.reserve(table_.spares().size());
  for (const auto& [engine_name, spare] : table_.spares()) views.push_back(spare.get());
  return views;
}

std::optional<LoadTurns::Turn> EngineSlots::turn_of_other_tenant() const {
  return turns_.first_waiting(
      [this](const std::string& tenant) { return tenant != current_.tenant; });
}

// The load that waits for a slot lets a tenant with fewer copies pass. It also lets one pass that
// may have an idle copy's slot; but only once, or two such loads would yield to each other.
std::optional<LoadTurns::Turn> EngineSlots::turn_to_yield_to() const {
  const std::optional<LoadTurns::Turn> other = turn_of_other_tenant();
  if (!other || current_.yields == kYieldsMax) return std::nullopt;
  if (current_.yields == 0 && spares_idle_copy_) return other;
  TenantCopies copies = count_tenant_copies(spare_views(), services_.clock.now());
  const std::size_t own = current_.tenant.empty() ? SIZE_MAX : copies[current_.tenant];
  return turns_.first_waiting([&copies, own](const std::string& tenant) {
    return !tenant.empty() && copies[tenant] < own;
  });
}

// Returns whether one tenant's many loads have got far ahead of the batch slots. vLLM keeps an
// unloaded adapter in its memory, and makes room by dropping the least recently used one. That
// would be a copy that has waited long for its first batch slot, and it would then be read a second
// time.
bool EngineSlots::is_ahead_of_batch() const {
  if (slots_.batch == 0 || slots_.host <= slots_.batch || table_.all().size() < capacity())
    return false;
  const std::size_t lead = (slots_.host - slots_.batch + 2) / 3;
  if (awaiting_slot_.size() <= lead || services_.clock.now() - current_.since >= kLoadPaceLimit ||
      current_.yields > 0 || turn_of_other_tenant())
    return false;
  const auto is_busy = [](const auto& entry) { return entry.second->leases > 0; };
  return std::cmp_greater_equal(std::ranges::count_if(table_.spares(), is_busy),
                                slots_.batch + lead);
}

// Returns whether the load whose turn it is has no client, while a later one has.
bool EngineSlots::delays_requests() const {
  const auto has_requests = [](const LoadWaiters* other) { return other->requests > 0; };
  return current_.waiters->requests == 0 && std::ranges::any_of(awaiting_slot_, has_requests);
}

// Returns whether the load whose turn it is should stop waiting. A trial waits briefly for an idle
// slot, unless that would delay a request.
bool EngineSlots::should_give_up() const {
  if (current_.waiters->requests > 0) return false;
  const Duration waited = services_.clock.now() - current_.since;
  if (waited >= kSlotWaitLimit) return true;
  return lacks_idle_slot_ &&
         (current_.waiters->empty() || waited >= kTrialSlotWaitLimit || delays_requests());
}

// Takes a turn, which the caller must end. Returns kWaitForSlot if it gives up.
Task<EngineSlots::Step> EngineSlots::wait_for_slot(Resident wanted, std::string uid,
                                                   LoadWaitersPtr waiters) {
  Clock& clock = services_.clock;
  const Membership waiting(awaiting_slot_, waiters.get());
  const LoadTurns::Turn turn = turns_.take(wanted.tenant);
  std::optional<SteadyTime> since;
  for (unsigned yields = 0;; ++yields) {
    while (!turns_.is_current(turn)) co_await turn_ended_.wait();
    if (!since) since = clock.now();
    current_ = {uid, wanted.tenant, *since, yields, waiters};
    spares_idle_copy_ = lacks_idle_slot_ = false;
    // A load stalls the engine, so one whose requests have left or moved is not worth a wait.
    if (waiters->empty() && delays_requests()) co_return Step::kWaitForSlot;
    Step step = Step::kWaitForSlot;
    std::optional<LoadTurns::Turn> passing;
    const auto is_decided = [this, &step, &wanted, &passing] {
      if (current_.waiters->requests > 0 && is_ahead_of_batch()) return false;
      step = next_step(wanted);
      passing = step == Step::kWaitForSlot ? turn_to_yield_to() : std::nullopt;
      if (step == Step::kWaitForSlot) set_wants_slot(true);
      return step != Step::kWaitForSlot || passing || should_give_up();
    };
    for (bool has_ended = false; !has_ended;) {
      has_ended = co_await wait_for(clock, table_.changed(), kBudgetRecheck, is_decided);
    }
    set_wants_slot(false);
    if (!passing) co_return step;
    turns_.yield_to(*passing, wanted.tenant);
    turn_ended_.notify_all();
  }
}

Task<EngineSlots::PlaceResult> EngineSlots::load_spare(Resident wanted,
                                                       placement::Version version) {
  const ResidentPtr resident = table_.add(wanted);
  Placed placed{resident, table_.pin(resident)};
  budget_.spend(services_.clock.now());
  if (naming_ == Naming::kUnchanged) {
    const Result<> marked = co_await demand_names_.add(wanted.name, version);
    if (!marked) {
      forget(resident);
      co_return std::unexpected(Unplaced{marked.error(), placement::Refusal::Cause::kDiskFull});
    }
  }
  const Result<> loaded = co_await load_into_engine(resident);
  // A frontend can reach it now, even if no request is left for it.
  if (is_routed_by_name() && resident->state != ResidentState::kGone) {
    table_.bind(version, resident);
  }
  if (loaded) co_return placed;
  if (resident->state == ResidentState::kUnknown) {
    demand_names_.expect_late_load(wanted.name);
    services_.holds.retain(wanted.weights.digest, kLateLoadLimit);
  }
  co_return std::unexpected(Unplaced{loaded.error()});
}

// If the room comes only later, a copy that is still in demand would be back by then.
Task<bool> EngineSlots::give_way() {
  const SteadyTime now = services_.clock.now();
  const bool is_immediate = lingers() == Duration::zero();
  ResidentPtr oldest;
  for (const auto& [engine_name, spare] : table_.spares()) {
    const bool is_unused = spare->is_open() && spare->leases == 0 && now >= spare->reserved_until &&
                           (is_immediate || now - spare->last_used >= kReleasedIdleMax);
    if (is_unused && spare->role != Role::kSuperseded && !spare->weights.digest.empty() &&
        (!oldest || spare->use_order < oldest->use_order))
      oldest = spare;
  }
  if (!oldest) co_return false;
  table_.apply(oldest, ResidentEvent::kDismissed);
  if (!is_immediate) co_return false;
  const auto is_gone = [&oldest] { return oldest->state == ResidentState::kGone; };
  co_return co_await wait_for(services_.clock, table_.changed(), kUnloadPatience, is_gone);
}

Async<> EngineSlots::sweep_forever() {
  while (!has_listed_) co_await table_.changed().wait();
  for (;;) {
    const std::optional<Duration> recheck_after = sweep();
    if (!recheck_after) {
      co_await table_.changed().wait();
      continue;
    }
    const auto has_changed = [this, seen = table_.generation()] {
      return table_.generation() != seen;
    };
    (void)co_await wait_for(services_.clock, table_.changed(), *recheck_after, has_changed);
  }
}

SlotPressure EngineSlots::pressure(std::size_t excess, SteadyTime now) const {
  if (!wants_slot_) return {excess, now - short_since_.value_or(now), budget_.available(now)};
  return {.excess = excess,
          .lasted = now - std::min(current_.since, short_since_.value_or(now)),
          .unloads_max = budget_.available(now),
          .uid = current_.uid,
          .tenant = current_.tenant,
          .is_contested = current_.yields > 0 || turn_of_other_tenant(),
          .needs_idle_slot = current_.waiters->requests == 0};
}

std::optional<Duration> EngineSlots::sweep() {
  const SteadyTime now = services_.clock.now();
  const std::size_t needed = table_.all().size() + (wants_slot_ ? 1 : 0);
  const std::size_t excess = needed - std::min(needed, capacity());
  table_.set_short_of_slots(excess > 0);
  if (excess == 0 || table_.spares().empty()) {
    short_since_.reset();
  } else if (!short_since_) {
    short_since_ = now;
  }
  resident_metric_.set(static_cast<double>(table_.spares().size()));

  std::vector<ResidentPtr> spares;
  for (const auto& [engine_name, spare] : table_.spares()) spares.push_back(spare);
  const EvictionPlan plan = plan_evictions(spare_views(), pressure(excess, now), now);
  spares_idle_copy_ = plan.spares_idle_copy;
  lacks_idle_slot_ = plan.lacks_idle_slot;
  preempted_.clear();
  for (const std::size_t index : plan.preempt) preempted_.insert(spares[index]->serial);
  for (const std::size_t index : plan.evict) {
    budget_.spend(now);
    table_.apply(spares[index], ResidentEvent::kUnloadBegan);
    tasks_.spawn("evict an adapter", evict(spares[index]));
  }
  std::set<ResidentPtr> closed;
  for (const std::size_t index : plan.close) closed.insert(spares[index]);
  for (const Resident* wanted : awaiting_name_) {
    for (const ResidentPtr& rival : rivals(*wanted, table_.spares())) closed.insert(rival);
  }
  for (const ResidentPtr& spare : spares) {
    table_.apply(spare, closed.contains(spare) ? ResidentEvent::kClosed : ResidentEvent::kOpened);
  }
  return plan.recheck_after;
}

Async<> EngineSlots::evict(ResidentPtr resident) {
  const Result<> unloaded = co_await services_.engine.unload(resident->engine_name);
  note_call(resident->engine_name);
  if (unloaded) {
    services_.log.debug("Evicted LoRA", {{"lora", resident->name}});
    evictions_metric_.add();
    forget(resident);
    co_return Result<>();
  }
  if (unloaded.error().kind != Error::Kind::kUnavailable) {  // the poll reports that one
    services_.log.warning("Could not evict LoRA; will retry",
                          {{"lora", resident->name}, {"error", unloaded.error().message}});
  }
  table_.apply(resident, ResidentEvent::kUnanswered);
  co_return Result<>();
}

}  // namespace dynamod::agent
