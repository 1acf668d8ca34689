// The part of FairQueue that takes batch slots from some adapters for others. A slot is drained:
// its adapter finishes its running requests, and starts none that would keep the slot for longer.
#include <algorithm>
#include <chrono>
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
  const std::size_t draining = end_needless_drains(starvation.adapters);
  if (starvation.adapters == 0) return 0;
  estimate_releases(now);
  if (draining < starvation.adapters) {
    if (const std::size_t rotated = rotate_slots(now); rotated > 0) return rotated;
  }
  Adapter* const drained = choose_to_drain(starvation, now);
  if (drained == nullptr) return 0;
  const std::size_t draining_max =
      std::min<std::size_t>(starvation.adapters, std::max(batch_slots_ / 2, 1U));
  if (draining >= draining_max && !end_slower_drain(*drained, now)) return 0;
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

Duration FairQueue::expected_time(const Adapter& adapter, std::uint32_t tokens_max) const {
  std::optional<Duration> time = adapter.times.expected(tokens_max);
  if (!time) time = times_.expected(tokens_max);
  return time.value_or(AnswerTimes::assumed(tokens_max));
}

// An answer that is overdue is taken to need as long again as it is overdue.
Duration FairQueue::time_left(const Entry& entry, SteadyTime now) const {
  return std::chrono::abs(expected_time(entry.adapter->second, entry.output_tokens_max) -
                          (now - entry.started_at));
}

bool FairQueue::would_end_first(const Request& request, SteadyTime since, SteadyTime now) const {
  const auto adapter = adapters_.find(request.adapter);
  if (adapter == adapters_.end() || adapter->second.running == 0) return false;
  const Duration own = expected_time(adapter->second, request.output_tokens_max);
  return std::ranges::any_of(running_, [&](const Entry& entry) {
    return entry.adapter == &*adapter && entry.started_at <= since &&
           2 * own <= time_left(entry, now);
  });
}

void FairQueue::estimate_releases(SteadyTime now) {
  for (const Entry& entry : running_) {
    if (entry.adapter != nullptr) entry.adapter->second.release = {};
  }
  for (Entry& entry : running_) {
    if (entry.adapter == nullptr) continue;
    Adapter& adapter = entry.adapter->second;
    SlotRelease& release = adapter.release;
    const Duration left = time_left(entry, now);
    if (!adapter.draining_since) entry.has_passed_drain = false;
    if (!entry.has_passed_drain) {
      release.after = std::max(release.after, left);
    } else if (left > release.late_after) {
      release.late_after = left;
      release.late_tokens_max = entry.output_tokens_max;
    }
  }
}

// A request that has passed the drain may turn out to be long. Only requests with a much lower
// limit can pass that one in turn, so that a drain always ends.
bool FairQueue::passes_drain(const Entry& entry) const {
  const SlotRelease& release = entry.adapter->second.release;
  const std::uint32_t own_max = entry.output_tokens_max;
  const bool has_lower_limit =
      own_max > 0 && (release.late_tokens_max == 0 || own_max <= release.late_tokens_max / 2);
  return 2 * expected_time(entry.adapter->second, own_max) <=
         (has_lower_limit ? release.of_all() : release.after);
}

// Returns the number of slots that go on draining.
std::size_t FairQueue::end_needless_drains(std::size_t starved) {
  std::size_t draining = 0;
  for (auto& [name, adapter] : adapters_) {
    if (!adapter.draining_since) continue;
    if (draining < starved) {
      ++draining;
    } else {
      adapter.draining_since.reset();
    }
  }
  return draining;
}

// Gives up one drain that a long request holds up, if `quicker` should free its slot in half the
// time.
bool FairQueue::end_slower_drain(const Adapter& quicker, SteadyTime now) {
  for (auto& [name, adapter] : adapters_) {
    if (!adapter.draining_since || now - *adapter.draining_since < kStarvationLimit ||
        adapter.release.of_all() <= 2 * quicker.release.of_all())
      continue;
    adapter.draining_since.reset();
    return true;
  }
  return false;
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

// Of the adapters that should free their slots soon, this is that of the best served tenants, and
// of several the one with the fewest requests. If none should, it is the quickest. No tenant loses
// its slot to one that has been served better.
FairQueue::Adapter* FairQueue::choose_to_drain(const Starvation& starvation, SteadyTime now) {
  for (auto& [name, adapter] : adapters_) adapter.least_service = kMostService;
  for (const Entry& entry : running_) {
    if (entry.adapter == nullptr) continue;
    double& least = entry.adapter->second.least_service;
    least = std::min(least, entry.tenant->second.service);
  }
  const auto rank = [](const Adapter& adapter) {
    const Duration release = std::max(adapter.release.of_all(), kStarvationLimit / 2);
    return std::tuple(release, -adapter.least_service, adapter.running);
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
