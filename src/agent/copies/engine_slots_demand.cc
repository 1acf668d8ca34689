// Placing the copies that requests need, and the task that evicts.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "agent/adapter_record.h"
#include "agent/copies/engine_slots.h"
#include "agent/copies/eviction.h"
#include "agent/copies/wait.h"

namespace dynamod::agent {

namespace {

// Without --host-slots, so that requests cannot fill the engine's memory without any limit.
constexpr std::size_t kSparesMaxDefault = 1024;
constexpr Duration kBudgetRecheck = std::chrono::milliseconds(50);
// So that a steady arrival of small tenants cannot hold up a load forever.
constexpr unsigned kYieldsMax = 8;

}  // namespace

std::size_t EngineSlots::capacity() const {
  return slots_.host > 0 ? slots_.host : table_.kept_count() + kSparesMaxDefault;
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

Async<EngineSlots::Placed> EngineSlots::place(std::string name, placement::Version version,
                                              Weights weights, std::string tenant,
                                              std::function<void()> on_turn) {
  Clock& clock = services_.clock;
  Resident wanted = describe(name, std::move(weights));
  wanted.tenant = std::move(tenant);
  const SteadyTime deadline = clock.now() + kSlotWaitLimit;
  Step step = Step::kWaitForName;
  const auto is_name_free = [this, &step, &wanted] {
    step = next_step(wanted);
    return step != Step::kWaitForName;
  };
  while (step == Step::kWaitForName) {
    (void)co_await wait_for(clock, table_.changed(), deadline - clock.now(), is_name_free);
    if (step != Step::kWaitForSlot && step != Step::kLoad) break;
    step = co_await wait_for_slot(wanted, version.uid);
    std::optional<Result<Placed>> placed;
    if (step == Step::kLoad) {
      on_turn();
      placed = co_await load_spare(wanted, version);
    }
    turns_.advance();
    turn_ended_.notify_all();
    if (placed) co_return *std::move(placed);
  }
  if (step == Step::kReuse) co_return reuse(reusable(wanted));
  if (step == Step::kRefuse) {
    co_return fail(Error::Kind::kConflict,
                   "the copies that this worker keeps take all its slots, or the adapter's name");
  }
  co_return fail(Error::Kind::kConflict, "the slots of this worker have stayed busy");
}

// Also dismisses spare rivals. One that is loading first serves the requests that wait for it.
EngineSlots::Step EngineSlots::next_step(const Resident& wanted) {
  if (reusable(wanted)) return Step::kReuse;
  if (naming_ == Naming::kUnchanged && table_.find_kept(wanted.name) != nullptr) {
    return Step::kRefuse;
  }
  const std::vector<ResidentPtr> in_the_way = rivals(wanted, table_.all());
  const auto is_kept = [](const ResidentPtr& rival) { return rival->role == Role::kKept; };
  if (!has_spare_slots() || std::ranges::any_of(in_the_way, is_kept)) return Step::kRefuse;
  for (const ResidentPtr& rival : in_the_way) {
    if (rival->state != ResidentState::kLoading) table_.apply(rival, ResidentEvent::kDismissed);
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

// Takes a turn, which the caller must end. Returns kWaitForSlot at the time limit.
Task<EngineSlots::Step> EngineSlots::wait_for_slot(Resident wanted, std::string uid) {
  Clock& clock = services_.clock;
  const LoadTurns::Turn turn = turns_.take(wanted.tenant);
  std::optional<SteadyTime> since;
  for (unsigned yields = 0;; ++yields) {
    while (!turns_.is_current(turn)) co_await turn_ended_.wait();
    if (!since) since = clock.now();
    current_ = {uid, wanted.tenant, *since, yields};
    spares_idle_copy_ = false;
    const SteadyTime deadline = current_.since + kSlotWaitLimit;
    Step step = Step::kWaitForSlot;
    std::optional<LoadTurns::Turn> passing;
    const auto is_decided = [this, &step, &wanted, &passing] {
      step = next_step(wanted);
      passing = step == Step::kWaitForSlot ? turn_to_yield_to() : std::nullopt;
      if (step == Step::kWaitForSlot) set_wants_slot(true);
      return step != Step::kWaitForSlot || passing;
    };
    while (step == Step::kWaitForSlot && !passing && clock.now() < deadline) {
      (void)co_await wait_for(clock, table_.changed(), kBudgetRecheck, is_decided);
    }
    set_wants_slot(false);
    if (!passing) co_return step;
    turns_.yield_to(*passing, wanted.tenant);
    turn_ended_.notify_all();
  }
}

Async<EngineSlots::Placed> EngineSlots::load_spare(Resident wanted, placement::Version version) {
  const ResidentPtr resident = table_.add(wanted);
  Placed placed{resident, table_.pin(resident)};
  budget_.spend(services_.clock.now());
  if (naming_ == Naming::kUnchanged) {
    const Result<> marked = co_await demand_names_.add(wanted.name, version);
    if (!marked) {
      forget(resident);
      co_return fail(Error::Kind::kConflict, marked.error().message);
    }
  }
  const Result<> loaded = co_await load_into_engine(resident);
  // A frontend can reach it now, even if no request is left for it.
  if (traits_.has_frontend && resident->state != ResidentState::kGone) {
    table_.bind(version, resident);
  }
  if (loaded) co_return placed;
  if (resident->state == ResidentState::kUnknown) {
    demand_names_.expect_late_load(wanted.name);
    services_.holds.retain(wanted.weights.digest, kLateLoadLimit);
  }
  co_return std::unexpected(loaded.error());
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
          .is_contested = current_.yields > 0 || turn_of_other_tenant()};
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
  preempted_.clear();
  for (const std::size_t index : plan.preempt) preempted_.insert(spares[index]->serial);
  for (const std::size_t index : plan.evict) {
    budget_.spend(now);
    table_.apply(spares[index], ResidentEvent::kUnloadBegan);
    tasks_.spawn("evict an adapter", evict(spares[index]));
  }
  std::vector<bool> is_closed(spares.size());
  for (const std::size_t index : plan.close) is_closed[index] = true;
  for (std::size_t i = 0; i < spares.size(); ++i) {
    table_.apply(spares[i], is_closed[i] ? ResidentEvent::kClosed : ResidentEvent::kOpened);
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
