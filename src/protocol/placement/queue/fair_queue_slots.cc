// The part of FairQueue that takes batch slots from some adapters for others. A slot is drained:
// its adapter finishes its running requests, and starts no further ones.
#include <algorithm>
#include <limits>
#include <tuple>

#include "protocol/placement/queue/fair_queue.h"

namespace dynamod::placement {

namespace {

constexpr double kMostService = std::numeric_limits<double>::infinity();

}  // namespace

// For fairness, at most half of the slots drain at a time, so that the others keep the batch full.
std::size_t FairQueue::review(SteadyTime now) {
  const Starvation starvation = find_starvation(now);
  const std::size_t draining = end_needless_drains(starvation.adapters, now);
  if (draining >= starvation.adapters) return 0;
  if (const std::size_t rotated = rotate_slots(now); rotated > 0) return rotated;
  if (draining >= std::max(batch_slots_ / 2, 1U)) return 0;
  Adapter* const drained = choose_to_drain(starvation, now);
  if (drained == nullptr) return 0;
  drained->draining_since = now;
  return 1;
}

bool FairQueue::is_starved(const Adapter& adapter, SteadyTime now) {
  return adapter.running == 0 && now - adapter.since >= kBatchSlotPatience;
}

FairQueue::Starvation FairQueue::find_starvation(SteadyTime now) const {
  Starvation found{.least_service = kMostService};
  if (batch_slots_ == 0 || used_slots_ < batch_slots_) return found;
  for (const auto& [name, adapter] : adapters_) {
    if (is_starved(adapter, now)) ++found.adapters;
  }
  for (const Entry& entry : waiting_) {
    if (entry.adapter == nullptr || !is_starved(entry.adapter->second, now)) continue;
    const Duration waited = now - entry.adapter->second.since;
    const bool is_overdue = waited >= kStarvationLimit;
    if (waited >= batch_slots_ * kBatchSlotPatience) found.takes_from_equals = true;
    found.least_service =
        std::min(found.least_service, is_overdue ? -kMostService : entry.tenant->second.service);
  }
  return found;
}

// Returns the number of slots that go on draining. A drain that one long request holds up is given
// up, and the next one gets twice the time.
std::size_t FairQueue::end_needless_drains(std::size_t starved, SteadyTime now) {
  std::size_t draining = 0;
  bool has_given_up = false;
  for (auto& [name, adapter] : adapters_) {
    if (!adapter.draining_since) continue;
    const bool is_too_slow = now - *adapter.draining_since >= drain_limit_;
    if (!is_too_slow && draining < starved) {
      ++draining;
      continue;
    }
    adapter.draining_since.reset();
    if (is_too_slow) adapter.since = now;
    has_given_up = has_given_up || is_too_slow;
  }
  if (has_given_up) drain_limit_ = std::min<Duration>(2 * drain_limit_, std::chrono::hours(24));
  return draining;
}

// Under overload, an adapter's requests time out while a trickle of others keeps a slot busy. So
// while the batch has room, a slot is drained at once if another adapter could put more requests
// into it. A tenant that is not overloaded never loses a slot in this way.
std::size_t FairQueue::rotate_slots(SteadyTime now) {
  if (running_.size() >= window_) return 0;
  for (auto& [name, adapter] : adapters_) {
    adapter.fresh = 0;
    adapter.may_rotate = adapter.running > 0 && !adapter.draining_since;
  }
  std::size_t most = 0;
  for (const Entry& entry : waiting_) {
    const Tenant& tenant = entry.tenant->second;
    if (entry.adapter != nullptr && is_starved(entry.adapter->second, now) &&
        is_overloaded(tenant, now) && now - entry.added_at <= slack_of(tenant, now))
      most = std::max(most, ++entry.adapter->second.fresh);
  }
  for (const Entry& entry : running_) {
    if (entry.adapter != nullptr && !is_overloaded(entry.tenant->second, now))
      entry.adapter->second.may_rotate = false;
  }
  std::size_t rotated = 0;
  for (auto& [name, adapter] : adapters_) {
    if (!adapter.may_rotate || adapter.running >= most) continue;
    adapter.draining_since = now;
    ++rotated;
  }
  return rotated;
}

// The adapter of the best served tenants, and of several the one with the fewest requests. No
// tenant loses its slot to one that has been served better.
FairQueue::Adapter* FairQueue::choose_to_drain(const Starvation& starvation, SteadyTime now) {
  for (auto& [name, adapter] : adapters_) adapter.least_service = kMostService;
  for (const Entry& entry : running_) {
    if (entry.adapter == nullptr) continue;
    double& least = entry.adapter->second.least_service;
    least = std::min(least, entry.tenant->second.service);
  }
  // An adapter whose drain was given up has the latest `since`.
  const auto rank = [this](const Adapter& adapter) {
    const SteadyTime since = drain_limit_ > kStarvationLimit ? adapter.since : SteadyTime();
    return std::tuple(since, -adapter.least_service, adapter.running);
  };
  Adapter* chosen = nullptr;
  for (const Entry& entry : running_) {
    Adapter* const adapter = entry.adapter != nullptr ? &entry.adapter->second : nullptr;
    if (adapter == nullptr || adapter->draining_since || now - adapter->since < kBatchSlotPatience)
      continue;
    const double lead = adapter->least_service - starvation.least_service;
    if (lead < 0 || (lead == 0 && !starvation.takes_from_equals)) continue;
    if (chosen == nullptr || rank(*adapter) < rank(*chosen)) chosen = adapter;
  }
  return chosen;
}

}  // namespace dynamod::placement
