// Start-time fair queueing, with tokens as the unit of service. The level follows the tenants that
// are chosen, so service without competition leaves no debt.
#include "protocol/placement/queue/fair_queue.h"

#include <algorithm>
#include <limits>
#include <tuple>

namespace dynamod::placement {

namespace {

constexpr std::uint64_t kStarvedTurnInterval = 4;
// So that empty requests are not free.
constexpr double kRequestTokensMin = 1;
constexpr double kUnlimitedService = std::numeric_limits<double>::infinity();

}  // namespace

FairQueue::Handle FairQueue::add(const Request& request, SteadyTime now) {
  Entry entry{++last_id_, &*tenants_.try_emplace(request.tenant).first, nullptr,
              std::max(request.tokens, kRequestTokensMin)};
  Tenant& tenant = entry.tenant->second;
  tenant.weight = std::max(request.weight, 1U);
  if (tenant.waiting++ == 0) {
    tenant.service = std::max(tenant.service, level_);
    tenant.waiting_since = now;
  }
  if (!request.adapter.empty()) {
    const auto [adapter, is_new] = adapters_.try_emplace(request.adapter, Adapter{.since = now});
    ++adapter->second.waiting;
    adapter->second.running_max = request.running_max;
    entry.adapter = &*adapter;
    // Of the requests that have waited for one load, the first pays for it.
    if (is_new && request.has_caused_load) entry.tokens += kLoadTokens;
  }
  return waiting_.insert(waiting_.end(), entry);
}

template <class Predicate>
std::optional<FairQueue::Handle> FairQueue::least_served(const Predicate& is_eligible) {
  std::optional<Handle> least;
  double least_service = kUnlimitedService;
  for (auto entry = waiting_.begin(); entry != waiting_.end(); ++entry) {
    const double service = entry->tenant->second.service;
    if (service >= least_service || !is_eligible(*entry)) continue;
    least = entry;
    least_service = service;
  }
  return least;
}

std::optional<FairQueue::Handle> FairQueue::start_next(std::size_t window, SteadyTime now) {
  while (drained_slots_ > 0) {
    --drained_slots_;
    if (const auto starved = choose_for_drained_slot(now)) return start(*starved, now);
  }
  if (waiting_.empty() || running_.size() >= window) return std::nullopt;
  std::optional<Handle> chosen;
  if (turns_ % kStarvedTurnInterval == 0) chosen = choose_starved_tenant(now);
  if (!chosen) {
    chosen = least_served([this](const Entry& entry) { return may_start(entry); });
    if (!chosen) return std::nullopt;
    level_ = std::max(level_, (*chosen)->tenant->second.service);
  }
  ++turns_;
  return start(*chosen, now);
}

void FairQueue::charge(Handle request, double tokens) {
  if (waiting_.empty()) return;
  Tenant& tenant = request->tenant->second;
  tenant.service += tokens / tenant.weight;
}

void FairQueue::remove(Handle request, SteadyTime now) {
  const Entry entry = *request;
  (entry.is_running ? running_ : waiting_).erase(request);
  Tenant& tenant = entry.tenant->second;
  --(entry.is_running ? tenant.running : tenant.waiting);
  if (tenant.running + tenant.waiting == 0) tenants_.erase(tenants_.find(entry.tenant->first));
  if (tenants_.empty()) level_ = 0;
  if (entry.adapter == nullptr) return;
  Adapter& adapter = entry.adapter->second;
  --(entry.is_running ? adapter.running : adapter.waiting);
  if (entry.is_running && adapter.running == 0) {
    --used_slots_;
    adapter.since = now;
    if (std::exchange(adapter.draining_since, std::nullopt)) {
      ++drained_slots_;
      drain_limit_ = kStarvationLimit;
    }
  }
  if (adapter.running + adapter.waiting == 0) adapters_.erase(adapters_.find(entry.adapter->first));
}

FairQueue::Handle FairQueue::newest_of_largest() {
  DYN_ASSERT(!waiting_.empty());
  auto chosen = waiting_.begin();
  for (auto entry = chosen; entry != waiting_.end(); ++entry) {
    if (entry->tenant->second.waiting >= chosen->tenant->second.waiting) chosen = entry;
  }
  return chosen;
}

// At most half of the slots drain at a time, so that the others keep the batch full. A drain that
// one long request holds up is given up, and the next one gets twice the time.
bool FairQueue::review(SteadyTime now) {
  const Starvation starvation = find_starvation(now);
  std::size_t draining = 0;
  bool has_given_up = false;
  for (auto& [name, adapter] : adapters_) {
    if (!adapter.draining_since) continue;
    const bool is_too_slow = now - *adapter.draining_since >= drain_limit_;
    if (!is_too_slow && draining < starvation.adapters) {
      ++draining;
      continue;
    }
    adapter.draining_since.reset();
    if (is_too_slow) adapter.since = now;
    has_given_up = has_given_up || is_too_slow;
  }
  if (has_given_up) drain_limit_ = std::min<Duration>(2 * drain_limit_, std::chrono::hours(24));
  if (draining >= std::min<std::size_t>(starvation.adapters, std::max(batch_slots_ / 2, 1U)))
    return false;
  Adapter* const drained = choose_to_drain(starvation, now);
  if (drained != nullptr) drained->draining_since = now;
  return drained != nullptr;
}

bool FairQueue::may_start(const Entry& entry) const {
  if (entry.adapter == nullptr) return true;
  const Adapter& adapter = entry.adapter->second;
  if (adapter.running >= adapter.running_max) return false;
  if (batch_slots_ == 0) return true;
  return adapter.running > 0 ? !adapter.draining_since : used_slots_ < batch_slots_;
}

bool FairQueue::is_starved(const Adapter& adapter, SteadyTime now) {
  return adapter.running == 0 && now - adapter.since >= kBatchSlotPatience;
}

std::optional<FairQueue::Handle> FairQueue::choose_for_drained_slot(SteadyTime now) {
  const auto is_eligible = [this, now](const Entry& entry) {
    return entry.adapter != nullptr && is_starved(entry.adapter->second, now) && may_start(entry);
  };
  if (++handovers_ % kStarvedTurnInterval == 0) {
    const auto oldest = std::ranges::find_if(waiting_, [&](const Entry& entry) {
      return is_eligible(entry) && now - entry.adapter->second.since >= kStarvationLimit;
    });
    if (oldest != waiting_.end()) return oldest;
  }
  return least_served(is_eligible);
}

std::optional<FairQueue::Handle> FairQueue::choose_starved_tenant(SteadyTime now) {
  const auto oldest = std::ranges::find_if(waiting_, [this, now](const Entry& entry) {
    return now - entry.tenant->second.waiting_since >= kStarvationLimit && may_start(entry);
  });
  return oldest == waiting_.end() ? std::nullopt : std::optional(oldest);
}

FairQueue::Handle FairQueue::start(Handle request, SteadyTime now) {
  running_.splice(running_.end(), waiting_, request);
  request->is_running = true;
  Tenant& tenant = request->tenant->second;
  --tenant.waiting;
  ++tenant.running;
  tenant.waiting_since = now;
  tenant.service = std::max(tenant.service, level_);  // waiting for a slot earns no credit either
  tenant.service += request->tokens / tenant.weight;
  if (request->adapter == nullptr) return request;
  Adapter& adapter = request->adapter->second;
  --adapter.waiting;
  if (adapter.running++ == 0) {
    ++used_slots_;
    adapter.since = now;
  }
  return request;
}

FairQueue::Starvation FairQueue::find_starvation(SteadyTime now) const {
  Starvation found{.least_service = kUnlimitedService};
  if (batch_slots_ == 0 || used_slots_ < batch_slots_) return found;
  for (const auto& [name, adapter] : adapters_) {
    if (is_starved(adapter, now)) ++found.adapters;
  }
  for (const Entry& entry : waiting_) {
    if (entry.adapter == nullptr || !is_starved(entry.adapter->second, now)) continue;
    const Duration waited = now - entry.adapter->second.since;
    const bool is_overdue = waited >= kStarvationLimit;
    if (waited >= batch_slots_ * kBatchSlotPatience) found.takes_from_equals = true;
    found.least_service = std::min(found.least_service,
                                   is_overdue ? -kUnlimitedService : entry.tenant->second.service);
  }
  return found;
}

// The adapter of the best served tenants, and of several the one with the fewest requests. No
// tenant loses its slot to one that has been served better.
FairQueue::Adapter* FairQueue::choose_to_drain(const Starvation& starvation, SteadyTime now) {
  for (auto& [name, adapter] : adapters_) adapter.least_service = kUnlimitedService;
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
