#include "controllers/model/planning/second_copy.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

#include "controllers/model/planning/peers.h"
#include "protocol/placement/rendezvous.h"

namespace dynamod::controllers::model {

namespace {

// The status has only a hash of the URI.
std::optional<ModelVersion> with_known_uri(const ModelWorld& world,
                                           const kinds::AcceptedVersion& accepted) {
  if (accepted.digest.empty() || accepted.loads_denied) return std::nullopt;
  ModelVersion version = from_status(accepted);
  const ModelVersion* last_good = world.history.last_good ? &*world.history.last_good : nullptr;
  for (const ModelVersion* known : {&world.source.version, &world.canary.version, last_good}) {
    if (known == nullptr || known->source != version.source || known->uri.empty()) continue;
    version.uri = known->uri;
    return version;
  }
  return std::nullopt;
}

ServingVersion observe_serving(const ModelWorld& world, ModelVersion version, Track track) {
  ServingVersion serving{.version = std::move(version)};
  serving.may_be_lost = std::ranges::any_of(world.demand, [&](const DemandReport& report) {
    return report.failure && report.source == serving.version.source;
  });
  if (track == Track::kCanary) return serving;
  for (const EndpointView& endpoint : world.endpoints) {
    if (!endpoint.should_hold || !keeps_its_disk(*endpoint.worker)) continue;
    const AdapterView& copy = endpoint.adapter(world.name());
    if (copy.failed && !copy.listed) {
      serving.may_be_lost = true;
    } else {
      serving.assigned.insert(endpoint.worker->pod_uid);
    }
  }
  return serving;
}

}  // namespace

std::vector<ServingVersion> versions_to_protect(const ModelWorld& world, bool is_only_copy) {
  std::vector<ServingVersion> versions;
  const auto add = [&](const std::optional<kinds::AcceptedVersion>& accepted, Track track) {
    std::optional<ModelVersion> version =
        accepted ? with_known_uri(world, *accepted) : std::nullopt;
    if (!version) return;
    ServingVersion serving = observe_serving(world, *std::move(version), track);
    if (serving.assigned.size() >= kDiskCopiesWanted && !serving.may_be_lost) return;
    serving.may_be_lost = serving.may_be_lost || is_only_copy;
    for (const WorkerView* holder : holders_of(world, serving.version).agents)
      serving.loaded.insert(holder->pod_uid);
    versions.push_back(std::move(serving));
  };
  add(world.status().accepted, Track::kAccepted);
  if (world.status().canary && !world.canary.rejection)
    add(world.status().canary->accepted, Track::kCanary);
  return versions;
}

bool keeps_its_disk(const WorkerView& worker) {
  return !worker.terminating && !worker.is_next_to_stop;
}

SecondCopyPlan plan_second_copy(const ServingVersion& serving, const KnownDisks& disks,
                                std::span<const WorkerView> workers) {
  SecondCopyPlan plan;
  std::vector<const WorkerView*> keepers;
  std::vector<const WorkerView*> candidates;
  const bool has_holder = std::ranges::any_of(
      workers, [&](const WorkerView& worker) { return disks.holders.contains(worker.pod_uid); });
  for (const WorkerView& worker : workers) {
    const bool holds = disks.holders.contains(worker.pod_uid);
    const bool can_be_asked = worker.answers() && worker.traits.has_agent;
    // An earlier operator may have known that this worker has the files.
    const bool may_take_them_along = !has_holder && !keeps_its_disk(worker) && workers.size() > 1;
    if ((serving.may_be_lost || may_take_them_along) && can_be_asked &&
        !disks.probed.contains(worker.pod_uid) && !serving.loaded.contains(worker.pod_uid))
      plan.probes.push_back(&worker);
    if (!keeps_its_disk(worker)) continue;
    if (holds || serving.assigned.contains(worker.pod_uid)) {
      keepers.push_back(&worker);
    } else if (can_be_asked) {
      candidates.push_back(&worker);
    }
  }
  if (!plan.probes.empty() || !has_holder || keepers.size() >= kDiskCopiesWanted ||
      candidates.empty())
    return plan;
  const std::uint64_t key = placement::rendezvous_key(serving.version.digest);
  std::ranges::sort(candidates, std::greater<>(), [&](const WorkerView* worker) {
    return std::pair(keepers.empty() || worker->node != keepers.front()->node,
                     placement::rendezvous_score(key, worker->key));
  });
  plan.target = candidates[disks.failures % candidates.size()];
  return plan;
}

}  // namespace dynamod::controllers::model
