// Two containers run the hook at once, and the kubelet may cancel either call.
#include "agent/demand/drain.h"

#include "base/wait_for.h"

namespace dynamod::agent {

namespace {

constexpr Duration kDrainRecheck = std::chrono::milliseconds(100);
constexpr Duration kWaitRecheck = std::chrono::milliseconds(500);

}  // namespace

class Drain::Running {
 public:
  explicit Running(Drain& drain) : drain_(drain) { ++drain_.drains_; }

  Running(const Running&) = delete;
  Running& operator=(const Running&) = delete;

  ~Running() {
    --drain_.drains_;
    drain_.draining_until_ = drain_.clock_.now() + kDrainingLasts;
  }

 private:
  Drain& drain_;
};

Task<bool> Drain::drain() {
  const Running running(*this);
  ResidentTable& table = adapters_.slots().table();
  table.copies().announce(Urgency::kHoldings);
  const SteadyTime begun = clock_.now();
  co_await clock_.sleep_for(kDrainMin);
  const auto is_done = [this] { return is_drained(); };
  while (!is_overdue(begun)) {
    const bool is_over = co_await wait_for(clock_, table.copies().idle(), kDrainRecheck, is_done);
    if (is_over) co_return true;
  }
  co_return false;
}

// Any caller may wait, so this polls: the end of a request must not wake thousands of waiters.
Task<bool> Drain::wait() {
  const SteadyTime begun = clock_.now();
  co_await clock_.sleep_for(kDrainMin);
  while (!is_drained()) {
    if (is_overdue(begun)) co_return false;
    co_await clock_.sleep_for(kWaitRecheck);
  }
  co_return true;
}

bool Drain::is_drained() const {
  ResidentTable& table = adapters_.slots().table();
  return adapters_.readiness() == Readiness::kStarting || adapters_.is_stalled() ||
         (table.moving_count() == 0 && table.copies().requests() == 0);
}

bool Drain::is_overdue(SteadyTime begun) const {
  const bool has_requests = adapters_.slots().table().copies().requests() > 0;
  return clock_.now() - begun >= (has_requests ? kFinishLimit : kDrainLimit);
}

Task<> Drain::shut_down() {
  is_shutting_down_ = true;
  CopyIndex& copies = adapters_.slots().table().copies();
  copies.announce(Urgency::kHoldings);
  const auto is_idle = [&copies] { return copies.requests() == 0; };
  (void)co_await wait_for(clock_, copies.idle(), kFinishLimit, is_idle);
}

}  // namespace dynamod::agent
