// Counts the copies of each group that clients can reach.
#include "controllers/model/planning/handover.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "controllers/model/planning/unload_plan.h"
#include "controllers/model/state/witness.h"
#include "protocol/lora/discovery_slug.h"
#include "protocol/lora/lora_id.h"

namespace dynamod::controllers::model {

namespace {

// Whether the endpoint's copy of the wanted source has been ready for kHandoverDelay. If only time
// or a status write is missing, the plan asks for it.
bool is_established(const ModelWorld& world, ModelPlan& plan, std::size_t index, PlanTime now) {
  if (!plan.verdicts[index].ready) return false;
  const EndpointView& endpoint = world.endpoints[index];
  const kinds::ModelEndpoint* seen = find_seen(world.model->status, endpoint);
  if (seen == nullptr || !seen->ready || seen->container_id != endpoint.container_id) {
    plan.awaits_status = true;
    return false;
  }
  const Duration left = seen->since.value_or(WallTime{}) + kHandoverDelay - now.wall;
  if (left > Duration::zero()) wake_at(plan, now.steady + left);
  return left <= Duration::zero();
}

// Without routing, a request may go to any worker. Without an accepted revision, a gateway cannot
// load the adapter again.
bool keeps_every_copy(const ModelWorld& world) {
  const Routing routing = world.placement->routing;
  if (routing == Routing::kUnknown || routing == Routing::kMissing) return true;
  const auto& accepted = world.model->status.accepted;
  return is_on_demand(*world.model) &&
         (!accepted || accepted->revision.empty() ||
          accepted->policy.value_or(kinds::PlacementPolicy::kOnDemand) !=
              kinds::PlacementPolicy::kOnDemand);
}

// An agent's pod stops only when its copies are released, and is killed with its requests at the
// end of the grace period. That wait gains nothing if no worker is going to load a replacement.
bool waits_in_vain(const ModelWorld& world, ModelPlan& plan, std::size_t index, PlanTime now) {
  const EndpointView& endpoint = world.endpoints[index];
  if (!endpoint.terminating_since || !endpoint.traits.reads_uids) return false;
  for (std::size_t i = 0; i < world.endpoints.size(); ++i) {
    const EndpointView& other = world.endpoints[i];
    if (other.should_hold && other.group == endpoint.group && !is_established(world, plan, i, now))
      return false;
  }
  const SteadyTime limit = *endpoint.terminating_since + kReplacementWait;
  if (now.steady < limit) wake_at(plan, limit);
  return now.steady >= limit;
}

bool awaits_release(const ModelWorld& world, const EndpointView& endpoint) {
  if (!endpoint.terminating || !endpoint.traits.reads_uids) return false;
  const auto& told = endpoint.adapter(world.model->spec.model_name).told;
  return world.placement || (told && told->moves);
}

void release_copy(const ModelWorld& world, ModelPlan& plan, std::size_t index, SteadyTime now) {
  const EndpointView& endpoint = world.endpoints[index];
  const std::string& name = world.model->spec.model_name;
  NameUnload unload = plan_unload(name, {endpoint}, now);
  std::ranges::move(unload.actions, std::back_inserter(plan.actions));
  wake_at(plan, unload.recheck_at);
  if (!endpoint.callable) return;
  plan.verdicts[index] = judge_unloading({name}, endpoint, "the copy is no longer needed here");
}

}  // namespace

void plan_releases(const ModelWorld& world, ModelPlan& plan, PlanTime now) {
  std::vector<std::size_t> serving;
  for (std::size_t i = 0; i < world.endpoints.size(); ++i) {
    if (world.endpoints[i].should_hold) continue;
    const auto& running = world.endpoints[i].adapter(world.model->spec.model_name).running;
    if (plan.verdicts[i].loaded != Loaded::kNo && (!running || running->loads())) {
      serving.push_back(i);
    } else {
      release_copy(world, plan, i, now.steady);
    }
  }
  if (serving.empty()) return;

  const Loaded accepted = plan.versions.is_update ? Loaded::kOther : Loaded::kWanted;
  std::map<std::uint64_t, std::size_t> reachable;  // by group
  for (std::size_t i = 0; i < world.endpoints.size(); ++i) {
    const EndpointView& endpoint = world.endpoints[i];
    if (!endpoint.should_hold || !endpoint.pod_ready || plan.verdicts[i].loaded != accepted)
      continue;
    if (accepted == Loaded::kOther || is_established(world, plan, i, now))
      ++reachable[endpoint.group];
  }
  // Terminating holders come last, and do not stand in for each other.
  std::ranges::sort(serving, {},
                    [&](std::size_t i) { return std::pair(world.endpoints[i].terminating, i); });
  for (const std::size_t i : serving) {
    const EndpointView& endpoint = world.endpoints[i];
    const bool is_needed = reachable[endpoint.group] < world.placement->copies ||
                           (!endpoint.terminating && keeps_every_copy(world));
    if (!is_needed || waits_in_vain(world, plan, i, now)) {
      release_copy(world, plan, i, now.steady);
      continue;
    }
    Verdict& verdict = plan.verdicts[i];
    if (verdict.loaded == Loaded::kOther)
      verdict.message = "serves the old source until its replacement is loaded";
    if (!endpoint.terminating && endpoint.pod_ready && verdict.loaded == accepted)
      ++reachable[endpoint.group];
  }
}

void plan_departures(const ModelWorld& world, ModelPlan& plan, PlanTime now) {
  const auto is_leaving = [&](const EndpointView& one) { return awaits_release(world, one); };
  if (std::ranges::none_of(world.endpoints, is_leaving)) return;

  // A copy that is in the status already saves a large model an early write.
  const bool awaited_status = plan.awaits_status;
  bool has_successor = false;
  for (std::size_t i = 0; i < world.endpoints.size() && !has_successor; ++i) {
    const EndpointView& endpoint = world.endpoints[i];
    if (!endpoint.should_hold || !endpoint.pod_ready || endpoint.traits.is_sick) continue;
    has_successor = plan.versions.is_update ? plan.verdicts[i].loaded == Loaded::kOther
                                            : is_established(world, plan, i, now);
  }
  if (has_successor) plan.awaits_status = awaited_status;
  for (std::size_t i = 0; i < world.endpoints.size(); ++i) {
    if (is_leaving(world.endpoints[i]) && (has_successor || waits_in_vain(world, plan, i, now)))
      release_copy(world, plan, i, now.steady);
  }
}

void release_terminating(const ModelWorld& world, ModelPlan& plan, SteadyTime now) {
  for (std::size_t i = 0; i < world.endpoints.size(); ++i) {
    if (awaits_release(world, world.endpoints[i])) release_copy(world, plan, i, now);
  }
}

std::vector<EndpointView> yielding_former_name(const ModelWorld& world, const ModelPlan& plan,
                                               const std::string& former_name) {
  const bool has_other = std::ranges::any_of(world.endpoints, [&](const EndpointView& one) {
    return one.is_endpoint && !one.terminating && one.pod_ready && one.adapter(former_name).listed;
  });
  std::vector<EndpointView> yielding;
  for (std::size_t i = 0; i < world.endpoints.size(); ++i) {
    const EndpointView& endpoint = world.endpoints[i];
    const std::optional<Failure>& failure = plan.verdicts[i].failure;
    const bool is_full = !world.placement && !endpoint.traits.reads_uids && failure &&
                         failure->reason == lora::EndpointReason::kCapacityExceeded;
    if (is_full || (endpoint.terminating && endpoint.traits.reads_uids && has_other))
      yielding.push_back(endpoint);
  }
  return yielding;
}

bool serves_until_renamed(const ModelWorld& world, const std::string& former_name) {
  const auto& accepted = world.model->status.accepted;
  if (world.conflict_owner || !accepted || accepted->model_name != former_name) return false;
  // Dynamo cannot hold both of two such names, so the former one goes first.
  const std::string& name = world.model->spec.model_name;
  return lora::discovery_slug(name) != lora::discovery_slug(former_name) &&
         lora::lora_id(name) != lora::lora_id(former_name);
}

bool delays_reload(const ModelWorld& world, ModelPlan& plan, std::size_t endpoint, PlanTime now) {
  if (!world.placement || world.placement->replaces_in_place) return false;
  bool expects_new = false;
  bool has_new = false;
  bool has_other_old = false;
  for (std::size_t i = 0; i < world.endpoints.size(); ++i) {
    const EndpointView& other = world.endpoints[i];
    if (i == endpoint || other.group != world.endpoints[endpoint].group) continue;
    if (plan.verdicts[i].loaded == Loaded::kOther) {
      has_other_old |= other.pod_ready && !other.adapter(world.model->spec.model_name).running;
    } else if (other.should_hold && other.pod_ready && !other.contact) {
      expects_new = true;
      has_new = has_new || is_established(world, plan, i, now);
    }
  }
  // Without room for a spare, the first reload cannot wait for anything.
  if (!expects_new) return false;
  return !has_new || (!has_other_old && plan.versions.is_update);
}

}  // namespace dynamod::controllers::model
