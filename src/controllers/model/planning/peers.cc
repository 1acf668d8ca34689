// Hints prove nothing: the agent that gets them checks what it copies.
#include "controllers/model/planning/peers.h"

#include <algorithm>
#include <memory>
#include <set>

#include "controllers/model/state/witness.h"
#include "kinds/model/assessment.h"
#include "protocol/placement/peers.h"
#include "protocol/placement/rendezvous.h"

namespace dynamod::controllers::model {

namespace {

// The first worker may hang in its load.
constexpr Duration kFirstCopyLimit = std::chrono::minutes(5);

bool loads_wanted(const Operation& operation, const ModelVersion& wanted) {
  return operation.loads() && !operation.falls_back && !operation.amends &&
         operation.source == wanted.source;
}

// A failure ends the wait, because other workers may have the files in their caches.
void stagger_first_load(const ModelWorld& world, ModelPlan& plan, const std::set<Text>& copiers,
                        PlanTime now) {
  const ModelVersion& wanted = plan.versions.wanted;
  if (wanted.uri.starts_with("file:") || std::ranges::any_of(plan.verdicts, [](const Verdict& one) {
        return one.failure.has_value();
      }))
    return;
  bool has_begun = false;
  for (const EndpointView& endpoint : world.endpoints) {
    const auto& running = endpoint.adapter(world.model->spec.model_name).running;
    if (!running || !loads_wanted(*running, wanted) || !copiers.contains(endpoint.pod_uid))
      continue;
    const kinds::ModelEndpoint* seen = find_seen(world.model->status, endpoint);
    const WallTime since =
        seen == nullptr || seen->ready ? now.wall : seen->since.value_or(now.wall);
    const Duration left = since + kFirstCopyLimit - now.wall;
    if (left <= Duration::zero()) return;
    wake_at(plan, now.steady + left);
    has_begun = true;
  }
  const auto can_wait = [&](const Operation& action) {
    return loads_wanted(action, wanted) && copiers.contains(action.pod_uid);
  };
  const std::uint64_t key = placement::rendezvous_key(world.model->spec.model_name);
  std::pair<std::uint64_t, Text> first;
  for (const Operation& action : plan.actions) {
    if (has_begun || !can_wait(action)) continue;
    const std::uint64_t worker = placement::rendezvous_key(action.pod_uid);
    first = std::max(first, {placement::rendezvous_score(key, worker), action.pod_uid});
  }
  std::erase_if(plan.actions, [&](const Operation& action) {
    return can_wait(action) && action.pod_uid != first.second;
  });
}

}  // namespace

Holders holders_of(const ModelWorld& world, const ModelVersion& version) {
  Holders holders{.digest = version.digest};
  const auto add = [&](const std::string& digest, const Text& pod_uid, const Text& address,
                       const worker::WorkerTraits& traits) {
    if (holders.digest.empty()) holders.digest = digest;
    const bool is_new = holders.agents.empty() || holders.agents.back().first != pod_uid;
    if (!digest.empty() && digest == holders.digest && traits.uses_peers && is_new)
      holders.agents.emplace_back(pod_uid, address);
  };
  for (const EndpointView& endpoint : world.endpoints) {
    if (!endpoint.callable || endpoint.contact) continue;
    for (const auto& [name, adapter] : endpoint.adapters) {
      if (!adapter.listed || !adapter.told || adapter.told->uid != world.model->metadata.uid)
        continue;
      const worker::AdapterReport& told = *adapter.told;
      const ModelVersion held{told.source, told.integrity, told.revision};
      if (compare(held, version) == Match::kSame)
        add(told.digest, endpoint.pod_uid, endpoint.address, endpoint.traits);
    }
  }
  for (const DemandReport& report : world.demand) {
    const bool is_same = version.digest.empty()
                             ? !version.revision.empty() && report.revision == version.revision
                             : report.digest == version.digest;
    if (report.failure || !is_same || !world.workers) continue;
    const auto worker = std::ranges::find(*world.workers, report.pod_uid, &TrialWorker::pod_uid);
    if (worker != world.workers->end() && worker->answers)
      add(report.digest, worker->pod_uid, worker->address, worker->traits);
  }
  return holders;
}

bool needs_fresh_lists(const ModelWorld& world) {
  const kinds::DynamoModel& model = *world.model;
  const auto& accepted = model.status.accepted;
  if (!world.workers || !accepted || model.metadata.deleting() ||
      !kinds::is_served_on_demand(model, accepted) ||
      !listed_digest(world.demand, accepted->revision).empty())
    return false;
  if (const auto& replaced = world.history.replaced) {
    return replaced->served && replaced->digest.empty() &&
           accepted->source_hash == source_hash(replaced->source.uri);
  }
  return model.status.observed_generation != model.metadata.generation &&
         (std::ranges::any_of(world.endpoints, &EndpointView::should_hold) ||
          accepted->model_name != model.spec.model_name);
}

PeerHints hints_for(const Holders& holders, const Text& pod_uid) {
  PeerHints hints{.digest = holders.digest};
  const std::size_t count = holders.agents.size();
  const std::uint64_t start = count == 0 ? 0 : placement::rendezvous_key(pod_uid) % count;
  for (std::size_t i = 0; i < count && hints.peers.size() < placement::kPeersMax; ++i) {
    const auto& [uid, address] = holders.agents[(start + i) % count];
    if (uid != pod_uid) hints.peers.push_back(address.str());
  }
  return hints;
}

void plan_peers(const ModelWorld& world, ModelPlan& plan, PlanTime now) {
  if (std::ranges::none_of(plan.actions, &Operation::loads)) return;
  std::set<Text> copiers;
  for (const EndpointView& endpoint : world.endpoints) {
    if (endpoint.traits.uses_peers && !endpoint.traits.is_sick && endpoint.callable &&
        !endpoint.contact)
      copiers.insert(endpoint.pod_uid);
  }
  if (copiers.empty()) return;

  const Holders wanted = holders_of(world, plan.versions.wanted);
  if (wanted.agents.empty()) stagger_first_load(world, plan, copiers, now);
  const auto& last_good = world.history.last_good;
  const Holders good = last_good ? holders_of(world, *last_good) : Holders();
  for (Operation& action : plan.actions) {
    const Holders& holders = action.falls_back ? good : wanted;
    if (action.loads() && !action.amends && !holders.agents.empty())
      action.hints = std::make_shared<const PeerHints>(hints_for(holders, action.pod_uid));
  }
}

}  // namespace dynamod::controllers::model
