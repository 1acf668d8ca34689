#include "controllers/model/planning/model_plan.h"

#include <utility>

#include "controllers/model/planning/copy_rules.h"
#include "controllers/model/planning/plan_parts.h"
#include "controllers/model/planning/tracking.h"

namespace dynamod::controllers::model {

namespace {

// After this long, an agent has confirmed a deletion or failed to, and the status can name it.
constexpr Duration kRevocationRecheck = std::chrono::seconds(10);

// The longest that the deletion of a published model waits for its unloads.
constexpr Duration kPublishedGiveUp = std::chrono::seconds(5);
// A frontend's answer triggers a reconcile, but the loss of a frontend does not, so the plan polls.
constexpr Duration kListingRecheck = std::chrono::seconds(1);

Goal goal_of(const ModelWorld& world) {
  Goal goal{.mode = mode_of(world)};
  if (!world.is_lora()) return goal;
  goal.versions = read_versions(world);
  goal.from = replaced_source(world, goal.versions);
  goal.handles_request = goal.mode == Mode::kActive && completes_request(world, goal.versions);
  return goal;
}

bool is_rolled_out(const ModelWorld& world, const ModelPlan& plan) {
  if (plan.goal.versions.is_unresolved() || plan.update.holds_back() || plan.listing.holds_back())
    return false;
  bool has_copy = false;
  for (const EndpointPlan& one : plan.endpoints) {
    if (!one.is_in_rollout()) continue;
    if (one.loaded != Loaded::kWanted || one.adapter.running) return false;
    has_copy = true;
  }
  return has_copy || (is_on_demand(*world.model) && world.placement->copies == 0);
}

// Returns true if no operator has sent the name to this pod, so a deletion need not wait for it.
bool never_received(const ModelWorld& world, const WorkerView& worker, const AdapterView& adapter) {
  if (adapter.listed || adapter.running) return false;
  if (world.applied && world.applied->unsent) return true;
  // A worker gets no load before it has answered a list.
  return !worker.has_answered && (!worker.predates_process || world.known_since_creation);
}

// A deletion ends when no worker can hold the adapter any more, or at a time limit, so that a hung
// worker cannot block it forever.
Deletion plan_deletion(const ModelWorld& world, PlanTime now, const PlanOptions& options,
                       Agenda& agenda) {
  if (world.owned_names.empty()) return {.is_over = true};
  Deletion deletion;
  for (const EndpointView& view : world.endpoints) {
    Debt debt{view.worker->pod_name, view.worker->pod_uid, {}};
    for (const std::string& name : world.owned_names) {
      const AdapterView& adapter = view.adapter(name);
      if (!surely_absent(*view.worker, adapter) && !never_received(world, *view.worker, adapter))
        debt.names.push_back(name);
    }
    if (!debt.names.empty()) deletion.debts.push_back(std::move(debt));
  }
  const bool is_revoked = !world.placement || !world.placement->unrevoked;
  if (!is_revoked && world.placement->unrevoked->empty())
    wake_at(agenda.recheck_at, now.steady + kRevocationRecheck);
  // While discovery fails, there may be workers that we do not know. That is harmless only if no
  // load was ever sent and no request can have loaded the model on demand.
  const bool is_certain = !world.discovery_failure ||
                          (world.applied && world.applied->unsent && !is_on_demand(*world.model));
  const bool is_done = deletion.debts.empty() && is_revoked && is_certain;
  // A trainer may be waiting to publish the name again, and the debts clean up after a hung worker.
  const Duration limit = is_published(*world.model) && is_certain
                             ? std::min(options.unload_give_up, kPublishedGiveUp)
                             : options.unload_give_up;
  const Duration left = *world.model->metadata.deletion_timestamp + limit - now.wall;
  deletion.gave_up = !is_done && left <= Duration::zero();
  deletion.is_over = is_done || deletion.gave_up;
  if (!deletion.is_over) wake_at(agenda.recheck_at, now.steady + left);
  return deletion;
}

void note_wait(const CopyPlan& copy, ModelPlan& plan) {
  wake_at(plan.agenda.recheck_at, copy.recheck_at);
  plan.awaits_witness |= copy.blocker == Blocker::kStatusWrite;
  plan.awaits_status |= copy.blocker == Blocker::kHandoverStatus;
}

// Plans the kept copies and the annotation that records them. The annotation is decided before
// pace(), because it says whether a rollout is in progress.
void plan_copies(const ModelWorld& world, PlanTime now, ModelPlan& plan) {
  plan.endpoints = inspect(world, plan.goal);
  desire(world, plan.goal, plan.endpoints, now.steady);
  std::optional<Applied> applied = next_applied(world, plan.goal, plan.endpoints);
  pace(world, plan.goal, applied && applied->from, plan.endpoints, now);
  plan.actions = diff(world, plan.goal, plan.endpoints);

  if (applied && plan.goal.mode == Mode::kActive && !plan.actions.empty()) applied->unsent = false;
  if (applied != world.applied) plan.write_applied = std::move(applied);
  for (const EndpointPlan& one : plan.endpoints) {
    note_wait(one, plan);
    for (const CopyPlan& copy : one.former) note_wait(copy, plan);
  }
}

}  // namespace

ModelPlan plan_model(const ModelWorld& world, PlanTime now, const PlanOptions& options) {
  ModelPlan plan{.goal = goal_of(world)};
  plan_copies(world, now, plan);
  const bool has_finalizer = world.model->metadata.has_finalizer(kinds::kFinalizer);
  if (plan.goal.mode == Mode::kActive) {
    plan.write_seen = next_seen(world, plan.goal.versions);
    plan.update = plan_update_trial(world, plan.goal.versions, now.steady, plan.agenda);
    plan.listing = plan.update.listing.holds_back()
                       ? plan.update.listing
                       : check_listing(world, plan.goal, plan.endpoints, now.wall);
    if (plan.listing.holds_back()) wake_at(plan.agenda.recheck_at, now.steady + kListingRecheck);
    if (world.placement) wake_at(plan.agenda.recheck_at, world.placement->recheck_at);
    plan.is_rolled_out = is_rolled_out(world, plan);
    if (!has_finalizer) plan.finalizer = FinalizerChange::kAdd;
  } else if (plan.goal.mode == Mode::kDeleting && has_finalizer) {
    plan.deletion = plan_deletion(world, now, options, plan.agenda);
    if (plan.deletion.is_over) plan.finalizer = FinalizerChange::kRemove;
  }
  plan.replaced = replaced_version(world, plan.goal.versions);
  plan.write_history = plan_history(world, plan, now.steady, plan.agenda);
  plan.accepted = accepted_version(world, plan);
  plan.canary = plan_canary(world, plan, now.steady, plan.agenda);
  if (plan.canary.is_active) plan.agenda.resolutions.push_back(Track::kCanary);
  if (plan.goal.mode != Mode::kParked)
    plan.check = plan_check(world, plan.accepted, now.steady, plan.agenda);
  if (plan.goal.mode == Mode::kActive) plan_resolves(world, now.steady, plan);
  return plan;
}

}  // namespace dynamod::controllers::model
