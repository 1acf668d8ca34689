#include "gateway/frontend/frontend_plan.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <set>

#include "base/mutex.h"
#include "gateway/frontend/frontend_answer.h"
#include "gateway/frontend/frontend_fleet.h"

namespace dynamod::gateway {

namespace {

using placement::CopyState;

// Each load costs Dynamo's frontend tens of milliseconds, so one gateway starts five a second for
// a base model, after a burst of twenty.
constexpr Duration kChangeInterval = std::chrono::milliseconds(200);
constexpr Duration kChangeBurst = 20 * kChangeInterval;
// The worker that failed a request without a pin is unknown, so all are pinned for this long.
constexpr Duration kPinnedAfterFailure = std::chrono::seconds(10);
// An agent protects a copy from eviction for 3 s after each report.
constexpr Duration kUseReportInterval = std::chrono::seconds(1);

}  // namespace

// A friend of BaseWorkers, because it opens several routes under one lock.
struct FrontendPlanner {
  using Pool = BaseWorkers::Pool;

  // The frontend can pair two workers that would serve the model in one generation under one name.
  struct Offer {
    std::uint64_t generation = 0;
    Text name = {};
    bool is_loaded = false;

    [[nodiscard]] auto key() const { return std::pair(generation, name.view()); }
  };

  // It is indexed by WorkerId. A worker without an offer cannot serve the model.
  using Offers = std::vector<std::optional<Offer>>;

  void add_conflicts(const BaseWorkers& other) {
    const MutexLock lock(other.mutex_);
    for (const Pool* pool : {&other.decode_, &other.prefill_}) {
      for (const WorkerId id : find_conflicts(pool->fleet, model->version, model->name)) {
        if (!pool->workers[id]->has_versioned_names) plan.conflicts.push_back(pool->workers[id]);
      }
    }
  }

  void add_holders() {
    const TenantKey owner = retry_owner(model, query.tenant);
    const MutexLock lock(base.mutex_);
    if (query.charge == Charge::kRetry && !base.retries_.has_retry(owner, now)) {
      plan.shortage = Shortage::kRetries;
      return;
    }
    choose_holders();
    if (plan.shortage) return;
    if (query.charge == Charge::kRetry) base.retries_.spend(owner, now);
    if (query.charge == Charge::kNewRequest) base.retries_.note_request(owner, now);
  }

  void choose_holders() DYN_REQUIRES(base.mutex_) {
    if (plan.fleet.generations > 1) base.had_generations_at_ = now;
    plan.has_generations = base.had_generations_at_ > now - kFrontendLagLimit;
    const bool has_prefill = plan.may_be_versioned || !plan.fleet.has_agentless_worker
                                 ? base.prefill_.has_workers()
                                 : base.prefill_.fleet.usable_workers() > 0;
    pins = wanted_pins(has_prefill);
    if (!is_on_demand() && !plan.may_be_versioned && pins == Pins::kNone) return;
    if (!(has_prefill ? add_pair() : add_single())) {
      // A worker without an agent, or one that reports nothing, may have the plain name.
      const bool knows_holders =
          !plan.fleet.has_agentless_worker && base.prefill_.fleet.usable_workers() > 0;
      if (is_on_demand() || (pins == Pins::kPrefill && knows_holders) ||
          (plan.may_be_versioned && !plan.fleet.has_plain_names))
        plan.shortage = Shortage::kWorkers;
      plan.digest.clear();
      surplus = std::exchange(plan.holders, {});
      return;
    }
    const auto has_id = [](const Assignment& holder) { return holder.worker()->instance_id != 0; };
    if (pins == Pins::kPrefill ? has_id(plan.holders.back())
                               : std::ranges::all_of(plan.holders, has_id))
      plan.pins = pins;
  }

  [[nodiscard]] Pins wanted_pins(bool has_prefill) const DYN_REQUIRES(base.mutex_) {
    // A generation without agents cannot be pinned, and the frontend may draw it every time.
    if (plan.has_generations && plan.fleet.has_agentless_worker && !plan.may_be_versioned)
      return Pins::kNone;
    const bool prefills_anywhere = query.mode != RouterMode::kKv || plan.fleet.overrides_kv;
    if (model != nullptr && has_prefill && prefills_anywhere && !query.has_own_prefill_pin)
      return Pins::kPrefill;
    return should_steer(has_prefill) ? Pins::kAll : Pins::kNone;
  }

  [[nodiscard]] bool is_on_demand() const { return model != nullptr && model->is_on_demand; }

