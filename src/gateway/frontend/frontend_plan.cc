// The balancer only places copies here; the frontend chooses among their holders.
#include "gateway/frontend/frontend_plan.h"

#include <algorithm>
#include <chrono>
#include <mutex>
#include <optional>

namespace dynamod::gateway {

namespace {

using placement::CopyState;

// Each load costs Dynamo's frontend tens of milliseconds, so one gateway starts five a second for
// a base model, after a burst of twenty.
constexpr Duration kChangeInterval = std::chrono::milliseconds(200);
constexpr Duration kChangeBurst = 20 * kChangeInterval;
// An agent protects a copy from eviction for 3 s after each report.
constexpr Duration kUseReportInterval = std::chrono::seconds(1);

}  // namespace

// A friend of BaseWorkers, because it opens several routes under one lock.
struct FrontendPlanner {
  void add_conflicts(const BaseWorkers& base) {
    const std::scoped_lock lock(base.mutex_);
    for (const BaseWorkers::Pool* pool : {&base.decode_, &base.prefill_}) {
      for (const WorkerId id : find_conflicts(pool->fleet, model.version, model.name))
        plan.conflicts.push_back(pool->workers[id]);
    }
  }

  void add_holders(BaseWorkers& base) {
    const std::scoped_lock lock(base.mutex_);
    add_holder(base, base.decode_);
    if (plan.is_placed && base.prefill_.fleet.usable_workers() > 0) add_holder(base, base.prefill_);
  }

  void add_holder(BaseWorkers& base, BaseWorkers::Pool& pool) {
    const SteadyTime now = clock.now();
    const Constraints constraints{.excluded = pool.ids_of(tried), .now = now};
    Wanted wanted = wanted_of(&model, {});
    // A prefill copy completes a change that the decode role has begun, or it would never catch up.
    const bool completes_change = !plan.holders.empty() && plan.holders.back().is_loading();
    SteadyTime& paid_at = base.frontend_changes_paid_at_;
    if (paid_at >= now + kChangeBurst && !completes_change) wanted.demand.copies_max = 0;
    std::optional<WorkerRoute> route = pool.balancer.route(wanted, constraints);
    plan.is_placed = route.has_value();
    if (!route) return;
    if (route->adds_copy || route->background_copy)
      paid_at = std::max(paid_at, now) + kChangeInterval;
    if (const std::optional<WorkerId> id = route->background_copy)
      plan.extra_copies.push_back(base.unsent(pool, pool.fleet.open_copy(wanted, *id, now), clock));
    wanted.holders = Holders::kLoadedOnly;
    if (const auto loaded =
            route->is_loading ? pool.balancer.route(wanted, constraints) : std::nullopt) {
      if (route->adds_copy) {
        plan.extra_copies.push_back(base.unsent(pool, *route, clock));
      } else {
        pool.fleet.finish(*route, AttemptResult::kInconclusive, now);
      }
      route = loaded;
    }
    plan.holders.push_back(base.unsent(pool, *route, clock));
    if (route->is_loading) return;
    for (const WorkerId id : take_use_reports(pool.fleet, *route->held, now))
      plan.use_reports.push_back(pool.workers[id]);
  }

  const Model& model;
  std::span<const WorkerPtr> tried;
  const Clock& clock;
  FrontendPlan& plan;
};

FrontendPlan plan_for_frontend(const Router& router, const Target& target,
                               std::span<const WorkerPtr> tried, const Clock& clock) {
  FrontendPlan plan;
  plan.rival_base = router.rival_base(*target.model);
  if (!plan.rival_base.empty()) return plan;
  FrontendPlanner planner{*target.model, tried, clock, plan};
  const auto add_conflicts = [&](const BaseWorkers& base) { planner.add_conflicts(base); };
  router.for_each_listed(add_conflicts, [&] {
    if (plan.conflicts.empty() && target.model->is_on_demand) planner.add_holders(*target.base);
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
    if (copy.state == CopyState::kLoaded && !copy.is_kept && fleet.loads()[copy.worker].is_usable())
      found.push_back(copy.worker);
  }
  return found;
}

}  // namespace dynamod::gateway
