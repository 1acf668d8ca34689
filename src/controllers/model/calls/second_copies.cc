// Both calls are resolves that require the digest. A probe may use only the agent's own cache.
#include "controllers/model/calls/second_copies.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "controllers/model/calls/named_digests.h"
#include "controllers/model/planning/peers.h"
#include "controllers/model/state/versions.h"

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

void forget_departed(KnownDisks& disks, const std::vector<WorkerView>& workers) {
  const auto has_left = [&](const Text& pod_uid) {
    return std::ranges::count(workers, pod_uid, &WorkerView::pod_uid) == 0;
  };
  std::erase_if(disks.holders, has_left);
  std::erase_if(disks.probed, has_left);
}

}  // namespace

SecondCopies::SecondCopies(const Context& context, worker::WorkerClient& client, OnChange on_change)
    : context_(context),
      client_(client),
      on_change_(std::move(on_change)),
      tasks_(context.executor) {}

void SecondCopies::set_workers(const std::string& fleet, const std::vector<WorkerView>& workers) {
  std::map<Text, bool> pods;
  for (const WorkerView& worker : workers) {
    if (keeps_its_disk(worker)) pods.emplace(worker.pod_uid, worker.answers());
  }
  if (std::exchange(fleets_[fleet], pods) == pods) return;
  const auto lacks_copy = [&](const FilesPtr& files) {
    const auto copies = std::ranges::count_if(
        files->disks.holders, [&](const Text& pod_uid) { return pods.contains(pod_uid); });
    return files->fleet == fleet && std::cmp_less(copies, std::min(kDiskCopiesWanted, pods.size()));
  };
  for (const auto& [model, versions] : models_) {
    if (std::ranges::any_of(versions, lacks_copy)) on_change_(model);
  }
}

void SecondCopies::review(const std::string& fleet, ModelWorld& world) {
  if (mode_of(world) != Mode::kActive || !world.workers) return;
  const kube::ObjectKey key = world.model->metadata.key();
  const std::optional<placement::NamedDigests> named = named_digests(*world.model);
  const std::vector<FilesPtr> before = std::exchange(models_[key], {});
  for (const ServingVersion& serving : versions_to_protect(world, named && named->is_only_copy)) {
    const auto known = std::ranges::find_if(before, [&](const FilesPtr& one) {
      return one->fleet == fleet && one->digest == serving.version.digest;
    });
    const FilesPtr files = known != before.end()
                               ? *known
                               : std::make_shared<Files>(Files{key, fleet, serving.version.digest});
    forget_departed(files->disks, *world.workers);
    const bool may_search =
        serving.may_be_lost || !std::ranges::all_of(*world.workers, keeps_its_disk);
    // Any cache may evict the files before the next search.
    if (!may_search) files->disks.probed.clear();
    files->disks.holders.insert(serving.loaded.begin(), serving.loaded.end());
    if (files->disks.holders.empty() && !may_search) continue;
    models_[key].push_back(files);
    for (const Text& pod_uid : files->disks.holders)
      world.disk_copies.push_back({pod_uid, files->digest});
    const SecondCopyPlan plan = plan_second_copy(serving, files->disks, *world.workers);
    world.searches_disks = world.searches_disks || !plan.probes.empty();
    start_calls(world, serving, plan, files);
  }
  if (models_[key].empty()) forget(key);
}

bool SecondCopies::lacks_holder(const kinds::DynamoModel& model) const {
  const auto found = models_.find(model.metadata.key());
  const auto is_unknown = [&](const std::optional<kinds::AcceptedVersion>& accepted) {
    const auto is_held = [&](const FilesPtr& files) {
      return files->digest == accepted->digest && !files->disks.holders.empty();
    };
    return accepted && !accepted->digest.empty() &&
           (found == models_.end() || std::ranges::none_of(found->second, is_held));
  };
  return is_unknown(model.status.accepted) ||
         (model.status.canary && is_unknown(model.status.canary->accepted));
}

void SecondCopies::start_calls(const ModelWorld& world, const ServingVersion& serving,
                               const SecondCopyPlan& plan, const FilesPtr& files) {
  if (files->probes > 0 || files->is_copying || files->is_paused) return;
  const auto call_to = [&](const WorkerView& worker) {
    return Call{.files = files,
                .address = worker.worker_address(),
                .uri = serving.version.uri,
                .terms = demand_terms(serving.version),
                .hints = {.uid = world.model->metadata.uid}};
  };
  for (const WorkerView* worker : plan.probes) {
    Call probe = call_to(*worker);
    probe.hints.listing_limit = Duration::zero();
    ++files->probes;
    submit({worker->pod_uid, Purpose::kProbe}, std::move(probe));
  }
  if (plan.target == nullptr) return;
  Call copy = call_to(*plan.target);
  copy.hints.peers = hints_for(holders_of(world, serving.version), *plan.target).peers;
  copy.hints.wants_digest = true;
  files->is_copying = true;
  submit({plan.target->pod_uid, Purpose::kCopy}, std::move(copy));
}

void SecondCopies::submit(QueueKey key, Call call) {
  const auto [queue, is_new] = queues_.try_emplace(key);
  queue->second.push_back(std::move(call));
  if (is_new) tasks_.spawn("keep second copies", drain(std::move(key)));
}

Async<> SecondCopies::drain(QueueKey key) {
  std::optional<worker::ResolveOutcome> silence;  // The rest of the queue would wait as long.
  while (!queues_.at(key).empty()) {
    const Call call = std::move(queues_.at(key).front());
    queues_.at(key).pop_front();
    if (call.files.expired()) continue;
    worker::ResolveOutcome outcome;
    if (silence) {
      outcome = *silence;
    } else {
      outcome = co_await client_.resolve(call.address, call.uri, call.terms, call.hints);
    }
    if (has_no_answer(outcome)) silence = outcome;
    if (const FilesPtr files = call.files.lock()) record(key, files, outcome);
  }
  queues_.erase(key);
  co_return Result<>();
}

void SecondCopies::record(const QueueKey& key, const FilesPtr& files,
                          const worker::ResolveOutcome& outcome) {
  const auto& [pod_uid, purpose] = key;
  KnownDisks& disks = files->disks;
  if (purpose == Purpose::kProbe) {
    --files->probes;
  } else {
    files->is_copying = false;
  }
  if (!outcome.failure) {
    disks.holders.insert(pod_uid);
    disks.probed.insert(pod_uid);
  } else if (purpose == Purpose::kProbe && !has_no_answer(outcome)) {
    disks.holders.erase(pod_uid);
    disks.probed.insert(pod_uid);
  } else if (!std::exchange(files->is_paused, true)) {
    context_.log.warning("Failed to keep a second copy of a model's files",
                         {{"model", files->model.text()}, {"error", outcome.failure->message}});
    const unsigned doublings = std::min(disks.failures++, kCopyPauseDoublingsMax);
    tasks_.spawn("retry a second copy", resume(files, kFirstCopyPause * (1U << doublings)));
  }
  if (files->probes == 0 || !outcome.failure) on_change_(files->model);
}

Async<> SecondCopies::resume(std::weak_ptr<Files> files, Duration pause) {
  co_await context_.clock.sleep_for(pause);
  if (const FilesPtr paused = files.lock()) {
    paused->is_paused = false;
    on_change_(paused->model);
  }
  co_return Result<>();
}

}  // namespace dynamod::controllers::model