  // In round-robin mode, the frontend ignores an adapter's pin, and before 1.6 a decode worker's.
  [[nodiscard]] bool should_steer(bool has_prefill) const DYN_REQUIRES(base.mutex_) {
    const bool takes_pins =
        query.mode == RouterMode::kKv ||
        (query.mode == RouterMode::kRoundRobin && model == nullptr && !has_prefill);
    if (!takes_pins || query.steering == Steering::kNever) return false;
    const placement::Version& version = model == nullptr ? kBaseVersion : model->version;
    return query.steering == Steering::kAlways || query.caution == Caution::kAfterFailure ||
           base.pin_helped_at().load() > now - kPinnedAfterFailure ||
           base.decode_.fleet.has_doubts(version) || base.prefill_.fleet.has_doubts(version);
  }

  [[nodiscard]] Wanted wanted() const {
    return wanted_of(model, {.holders = is_on_demand() ? query.holders : Holders::kLoadedOnly,
                             .prompt = pins != Pins::kNone ? query.prompt : &kNoPrompt,
                             .tenant = query.tenant});
  }

  // The content of an OnDemand version is pinned, and a worker need not have it yet.
  [[nodiscard]] Offers offers_of(Pool& pool) const DYN_REQUIRES(base.mutex_) {
    const auto candidates = pool.fleet.candidates(wanted(), {.now = now});
    Offers offers(candidates.size());
    for (WorkerId id = 0; id < offers.size(); ++id) {
      const Candidate& one = candidates[id];
      if (!one.load.is_usable() || (!is_on_demand() && !one.is_loaded())) continue;
      const Worker& worker = *pool.workers[id];
      const bool is_versioned = model != nullptr && worker.has_versioned_names;
      if (is_canary && !is_versioned) continue;
      Offer& offer = offers[id].emplace(Offer{worker.pod.generation, {}, one.is_loaded()});
      if (is_versioned) offer.name = is_on_demand() ? Text("versioned") : content_on(*one.held, id);
    }
    return offers;
  }

  // A canary cannot have the clients' name, which is the stable version's.
  [[nodiscard]] std::vector<WorkerId> unnamed_workers(const Pool& pool) const
      DYN_REQUIRES(base.mutex_) {
    std::vector<WorkerId> ids;
    for (const WorkerPtr& worker : pool.workers) {
      if (is_canary && worker && !worker->has_versioned_names) ids.push_back(worker->id);
    }
    return ids;
  }

  [[nodiscard]] static std::vector<WorkerId> unpaired(
      const Offers& offers, std::span<const std::optional<Offer>> others) {
    std::set<std::pair<std::uint64_t, std::string_view>> offered;
    for (const std::optional<Offer>& other : others) {
      if (other) offered.insert(other->key());
    }
    std::vector<WorkerId> ids;
    for (WorkerId id = 0; id < offers.size(); ++id) {
      const std::optional<Offer>& offer = offers[id];
      if (!offer || !offered.contains(offer->key())) ids.push_back(id);
    }
    return ids;
  }

  // The frontend draws a generation by its size, and refuses pins into another. If each generation
  // is pinned equally often, one attempt in N succeeds, and the answers keep the frontend's shares.
  void keep_one_generation(Offers& decode, const Offers& prefill) const {
    if (!plan.has_generations || pins == Pins::kNone) return;
    std::set<std::pair<std::uint64_t, std::string_view>> prefilled;
    for (const std::optional<Offer>& offer : prefill) {
      if (offer && offer->is_loaded) prefilled.insert(offer->key());
    }
    std::set<std::uint64_t> serving;
    for (const std::optional<Offer>& offer : decode) {
      if (offer && offer->is_loaded && prefilled.contains(offer->key()))
        serving.insert(offer->generation);
    }
    if (serving.empty()) return;
    const std::uint64_t drawn =
        *std::next(serving.begin(), static_cast<std::ptrdiff_t>(query.draw % serving.size()));
    for (std::optional<Offer>& offer : decode) {
      if (offer && offer->generation != drawn) offer.reset();
    }
  }

  bool add_single() DYN_REQUIRES(base.mutex_) {
    if (!plan.has_generations || pins == Pins::kNone)
      return add_holder(base.decode_, unnamed_workers(base.decode_));
    const Offers all = offers_of(base.decode_);
    Offers drawn = all;
    keep_one_generation(drawn, all);
    return add_holder(base.decode_, unpaired(drawn, all));
  }

  bool add_pair() DYN_REQUIRES(base.mutex_) {
    Offers decode = offers_of(base.decode_);
    const Offers prefill = offers_of(base.prefill_);
    keep_one_generation(decode, prefill);
    return add_holder(base.decode_, unpaired(decode, prefill)) &&
           add_holder(base.prefill_, unpaired(prefill, {&decode[plan.holders[0].worker()->id], 1}));
  }

