#include "controllers/model/planning/peers.h"

#include <algorithm>

#include "kinds/model/serving.h"
#include "protocol/placement/peers.h"

namespace dynamod::controllers::model {

Holders holders_of(const ModelWorld& world, const ModelVersion& version) {
  Holders holders{.digest = version.digest};
  const auto add = [&](const std::string& digest, const WorkerView& worker) {
    if (holders.digest.empty()) holders.digest = digest;
    const bool is_new = holders.agents.empty() || holders.agents.back()->pod_uid != worker.pod_uid;
    if (!digest.empty() && digest == holders.digest && worker.traits.has_agent && is_new)
      holders.agents.push_back(&worker);
  };
  for (const EndpointView& endpoint : world.endpoints) {
    if (!endpoint.worker->is_reachable()) continue;
    for (const auto& [name, adapter] : endpoint.adapters) {
      if (!adapter.listed || !adapter.told || adapter.told->uid != world.model->metadata.uid)
        continue;
      const worker::AdapterReport& told = *adapter.told;
      const bool is_same = version.digest.empty()
                               ? told.integrity == version.integrity &&
                                     (version.revision.empty() || told.revision == version.revision)
                               : told.digest == version.digest;
      if (told.source == version.source && is_same) add(told.digest, *endpoint.worker);
    }
  }
  for (const DemandReport& report : world.demand) {
    const bool is_same = version.digest.empty()
                             ? !version.revision.empty() && report.revision == version.revision
                             : report.digest == version.digest;
    if (report.failure || !is_same) continue;
    const auto worker = std::ranges::find(*world.workers, report.pod_uid, &WorkerView::pod_uid);
    if (worker != world.workers->end() && worker->takes_trials()) add(report.digest, *worker);
  }
  for (const Resolution* call : {&world.source.read, &world.source.lookup}) {
    if (version.digest.empty() || call->digest != version.digest) continue;
    for (const WorkerView& worker : *world.workers) {
      if (worker.origin == call->agent && worker.takes_trials() &&
          std::ranges::count(holders.agents, worker.pod_uid, &WorkerView::pod_uid) == 0)
        holders.agents.push_back(&worker);
    }
  }
  for (const DiskCopy& copy : world.disk_copies) {
    const auto worker = std::ranges::find(*world.workers, copy.pod_uid, &WorkerView::pod_uid);
    if (copy.digest == version.digest && worker != world.workers->end() && worker->is_reachable() &&
        std::ranges::count(holders.agents, copy.pod_uid, &WorkerView::pod_uid) == 0)
      holders.agents.push_back(&*worker);
  }
  return holders;
}

bool needs_fresh_lists(const ModelWorld& world) {
  const kinds::DynamoModel& model = *world.model;
  const auto& accepted = model.status.accepted;
  if (!accepted || model.metadata.deleting() || !kinds::is_served_on_demand(model.spec, accepted) ||
      !listed_digest(world.demand, accepted->revision).empty())
    return false;
  if (accepted->digest.empty() && (!world.source.request.empty() || world.source.read.since))
    return true;
  if (const auto& replaced = world.history.replaced) {
    return replaced->served && replaced->digest.empty() &&
           accepted->source_hash == source_hash(replaced->source.uri);
  }
  return world.is_edited() && (world.has_assigned_copy() || accepted->model_name != world.name());
}

PeerHints hints_for(const Holders& holders, const WorkerView& worker) {
  PeerHints hints{.digest = holders.digest};
  const std::size_t count = holders.agents.size();
  const std::uint64_t start = count == 0 ? 0 : worker.key % count;
  for (std::size_t i = 0; i < count && hints.peers.size() < placement::kPeersMax; ++i) {
    const WorkerView& peer = *holders.agents[(start + i) % count];
    if (peer.pod_uid != worker.pod_uid) hints.peers.push_back(peer.origin.str());
  }
  return hints;
}

}  // namespace dynamod::controllers::model
