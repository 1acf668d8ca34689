// Between two reports, a queue is taken to drain by the clock.
#include "gateway/routing/work_estimates.h"

#include <algorithm>
#include <utility>

namespace dynamod::gateway {

namespace {

// Each of hundreds of workers may report other speeds ten times a second.
constexpr Duration kMedianInterval = std::chrono::milliseconds(50);

}  // namespace

void WorkEstimates::reset(WorkerId id) {
  reported_.resize(workers_.size());
  unreported_ends_.resize(workers_.size());
  reported_[id] = {};
  unreported_ends_[id] = {};
  workers_[id].load.speeds = median_;
  is_median_stale_ = true;
}

void WorkEstimates::apply(WorkerId id, const placement::WorkReport& report, SteadyTime now) {
  const placement::Speeds& speeds = report.speeds;
  if (std::exchange(reported_[id], speeds) != speeds) is_median_stale_ = true;
  if (is_median_stale_ && now >= next_median_at_) update_median(now);
  WorkerLoad& load = workers_[id].load;
  load.speeds = placement::effective_speeds(speeds, median_);
  const Duration queued = placement::prefill_time(report.queued_bytes, load.speeds) +
                          (report.queued_loads * load.speeds.load) + report.delay;
  // The report may have been on its way when the latest requests arrived.
  load.queue_end = std::max(now + queued, std::exchange(unreported_ends_[id], {}));
}

QueuedWork WorkEstimates::add(WorkerId id, Duration work, SteadyTime now) {
  WorkerLoad& load = workers_[id].load;
  SteadyTime& unreported_end = unreported_ends_[id];
  if (load.requests == 0) load.queue_end = unreported_end = now;
  load.queue_end = std::max(load.queue_end, now) + work;
  unreported_end = std::max(unreported_end, now) + work;
  return {work, load.queue_end};
}

void WorkEstimates::remove(WorkerId id, const QueuedWork& work, SteadyTime now) {
  unreported_ends_[id] -= std::clamp(work.end - now, Duration::zero(), work.duration);
}

void WorkEstimates::update_median(SteadyTime now) {
  is_median_stale_ = false;
  next_median_at_ = now + kMedianInterval;
  const placement::Speeds median = placement::median_speeds(reported_, median_);
  if (std::exchange(median_, median) == median) return;
  for (WorkerId id = 0; id < reported_.size(); ++id) {
    workers_[id].load.speeds = placement::effective_speeds(reported_[id], median_);
  }
}

}  // namespace dynamod::gateway