  bool add_holder(Pool& pool, std::vector<WorkerId> excluded) DYN_REQUIRES(base.mutex_) {
    for (const WorkerId id : pool.ids_of(query.tried)) excluded.push_back(id);
    // Two trials in one request could not be told apart.
    const Caution caution = has_trial ? Caution::kAfterFailure : query.caution;
    Constraints constraints{
        .excluded = std::move(excluded), .preferences = {.caution = caution}, .now = now};
    Wanted asked = wanted();
    // A prefill copy completes a change that the decode role has begun, or it would never catch up.
    const bool completes_change = !plan.holders.empty() && plan.holders.back().is_loading();
    SteadyTime& paid_at = base.frontend_changes_paid_at_;
    if (paid_at >= now + kChangeBurst && !completes_change && !query.repeats_load)
      asked.demand.copies_max = 0;
    std::optional<WorkerRoute> route = pool.balancer.route(asked, constraints);
    if (!route) return false;
    if (route->adds_copy || route->background_copy)
      paid_at = std::max(paid_at, now) + kChangeInterval;
    if (const std::optional<WorkerId> id = route->background_copy)
      plan.extra_copies.push_back(base.unsent(pool, pool.fleet.open_copy(asked, *id, now), clock));

    // A holder saves the wait for the load, but a request is not pinned to a failing one for that.
    asked.holders = Holders::kLoadedOnly;
    if (pins != Pins::kNone) constraints.preferences.worst = Standing::kGood;
    if (const auto loaded =
            route->is_loading ? pool.balancer.route(asked, constraints) : std::nullopt) {
      if (route->adds_copy) {
        plan.extra_copies.push_back(base.unsent(pool, *route, clock));
      } else {
        pool.fleet.finish(*route, AttemptResult::kInconclusive, now);
      }
      route = loaded;
    }
    plan.holders.push_back(base.unsent(pool, *route, clock));
    has_trial = route->visit.is_trial;
    if (route->is_loading || route->held == nullptr) return true;
    const SteadyTime changed_at =
        std::max(route->held->changed_at, pool.fleet.unreported_unloads_at());
    plan.has_changed = plan.has_changed || changed_at > now - kVersionedLagLimit;
    if (pool.workers[route->worker]->has_versioned_names && plan.digest.empty())
      plan.digest = content_on(*route->held, route->worker).str();
    for (const WorkerId id : take_use_reports(pool.fleet, *route->held, now))
      plan.use_reports.push_back(pool.workers[id]);
    return true;
  }

  const Model* model;  // null for the base model
  BaseWorkers& base;
  bool is_canary;
  const FrontendQuery& query;
  const Clock& clock;
  FrontendPlan& plan;
  SteadyTime now = clock.now();
  Pins pins = Pins::kNone;
  bool has_trial = false;
  std::vector<Assignment> surplus = {};  // they cannot end while the lock is held
};

// The check for conflicts and the choice of holders share one hold of the router's lock, so that
// two requests cannot both start loading different weights under one name.
FrontendPlan plan_for_frontend(const Router& router, const Target& target,
                               const FrontendQuery& query, const Clock& clock) {
  FrontendPlan plan;
  if (target.model) plan.rival_base = router.rival_base(*target.model);
  if (!plan.rival_base.empty()) return plan;
  FrontendPlanner planner{target.model.get(), *target.base, target.is_canary(), query, clock, plan};
  plan.fleet = frontend_fleet(*target.base, target.model.get());
  plan.may_be_versioned = target.model && plan.fleet.has_versioned_names;
  if (!target.model || target.is_canary()) {
    planner.add_holders();
    return plan;
  }
  const auto add_conflicts = [&](const BaseWorkers& base) { planner.add_conflicts(base); };
  router.for_each_listed(add_conflicts, [&] {
    if (plan.conflicts.empty()) planner.add_holders();
  });
  return plan;
}

std::vector<WorkerId> find_conflicts(const FleetView& fleet, const placement::Version& version,
                                     std::string_view name) {
  std::vector<WorkerId> found;
  for (const auto& [same_name, held] : fleet.versions_named(name)) {
    if (version.is_served_by(held->version)) continue;
    const bool is_other_model = held->version.uid != version.uid;
    // Without revisions neither is OnDemand: the operator is replacing one with the other.
    if (!is_other_model && version.revision.empty() && held->version.revision.empty()) continue;
    for (const HeldCopy& copy : held->copies) {
      if (copy.state == CopyState::kGone) continue;
      // A version that the operator is loading may not be reported as kept yet.
      const bool is_outdated = !copy.is_kept && copy.state == CopyState::kLoaded;
      if (is_other_model || is_outdated) found.push_back(copy.worker);
    }
  }
  std::ranges::sort(found);
  return found;
}

std::vector<WorkerId> take_use_reports(const FleetView& fleet, HeldVersion& held, SteadyTime now) {
  std::vector<WorkerId> found;
  if (now < held.next_use_report) return found;
  held.next_use_report = now + kUseReportInterval;
  for (const HeldCopy& copy : held.copies) {
    if (copy.state == CopyState::kLoaded && !copy.is_kept && fleet.load(copy.worker).is_usable())
      found.push_back(copy.worker);
  }
  return found;
}

}  // namespace dynamod::gateway
