// The rule of pace() that keeps a copy in service until clients can reach its replacements.
#include <algorithm>
#include <map>

#include "controllers/model/planning/copy_rules.h"
#include "controllers/model/planning/pairs.h"
#include "controllers/model/state/witness.h"
#include "kinds/model/serving.h"

namespace dynamod::controllers::model {

namespace {

// A status time this far ahead means that the clock was set back.
constexpr Duration kSetBackMin = std::chrono::seconds(30);

// Counts the copies in one group of workers. A copy is established once the stored status has shown
// it as ready for kHandoverDelay.
struct Group {
  std::size_t assigned = 0;
  std::size_t established = 0;   // counts only assigned workers
  std::size_t reachable = 0;     // copies that stay, of the version that clients are sent to
  std::size_t next_to_stop = 0;  // would be reachable, but an update is about to stop their workers
  std::size_t idle_old = 0;      // copies of another version that no operation is replacing
  bool expects_new = false;      // a worker without an old copy is to get the wanted version
  bool awaits_status = false;
  std::optional<SteadyTime> next_established_at;

  void block(CopyPlan& copy) const {
    copy.blocker = awaits_status ? Blocker::kHandoverStatus : Blocker::kHandover;
    wake_at(copy.recheck_at, next_established_at);
  }
};

bool is_idle_old(const EndpointPlan& one) {
  return one.loaded == Loaded::kOther && one.worker.pod_ready && !one.adapter.running;
}

void count_assigned(const ModelWorld& world, const Goal& goal, const EndpointPlan& one,
                    PlanTime now, Group& group, Pairs& established) {
  ++group.assigned;
  if (!one.worker.pod_ready) return;
  group.expects_new |= one.loaded != Loaded::kOther && !one.worker.contact;
  const std::size_t healthy = one.worker.traits.is_sick ? 0 : 1;
  std::size_t& reachable = one.worker.is_next_to_stop ? group.next_to_stop : group.reachable;
  if (goal.versions.is_update && one.loaded == Loaded::kOther) reachable += healthy;
  if (!one.is_ready()) return;
  const kinds::ModelEndpoint* seen = find_seen(world.status(), one.worker);
  if (seen == nullptr || !seen->ready || seen->container_id != one.worker.container_id) {
    group.awaits_status = true;
  } else if (const Duration left = seen->since.value_or(WallTime{}) + kHandoverDelay - now.wall;
             left > Duration::zero() && left < kHandoverDelay + kSetBackMin) {
    wake_at(group.next_established_at, now.steady + left);
  } else {
    ++group.established;
    if (!one.worker.is_next_to_stop) established.add(one.worker);
    if (!goal.versions.is_update) reachable += healthy;
  }
}

// Without routing, a request may go to any worker. Without an accepted revision, a gateway cannot
// load the adapter again.
bool keeps_every_copy(const ModelWorld& world) {
  const Routing routing = world.placement->routing;
  return routing == Routing::kUnknown || routing == Routing::kMissing ||
         (is_on_demand(*world.model) &&
          !kinds::is_served_on_demand(world.model->spec, world.status().accepted));
}

// Blocks an unload until enough other copies are reachable: as many as the placement wants, or one
// for an All model. A blocked copy may count as reachable itself, so that no more stay than needed.
void delay_unload(const ModelWorld& world, const Goal& goal, Group& group, EndpointPlan& one,
                  SteadyTime now) {
  const WorkerView& worker = one.worker;
  const std::size_t needed = world.placement ? world.placement->copies : 1;
  // This worker would answer the requests that it still has with the base model. Without a gateway,
  // its pod does not wait for the unload, and takes the copy with it.
  if (world.placement && needed > 0 && worker.terminating && worker.falls_back_unchecked())
    return group.block(one);
  // No replacement can come before this pod has given up its GPU.
  if (worker.terminating && world.idle != kinds::IdleState::kAwake) return;
  // An update may be stopping a worker because this one holds the adapter too.
  const std::size_t reachable = group.reachable + (worker.terminating ? group.next_to_stop : 0);
  if (reachable >= needed && (worker.terminating || !keeps_every_copy(world))) return;
  // An agent's pod stops only when its copies are released, and is killed with its requests at the
  // end of the grace period. That wait gains nothing if no worker is going to load a replacement.
  // An update that has released the pod has already waited for as long as it should.
  if (worker.terminating_since && worker.traits.has_agent &&
      (group.established == group.assigned || worker.is_next_to_stop)) {
    if (now >= *worker.terminating_since + kReplacementWait) return;
    wake_at(one.recheck_at, *worker.terminating_since + kReplacementWait);
  }
  group.block(one);
  const Loaded accepted = goal.versions.is_update ? Loaded::kOther : Loaded::kWanted;
  if (worker.gets_requests() && one.loaded == accepted) ++group.reachable;
}

// A reload takes its copy out of service, so it waits until a spare worker serves the new version.
// The last old copy also waits for gateways to switch. Without a spare there is nothing to wait
// for.
void delay_reload(const Goal& goal, const Group& group, EndpointPlan& one) {
  const bool is_last_old = group.idle_old == (is_idle_old(one) ? 1 : 0);
  if (group.expects_new && (group.established == 0 || (is_last_old && goal.versions.is_update)))
    group.block(one);
}

}  // namespace

void await_handovers(const ModelWorld& world, const Goal& goal, std::span<EndpointPlan> endpoints,
                     PlanTime now) {
  const bool needs_spare = world.placement && !world.placement->replaces_in_place;
  const auto unloads = [](const EndpointPlan& one) {
    return one.desired == Desired::kNothing && one.loaded != Loaded::kNo &&
           !one.adapter.runs(Operation::Kind::kUnload);
  };
  const auto reloads = [&](const EndpointPlan& one) {
    return needs_spare && one.due() == Step::kReload && !one.adapter.unload_may_run;
  };
  if (std::ranges::none_of(endpoints, unloads) && std::ranges::none_of(endpoints, reloads)) return;

  std::map<std::uint64_t, Group> groups;
  Pairs assigned;
  Pairs established;
  for (const EndpointPlan& one : endpoints) {
    Group& group = groups[one.worker.group];
    if (is_idle_old(one)) ++group.idle_old;
    if (!one.view.should_hold) continue;
    count_assigned(world, goal, one, now, group, established);
    if (!one.worker.is_next_to_stop) assigned.add(one.worker);
  }
  // Copies that move to another generation serve only once both roles have arrived there.
  for (EndpointPlan& one : endpoints) {
    const WorkerView& worker = one.worker;
    const auto is_elsewhere = [&](const EndpointPlan& other) {
      return other.view.should_hold && other.worker.graph == worker.graph &&
             other.worker.generation != worker.generation;
    };
    if (!unloads(one) || worker.terminating || !assigned.has_pair(worker.graph) ||
        established.has_pair(worker.graph) || std::ranges::none_of(endpoints, is_elsewhere))
      continue;
    for (const auto& [key, group] : groups) {
      if (one.blocker != Blocker::kHandoverStatus) group.block(one);
    }
  }
  // Terminating holders come last, and do not stand in for each other.
  for (const bool terminating : {false, true}) {
    for (EndpointPlan& one : endpoints) {
      if (one.worker.terminating != terminating) continue;
      if (unloads(one)) delay_unload(world, goal, groups[one.worker.group], one, now.steady);
      if (reloads(one)) delay_reload(goal, groups[one.worker.group], one);
    }
  }
}

}  // namespace dynamod::controllers::model
