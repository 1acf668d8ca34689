#include "controllers/model/planning/second_copy.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <ranges>
#include <string>
#include <tuple>
#include <utility>

#include "controllers/model/planning/copy_rules.h"
#include "controllers/model/planning/peers.h"
#include "controllers/model/state/mode.h"
#include "protocol/placement/peers.h"
#include "protocol/placement/rendezvous.h"

namespace dynamod::controllers::model {

namespace {

// The status has only a hash of the URI. The result has only what a copy needs.
std::optional<ModelVersion> with_known_uri(const ModelWorld& world,
                                           const kinds::AcceptedVersion& accepted) {
  if (accepted.digest.empty() || accepted.loads_denied) return std::nullopt;
  const ModelVersion* last_good = world.history.last_good ? &*world.history.last_good : nullptr;
  for (const ModelVersion* known : {&world.source.version, &world.canary.version, last_good}) {
    if (known == nullptr || known->source != accepted.source_hash || known->uri.empty()) continue;
    return ModelVersion{.source = known->source,
                        .digest = accepted.digest,
                        .uri = known->uri,
                        .terms = share_terms(accepted.terms())};
  }
  return std::nullopt;
}

void observe_serving(const ModelWorld& world, Track track, ProtectedVersion& serving) {
  serving.may_be_lost = std::ranges::any_of(world.demand, [&](const DemandReport& report) {
    return report.failure && report.source == serving.version.source;
  });
  const Holders holders = holders_of(world, serving.version);
  for (const WorkerView* holder : holders.agents | std::views::take(placement::kPeersMax))
    serving.loaded.insert(holder->pod_uid);
  if (track == Track::kCanary) return;
  for (const EndpointView& endpoint : world.endpoints) {
    if (!endpoint.should_hold || !keeps_its_disk(*endpoint.worker)) continue;
    const AdapterView& copy = endpoint.adapter(world.name());
    if (copy.failed && !copy.listed) {
      serving.may_be_lost = true;
    } else if (serving.assigned.size() < kDiskCopiesWanted) {
      serving.assigned.insert(endpoint.worker->pod_uid);
    }
  }
}

bool can_be_asked(const WorkerView& worker) {
  return worker.answers() && worker.traits.has_agent;
}

bool is_observed(const ProtectedVersion& version, const KnownDisks& disks,
                 const WorkerView& worker) {
  return disks.probed.contains(worker.pod_uid) || version.loaded.contains(worker.pod_uid);
}

// Sets plan.awaited and plan.wait. Terminating workers do not stand in for each other.
void plan_stops(const ProtectedVersion& version, const KnownDisks& disks,
                std::span<const WorkerView> workers, SecondCopyPlan& plan) {
  std::vector<const WorkerView*> awaited;
  Duration wait = Duration::zero();
  for (const WorkerView& worker : workers) {
    const bool holds = disks.holders.contains(worker.pod_uid);
    const bool is_known = is_observed(version, disks, worker);
    if (worker.terminating) {
      if (worker.shares_files && can_be_asked(worker) && (holds || !is_known))
        awaited.push_back(&worker);
    } else if (holds && is_known) {
      return;
    } else if (disks.failures < kHandoverAttempts || !worker.answers()) {
      wait = std::max(wait, wait_for_heir(worker));
    }
  }
  // An evicted pod is seen before its successor has been created.
  const auto may_be_replaced = [](const WorkerView& worker) {
    return worker.terminating && worker.arrival == Arrival::kRunning;
  };
  if (!version.is_idling && std::ranges::all_of(workers, may_be_replaced)) wait = kReplacementWait;
  if (awaited.empty() || wait == Duration::zero()) return;
  plan.awaited = std::move(awaited);
  plan.wait = wait;
}

const WorkerView* choose_target(const ProtectedVersion& version, const KnownDisks& disks,
                                std::span<const WorkerView> workers, bool is_awaited) {
  std::vector<const WorkerView*> keepers;
  std::vector<const WorkerView*> candidates;
  for (const WorkerView& worker : workers) {
    // A pod that is waiting does not rely on a load, and takes any worker that outlasts it.
    if (is_awaited ? worker.terminating : !keeps_its_disk(worker)) continue;
    if (disks.holders.contains(worker.pod_uid) ||
        (!is_awaited && version.assigned.contains(worker.pod_uid))) {
      keepers.push_back(&worker);
    } else if (can_be_asked(worker)) {
      candidates.push_back(&worker);
    }
  }
  if (candidates.empty() || (!is_awaited && keepers.size() >= version.copies)) return nullptr;
  const std::uint64_t key = placement::rendezvous_key(version.version.digest);
  std::ranges::sort(candidates, std::greater<>(), [&](const WorkerView* worker) {
    return std::tuple(keeps_its_disk(*worker), version.assigned.contains(worker->pod_uid),
                      keepers.empty() || worker->node != keepers.front()->node,
                      placement::rendezvous_score(key, worker->key));
  });
  return candidates[disks.failures % candidates.size()];
}

}  // namespace

std::vector<ProtectedVersion> versions_to_protect(
    const ModelWorld& world, const std::optional<placement::NamedDigests>& named) {
  const Mode mode = mode_of(world);
  const kinds::DynamoModelStatus& status = world.status();
  if (mode == Mode::kDeleting || (mode != Mode::kActive && world.source.denial)) return {};
  std::vector<ProtectedVersion> versions;
  const auto add = [&](ModelVersion version) -> ProtectedVersion* {
    const auto is_same = [&](const auto& other) { return other.version.digest == version.digest; };
    if (std::ranges::any_of(versions, is_same)) return nullptr;
    return &versions.emplace_back(
        ProtectedVersion{.version = std::move(version),
                         .copies = 1,
                         .is_idling = world.idle == kinds::IdleState::kIdle});
  };
  const auto add_serving = [&](const std::optional<ModelVersion>& version, Track track) {
    ProtectedVersion* serving = version ? add(*version) : nullptr;
    if (serving == nullptr || mode != Mode::kActive) return;
    serving->copies = kDiskCopiesWanted;
    observe_serving(world, track, *serving);
    if (serving->assigned.size() < kDiskCopiesWanted && named && named->is_only_copy)
      serving->may_be_lost = true;
  };
  std::optional<ModelVersion> accepted =
      status.accepted ? with_known_uri(world, *status.accepted) : std::nullopt;
  add_serving(accepted, Track::kAccepted);
  if (status.canary && status.canary->accepted && !world.canary.rejection)
    add_serving(with_known_uri(world, *status.canary->accepted), Track::kCanary);
  if (!accepted || !named) return versions;
  for (const std::string& digest : named->previous) {
    accepted->digest = digest;
    add(*accepted);
  }
  return versions;
}

bool keeps_its_disk(const WorkerView& worker) {
  return !worker.terminating && !worker.is_next_to_stop;
}

Duration wait_for_heir(const WorkerView& worker) {
  if (worker.terminating || !worker.shares_files || worker.lacks_lora()) return Duration::zero();
  if (worker.answers()) return kHeirWait;
  switch (worker.arrival) {
    case Arrival::kNotExpected:
      return Duration::zero();
    case Arrival::kUnscheduled:
      return kReplacementWait;  // It may be waiting for the terminating pod's GPU.
    case Arrival::kScheduled:
      return kDoubtfulHeirWait;
    case Arrival::kRunning:
      return worker.is_awaited() || (!worker.callable && !worker.has_answered) ? kHeirWait
                                                                               : kDoubtfulHeirWait;
  }
  std::unreachable();
}

SecondCopyPlan plan_second_copy(const ProtectedVersion& version, const KnownDisks& disks,
                                std::span<const WorkerView> workers) {
  SecondCopyPlan plan;
  plan_stops(version, disks, workers, plan);
  const bool is_awaited = !plan.awaited.empty();
  const auto holds = [&](const WorkerView& one) { return disks.holders.contains(one.pod_uid); };
  // Without a peer, the copy comes from the source, which has only the serving versions.
  const bool can_be_copied = std::ranges::any_of(workers, [&](const WorkerView& worker) {
    return holds(worker) && (worker.shares_files || version.copies > 1);
  });
  // An earlier operator may have known that a worker which is leaving has the files.
  const bool asks_leavers = !can_be_copied && std::ranges::any_of(workers, keeps_its_disk);
  for (const WorkerView& worker : workers) {
    const bool is_of_interest = version.may_be_lost ||
                                (is_awaited && (worker.terminating || holds(worker))) ||
                                (asks_leavers && !keeps_its_disk(worker) && worker.shares_files);
    if (is_of_interest && can_be_asked(worker) && !is_observed(version, disks, worker))
      plan.probes.push_back(&worker);
  }
  if (plan.probes.empty() && can_be_copied)
    plan.target = choose_target(version, disks, workers, is_awaited);
  return plan;
}

}  // namespace dynamod::controllers::model
