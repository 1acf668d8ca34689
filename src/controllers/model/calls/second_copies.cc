// Both calls are resolves that require the digest. A probe may use only the agent's own cache.
#include "controllers/model/calls/second_copies.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "controllers/model/calls/named_digests.h"
#include "controllers/model/planning/peers.h"
#include "controllers/model/state/mode.h"

namespace dynamod::controllers::model {

namespace {

// The pause after a failed call doubles up to about an hour and a half, because a failed copy may
// have cost a download.
constexpr Duration kFirstCopyPause = std::chrono::seconds(5);
constexpr unsigned kCopyPauseDoublingsMax = 10;

bool has_no_answer(const worker::ResolveOutcome& outcome) {
  return outcome.failure && (outcome.failure->reason == lora::EndpointReason::kUnreachable ||
                             outcome.failure->reason == lora::EndpointReason::kTimeout);
}

// An agent that is too busy or not ready, or that refuses the caller, has not looked at its cache.
bool has_not_looked(const worker::ResolveOutcome& outcome) {
  using enum lora::EndpointReason;
  const lora::EndpointReason reason = outcome.failure->reason;
  return has_no_answer(outcome) || reason == kLoadFailed || reason == kWorkerStarting ||
         reason == kAgentDenied;
}

const WorkerView* worker_with_uid(const std::vector<WorkerView>& workers, const Text& pod_uid) {
  const auto found = std::ranges::find(workers, pod_uid, &WorkerView::pod_uid);
  return found == workers.end() ? nullptr : &*found;
}

bool differ_for_copies(const std::vector<WorkerView>& before, const std::vector<WorkerView>& now) {
  const auto facts = [](const WorkerView& worker) {
    return std::tuple(worker.pod_uid, worker.terminating, worker.is_next_to_stop, worker.answers(),
                      wait_for_heir(worker));
  };
  return !std::ranges::equal(before, now, {}, facts, facts);
}

std::set<Text> stopping_pods(const std::vector<WorkerView>& workers) {
  std::set<Text> pods;
  for (const WorkerView& worker : workers) {
    if (worker.terminating && worker.answers()) pods.insert(worker.pod_uid);
  }
  return pods;
}

worker::ResolveHints copy_hints(const KnownDisks& disks, const std::vector<WorkerView>& workers,
                                const WorkerView& target) {
  Holders holders;
  for (const WorkerView& worker : workers) {
    if (worker.is_reachable() && disks.holders.contains(worker.pod_uid))
      holders.agents.push_back(&worker);
  }
  worker::ResolveHints hints;
  hints.peers = hints_for(holders, target).peers;
  hints.wants_digest = true;
  return hints;
}

}  // namespace

SecondCopies::SecondCopies(const Context& context, worker::WorkerClient& client,
                           Listeners listeners)
    : context_(context),
      client_(client),
      listeners_(std::move(listeners)),
      tasks_(context.executor) {}

SecondCopies::FleetFiles& SecondCopies::fleet_of(const std::string& id) {
  const auto [fleet, is_new] = fleets_.try_emplace(id);
  if (is_new) fleet->second.id = id;
  return fleet->second;
}

void SecondCopies::set_workers(const std::string& fleet, Workers workers) {
  FleetFiles& known = fleet_of(fleet);
  const Workers before = std::exchange(known.workers, std::move(workers));
  if (!differ_for_copies(*before, *known.workers)) return;
  const std::set<Text> stopping = stopping_pods(*known.workers);
  const bool has_new_stop = !std::ranges::includes(stopping_pods(*before), stopping);
  const auto has_left = [&known](const Text& pod_uid) {
    return worker_with_uid(*known.workers, pod_uid) == nullptr;
  };
  for (const auto& [model, versions] : known.models) {
    for (const FilesPtr& files : versions) {
      if (has_new_stop) {
        files->wanted.loaded.clear();
        files->disks.probed.clear();
      }
      if (!stopping.empty()) {
        files->disks.failures = 0;
        files->is_paused = false;
      }
      std::erase_if(files->disks.probed, has_left);
      if (std::erase_if(files->disks.holders, has_left) > 0 && files->wanted.copies > 1)
        listeners_.on_model(model);
      advance(files);
    }
  }
  listeners_.on_stops(fleet);
}

void SecondCopies::expect(const std::string& fleet, const kinds::DynamoModel& model) {
  if (model.status.accepted) fleet_of(fleet).unreviewed.insert(model.metadata.key());
}

void SecondCopies::review(const std::string& fleet, ModelWorld& world) {
  FleetFiles& known = fleet_of(fleet);
  const kube::ObjectKey key = world.model->metadata.key();
  const auto earlier = known.models.find(key);
  const std::vector<FilesPtr> before =
      earlier == known.models.end() ? std::vector<FilesPtr>() : earlier->second;
  // The spec or the workers are unreliable, so the last review holds.
  if (world.discovery_failure && known.unreviewed.contains(key)) return;
  if (mode_of(world) == Mode::kIdle) return set_versions(known, key, before);
  std::vector<FilesPtr> versions;
  for (ProtectedVersion& wanted : versions_to_protect(world, named_digests(*world.model))) {
    const auto same = std::ranges::find_if(before, [&](const FilesPtr& one) {
      return one->wanted.version.digest == wanted.version.digest;
    });
    const FilesPtr files = versions.emplace_back(
        same != before.end()
            ? *same
            : std::make_shared<Files>(Files{&known, key, world.model->metadata.uid}));
    files->disks.holders.insert(wanted.loaded.begin(), wanted.loaded.end());
    files->wanted = std::move(wanted);
    for (const Text& pod_uid : files->disks.holders)
      world.disk_copies.push_back({pod_uid, files->wanted.version.digest});
    if (advance(files) && files->wanted.may_be_lost) world.searches_disks = true;
  }
  set_versions(known, key, std::move(versions));
}

void SecondCopies::forget(const std::string& fleet, const kube::ObjectKey& model) {
  if (const auto found = fleets_.find(fleet); found != fleets_.end())
    set_versions(found->second, model, {});
}

void SecondCopies::set_versions(FleetFiles& fleet, const kube::ObjectKey& model,
                                std::vector<FilesPtr> versions) {
  for (const FilesPtr& files : std::exchange(fleet.models[model], versions)) {
    if (std::ranges::count(versions, files) == 0) set_waits(*files, {});
  }
  if (versions.empty()) fleet.models.erase(model);
  if (fleet.unreviewed.erase(model) > 0 && fleet.unreviewed.empty()) listeners_.on_stops(fleet.id);
}

void SecondCopies::set_waits(Files& files, std::vector<StopWait> waits) {
  std::multiset<StopWait>& all = files.fleet->waits;
  bool has_changed = false;
  for (const StopWait& wait : waits) {
    has_changed = has_changed || !all.contains(wait);
    all.insert(wait);
  }
  for (const StopWait& wait : std::exchange(files.waits, std::move(waits))) {
    all.erase(all.find(wait));
    has_changed = has_changed || !all.contains(wait);
  }
  if (has_changed) listeners_.on_stops(files.fleet->id);
}

Duration SecondCopies::stop_delay(const std::string& fleet, const Text& pod_uid) const {
  const auto found = fleets_.find(fleet);
  if (found == fleets_.end()) return Duration::zero();
  const FleetFiles& known = found->second;
  const WorkerView* pod = worker_with_uid(*known.workers, pod_uid);
  if (pod == nullptr || !pod->shares_files || (known.models.empty() && known.unreviewed.empty()))
    return Duration::zero();
  if (!pod->terminating) return kHeirWait;
  Duration wait = Duration::zero();
  for (const auto& [waiting, limit] : known.waits) {
    if (waiting == pod_uid) wait = std::max(wait, limit);
  }
  for (const WorkerView& heir : *known.workers) {
    if (!known.unreviewed.empty()) wait = std::max(wait, wait_for_heir(heir));
  }
  const SteadyTime now = context_.clock.now();
  return std::max(wait - (now - pod->terminating_since.value_or(now)), Duration::zero());
}

bool SecondCopies::lacks_holder(const std::string& fleet, const kinds::DynamoModel& model) const {
  const auto known = fleets_.find(fleet);
  if (known == fleets_.end()) return false;
  const auto found = known->second.models.find(model.metadata.key());
  return found != known->second.models.end() &&
         std::ranges::any_of(found->second, [](const FilesPtr& files) {
           return files->wanted.copies > 1 && files->disks.holders.empty();
         });
}

bool SecondCopies::advance(const FilesPtr& files) {
  const std::vector<WorkerView>& workers = *files->fleet->workers;
  // Any cache may evict the files before the next search.
  if (!files->wanted.may_be_lost && std::ranges::all_of(workers, keeps_its_disk))
    files->disks.probed.clear();
  const SecondCopyPlan plan = plan_second_copy(files->wanted, files->disks, workers);
  std::vector<StopWait> waits;
  for (const WorkerView* worker : plan.awaited) waits.emplace_back(worker->pod_uid, plan.wait);
  set_waits(*files, std::move(waits));
  const auto submit = [&](QueueKey key) {
    ++files->calls;
    const auto [queue, is_new] = queues_.try_emplace(key);
    queue->second.push_back(files);
    if (is_new) tasks_.spawn("keep second copies", drain(std::move(key)));
  };
  if (files->calls == 0 && !files->is_paused) {
    for (const WorkerView* worker : plan.probes) submit({worker->pod_uid, Purpose::kProbe});
    if (plan.target != nullptr) submit({plan.target->pod_uid, Purpose::kCopy});
  }
  return !plan.probes.empty();
}

// A call is put together when its turn comes, because the workers may have changed meanwhile.
Async<> SecondCopies::drain(QueueKey key) {
  const bool is_copy = key.second == Purpose::kCopy;
  std::optional<worker::ResolveOutcome> silence;  // The rest of the queue would wait as long.
  while (!queues_.at(key).empty()) {
    const std::weak_ptr<Files> queued = std::move(queues_.at(key).front());
    queues_.at(key).pop_front();
    FilesPtr files = queued.lock();
    if (!files) continue;
    const Workers workers = files->fleet->workers;
    const WorkerView* worker = worker_with_uid(*workers, key.first);
    std::optional<worker::ResolveOutcome> outcome;
    if (worker != nullptr && worker->answers() && !(is_copy && worker->terminating)) {
      const ModelVersion version = files->wanted.version;
      worker::ResolveHints hints;
      if (is_copy) {
        hints = copy_hints(files->disks, *workers, *worker);
      } else {
        hints.listing_limit = Duration::zero();
      }
      hints.uid = files->uid;
      files.reset();
      outcome = silence;
      if (!outcome) {
        outcome = co_await client_.resolve(worker->worker_address(), version.uri,
                                           demand_terms(version), hints);
      }
      if (has_no_answer(*outcome)) silence = outcome;
      files = queued.lock();
      if (!files) continue;
    }
    if (outcome) record(key, files, *outcome);
    --files->calls;
    advance(files);
    if (files->wanted.may_be_lost) listeners_.on_model(files->model);
  }
  queues_.erase(key);
  co_return Result<>();
}

void SecondCopies::record(const QueueKey& key, const FilesPtr& files,
                          const worker::ResolveOutcome& outcome) {
  const auto& [pod_uid, purpose] = key;
  KnownDisks& disks = files->disks;
  if (worker_with_uid(*files->fleet->workers, pod_uid) == nullptr) return;
  if (!outcome.failure) {
    disks.holders.insert(pod_uid);
    disks.probed.insert(pod_uid);
  } else if (purpose == Purpose::kProbe && !has_not_looked(outcome)) {
    disks.holders.erase(pod_uid);
    disks.probed.insert(pod_uid);
  } else if (!std::exchange(files->is_paused, true)) {
    context_.log.warning("Failed to keep a second copy of a model's files",
                         {{"model", files->model.text()}, {"error", outcome.failure->message}});
    const unsigned doublings = std::min(disks.failures++, kCopyPauseDoublingsMax);
    tasks_.spawn("retry a second copy", resume(files, kFirstCopyPause * (1U << doublings)));
  }
}

Async<> SecondCopies::resume(std::weak_ptr<Files> files, Duration pause) {
  co_await context_.clock.sleep_for(pause);
  if (const FilesPtr paused = files.lock()) {
    paused->is_paused = false;
    if (!advance(paused) && paused->wanted.may_be_lost) listeners_.on_model(paused->model);
  }
  co_return Result<>();
}

}  // namespace dynamod::controllers::model
