#include <algorithm>
#include <map>
#include <set>

#include "controllers/model/planning/accepted_copies.h"
#include "controllers/model/planning/copy_rules.h"
#include "controllers/model/planning/peers.h"
#include "kinds/model/serving.h"

namespace dynamod::controllers::model {

namespace {

// A terminating agent lets its pod stop only when its copies are released. Without a gateway it
// does not wait, and an old Dynamo worker would answer its last requests with the base model.
bool awaits_release(const ModelWorld& world, const CopyPlan& copy) {
  return copy.worker.terminating && copy.worker.traits.has_agent &&
         !copy.worker.falls_back_unchecked() &&
         (world.placement || (copy.adapter.told && copy.adapter.told->moves));
}

// Whether the model gives up all the names that it owns.
bool withdraws(const ModelWorld& world, Mode mode) {
  if (mode == Mode::kParked) return true;
  if (mode == Mode::kConflict) return !world.model->spec.suspend;
  return mode == Mode::kDeleting && !world.discovery_failure &&
         world.model->metadata.has_finalizer(kinds::kFinalizer);
}

Desired desired_copy(const ModelWorld& world, Mode mode, const EndpointPlan& copy) {
  switch (mode) {
    case Mode::kDeleting:
    case Mode::kConflict:
    case Mode::kParked:
      return withdraws(world, mode) && world.owns(copy.name) ? Desired::kNothing : Desired::kKeep;
    case Mode::kIdle:
      return world.is_lora() && !world.discovery_failure && !world.conflict_owner &&
                     awaits_release(world, copy)
                 ? Desired::kNothing
                 : Desired::kKeep;
    case Mode::kTracked:
      return Desired::kKeep;
    case Mode::kHalted:
      return awaits_release(world, copy) ? Desired::kNothing : Desired::kWanted;
    case Mode::kActive:
      break;
  }
  if (copy.view.should_hold) return Desired::kWanted;
  return world.placement || awaits_release(world, copy) ? Desired::kNothing : Desired::kKeep;
}

// Clients use the accepted name until a rename is accepted. A worker gives it up earlier only if it
// needs the slot, or if it terminates and another worker has a copy.
void desire_former_name(const ModelWorld& world, const Goal& goal, const std::string& name,
                        std::span<EndpointPlan> endpoints) {
  if (goal.mode != Mode::kActive && !withdraws(world, goal.mode)) return;
  const bool serves = goal.mode == Mode::kActive && serves_until_renamed(world, name);
  const bool has_staying_copy = std::ranges::any_of(endpoints, [&](const EndpointPlan& one) {
    return one.view.is_endpoint && one.worker.gets_requests() && one.view.adapter(name).listed;
  });
  for (EndpointPlan& one : endpoints) {
    const bool yields = one.worker.traits.has_agent
                            ? one.worker.terminating && has_staying_copy
                            : !world.placement && one.failure != nullptr &&
                                  one.failure->reason == lora::EndpointReason::kCapacityExceeded;
    if (!serves || yields)
      std::ranges::find(one.former, name, [](const CopyPlan& copy) { return copy.name; })->desired =
          Desired::kNothing;
  }
}

// Whether a worker that starts skips the new source. It does not once most copies are new, because
// the failure is then likely that of one worker.
bool is_update_paused(const ModelWorld& world, const Goal& goal,
                      std::span<const EndpointPlan> endpoints) {
  if (goal.versions.is_unresolved() && awaited_resolution(world, goal.versions).failure)
    return true;
  const auto fails = [](const EndpointPlan& one) {
    return one.view.should_hold && one.has_failed();
  };
  return std::ranges::any_of(endpoints, fails) &&
         std::ranges::count(endpoints, Loaded::kWanted, &EndpointPlan::loaded) <=
             std::ranges::count(endpoints, Loaded::kOther, &EndpointPlan::loaded);
}

// The copy under the name by which clients know the last good version.
CopyPlan& copy_for_clients(const ModelWorld& world, EndpointPlan& endpoint) {
  for (CopyPlan& copy : endpoint.former) {
    if (serves_until_renamed(world, copy.name)) return copy;
  }
  return endpoint;
}

// Returns whether a load of the last good version has failed here, and its retry is not due yet.
bool fallback_backs_off(const AdapterView& adapter, const ModelVersion& good, SteadyTime now) {
  const auto& failed = adapter.failed_fallback;
  return failed && failed->operation.source == good.source && failed->retry_at > now;
}

// Workers that hold nothing get the last good version, if the update has failed there or is paused.
void desire_last_good(const ModelWorld& world, const Goal& goal, std::span<EndpointPlan> endpoints,
                      SteadyTime now) {
  const ModelVersion& good = *world.history.last_good;
  const bool is_paused = is_update_paused(world, goal, endpoints);
  const bool has_peer = !holders_of(world, good).agents.empty();
  // Counts each group's copies that are loaded or on the way back.
  std::map<std::uint64_t, std::size_t> serving;
  for (EndpointPlan& one : endpoints) {
    const CopyPlan& copy = copy_for_clients(world, one);
    const bool is_loaded =
        &copy == &one ? one.loaded != Loaded::kNo : copy.adapter.listed && !one.worker.contact;
    const bool is_restored = copy.adapter.running && copy.adapter.running->falls_back;
    if (one.view.should_hold && (is_loaded || is_restored)) ++serving[one.worker.group];
  }
  for (EndpointPlan& one : endpoints) {
    CopyPlan& copy = copy_for_clients(world, one);
    const auto& failed = copy.adapter.failed_fallback;
    const bool has_failed = is_paused || one.has_failed() || one.state == CopyState::kAgentRequired;
    // A copy from a peer is quick, and the update may take longer than the old workers stay.
    const bool copies_first =
        goal.versions.is_update && one.worker.traits.has_agent && has_peer && !failed;
    // A spare stays free to try the new source, unless the frontend depends on its copy.
    const bool is_spare = world.placement && !one.worker.needs_every_copy &&
                          serving[one.worker.group] >= world.placement->copies;
    one.needs_last_good = (has_failed || copies_first) && one.view.should_hold && !is_spare &&
                          !copy.adapter.listed && !copy.adapter.running &&
                          obstacle_to(world, one.view, copy.name, good) == CopyState::kMissing;
    if (!one.needs_last_good || copy.desired == Desired::kNothing) continue;
    if (fallback_backs_off(copy.adapter, good, now)) {
      one.failed_fallback = &*failed;
      continue;
    }
    // A version that is gone must not keep the worker from trying the new one.
    const bool backs_off =
        !goal.handles_request && one.last_failed != nullptr && one.last_failed->retry_at > now;
    if (failed && copy.needs_load() && !goal.versions.is_unresolved() && !backs_off) continue;
    ++serving[one.worker.group];
    copy.desired = Desired::kLastGood;
  }
}

// An update is not accepted while one role or graph is still loading it, or fails to. The others
// then have to answer with the last good version too. A worker normally keeps that as a spare, but
// not after a scale-up or an eviction. If no copy is left, one worker in each goes back to it,
// and then waits for its turn again.
void desire_common_version(const ModelWorld& world, std::span<EndpointPlan> endpoints,
                           SteadyTime now) {
  const ModelVersion& good = *world.history.last_good;
  const auto& accepted = world.status().accepted;
  if (!accepted || accepted->model_name != world.name() || accepted->source_hash != good.source ||
      kinds::is_served_on_demand(world.model->spec, accepted))
    return;
  std::set<std::uint64_t> trying;
  std::set<std::uint64_t> updated;
  std::set<std::uint64_t> answering;
  for (const EndpointPlan& one : endpoints) {
    if (!one.is_in_rollout() || !one.worker.traits.holds_versions) continue;
    const auto& running = one.adapter.running;
    const bool is_restored = running && running->falls_back;
    if (one.has_failed() || (running && running->loads() && !is_restored))
      trying.insert(one.worker.group);
    if (one.loaded == Loaded::kWanted) updated.insert(one.worker.group);
    if (is_restored || may_answer(world, one, *accepted)) answering.insert(one.worker.group);
  }
  const auto is_stuck = [&](std::uint64_t group) {
    return !updated.contains(group) && answering.contains(group);
  };
  if (std::ranges::none_of(trying, is_stuck)) return;
  for (EndpointPlan& one : endpoints) {
    const bool backs_off = fallback_backs_off(one.adapter, good, now);
    if (one.is_in_rollout() && one.worker.traits.holds_versions && one.is_ready() && !backs_off &&
        answering.insert(one.worker.group).second)
      one.desired = Desired::kLastGood;
  }
}

}  // namespace

void desire(const ModelWorld& world, const Goal& goal, std::span<EndpointPlan> endpoints,
            SteadyTime now) {
  for (EndpointPlan& one : endpoints) one.desired = desired_copy(world, goal.mode, one);
  for (const std::string& name : world.owned_names) {
    if (name != world.name()) desire_former_name(world, goal, name, endpoints);
  }
  if (goal.mode != Mode::kActive || !world.history.last_good) return;
  desire_last_good(world, goal, endpoints, now);
  desire_common_version(world, endpoints, now);
}

}  // namespace dynamod::controllers::model
