#include "gateway/workers/assignment.h"

#include <utility>

#include "gateway/workers/base_workers.h"

namespace dynamod::gateway {

void Assignment::confirm() {
  DYN_ASSERT(!is_finished_);
  if (!std::exchange(route_.is_loading, false)) return;
  route_.detour_limit.reset();
  const SteadyTime now = clock_->now();
  const MutexLock lock(base_->mutex_);
  base_->pool_of(*worker_).fleet.confirm(route_, now);
}

void Assignment::note_first_token() {
  DYN_ASSERT(!is_finished_);
  if (route_.ticket == 0) return;
  const MutexLock lock(base_->mutex_);
  base_->pool_of(*worker_).fleet.note_first_token(route_);
}

void Assignment::leave_queue() {
  DYN_ASSERT(!is_finished_);
  if (!route_.is_queued) return;
  const MutexLock lock(base_->mutex_);
  base_->pool_of(*worker_).fleet.leave_queue(route_);
  route_.is_queued = false;
}

void Assignment::finish() {
  if (!base_ || std::exchange(is_finished_, true)) return;
  const SteadyTime now = clock_->now();
  const MutexLock lock(base_->mutex_);
  base_->pool_of(*worker_).fleet.finish(route_, result_, now);
}

void Assignment::judge(Verdict verdict) {
  finish();
  const std::shared_ptr<BaseWorkers> base = std::move(base_);
  if (!base || !needs_verdict(result_)) return;
  const SteadyTime now = clock_->now();
  const MutexLock lock(base->mutex_);
  BaseWorkers::Pool& pool = base->pool_of(*worker_);
  if (pool.has(*worker_)) pool.fleet.judge(route_.visit, result_, verdict, now);
}

}  // namespace dynamod::gateway
