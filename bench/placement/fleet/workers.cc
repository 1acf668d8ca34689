// A full batch is counted, and does not delay its request.
#include "bench/placement/fleet/workers.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "protocol/placement/capabilities.h"

namespace dynamod::bench {

using placement::CopyState;

placement::Version version_of(AdapterId adapter) {
  return {.uid = std::to_string(adapter), .source = "source", .revision = "revision"};
}

Admission SimulatedWorker::admit(AdapterId adapter, double now) {
  Admission admission{.starts_load = !copies_.contains(adapter), .requests_before = requests_++};
  if (admission.starts_load) {
    evict_for_load();
    ++queued_loads_;
    loader_free_at_ = std::max(loader_free_at_, now) + load_seconds_;
    copies_[adapter].ready_at = loader_free_at_;
  }
  Copy& copy = copies_[adapter];
  if (copy.requests++ == 0) admission.meets_full_batch = active_adapters_++ >= slots_.batch;
  admission.ready_at = copy.ready_at;
  changed_.insert(adapter);
  return admission;
}

// If every copy is in use, the slots are exceeded until the next load.
void SimulatedWorker::evict_for_load() {
  while (copies_.size() >= slots_.host) {
    const auto victim = std::ranges::min_element(copies_, {}, [](const auto& entry) {
      return std::pair(entry.second.requests > 0, entry.second.last_use);
    });
    if (victim->second.requests > 0) return;
    changed_.insert(victim->first);
    copies_.erase(victim);
  }
}

void SimulatedWorker::finish_load(AdapterId adapter) {
  copies_.at(adapter).is_loaded = true;
  --queued_loads_;
  changed_.insert(adapter);
}

void SimulatedWorker::finish_request(AdapterId adapter, double now) {
  Copy& copy = copies_.at(adapter);
  copy.last_use = now;
  if (--copy.requests == 0) --active_adapters_;
  --requests_;
  changed_.insert(adapter);
}

placement::HoldingsUpdate SimulatedWorker::take_update() {
  placement::HoldingsUpdate update{.epoch = "epoch",
                                   .sequence = sequence_,
                                   .is_snapshot = sequence_ == 0,
                                   .is_ready = true,
                                   .slots = slots_,
                                   .requests = requests_};
  // These workers have no prompts, and their downloads take no time.
  update.work = placement::WorkReport{
      .queued_loads = queued_loads_,
      .speeds = {.load = std::chrono::round<Duration>(std::chrono::duration<double>(load_seconds_)),
                 .download = Duration(1)}};
  if (sequence_++ == 0) {
    update.capabilities = {std::string(placement::kCanCarry),
                           std::string(placement::kCanLoadOnDemand)};
  }
  for (const AdapterId adapter : std::exchange(changed_, {})) {
    placement::Copy report{version_of(adapter), std::to_string(adapter), CopyState::kGone};
    if (const auto copy = copies_.find(adapter); copy != copies_.end()) {
      report.state = copy->second.is_loaded ? CopyState::kLoaded : CopyState::kLoading;
      report.requests = copy->second.requests;
    }
    update.copies.push_back(std::move(report));
  }
  return update;
}

}  // namespace dynamod::bench
