#include "protocol/placement/queue/fair_queue.h"

#include <algorithm>
#include <limits>

namespace dynamod::placement {

namespace {

constexpr std::uint64_t kStarvedTurnInterval = 4;
// Even an empty request costs its tenant something.
constexpr double kRequestTokensMin = 1;
constexpr double kUnlimitedService = std::numeric_limits<double>::infinity();

}  // namespace

FairQueue::Handle FairQueue::add(const Request& request, SteadyTime now) {
  Entry entry{.id = ++last_id_,
              .tenant = &*tenants_.try_emplace(request.tenant).first,
              .adapter = nullptr,
              .tokens = std::max(request.tokens, kRequestTokensMin),
              .is_stream = request.is_stream,
              .client = request.client,
              .added_at = now,
              .output_tokens_max = request.output_tokens_max};
  Tenant& tenant = entry.tenant->second;
  tenant.weight = std::max(request.weight, 1U);
  forget_old_departures(tenant, now);
  if (tenant.departures) {
    tenant.departures->note_arrival(now);
    entry.is_patient = tenant.departures->is_patient(request.client, now);
  }
  if (tenant.waiting++ == 0) {
    tenant.service = std::max(tenant.service, level_);
    tenant.waiting_since = now;
  }
  if (!request.adapter.empty()) {
    const auto [adapter, is_new] = adapters_.try_emplace(request.adapter, Adapter{.since = now});
    ++adapter->second.waiting;
    adapter->second.running_max = request.running_max;
    if (adapter->second.running == 0) adapter->second.slots = request.slots;
    entry.adapter = &*adapter;
    // If several requests have waited for one load, the first pays for it.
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

// Under overload, the newest request has the most time left. Two kinds of request still go in their
// order: those of patient clients once they are due, and those of a queue that is short
// enough to start in time. Without the latter, a fixed pool of clients would never recover.
template <class Predicate>
FairQueue::Handle FairQueue::choose_for_tenant(Handle oldest, const Predicate& is_eligible,
                                               SteadyTime now) {
  const Tenant& tenant = oldest->tenant->second;
  if (!is_overloaded(tenant, now) || is_due(*oldest, now)) return oldest;
  const Duration age_max = is_queue_short(tenant, now) ? slack_of(tenant, now) : Duration::min();
  auto chosen = oldest;
  for (auto entry = oldest; entry != waiting_.end() && now - chosen->added_at > age_max; ++entry) {
    if (entry->tenant != oldest->tenant || !is_eligible(*entry)) continue;
    chosen = entry;
    if (entry->is_patient && is_due(*entry, now)) break;
  }
  if (chosen != oldest) ++reordered_;
  return chosen;
}

// A drained slot goes to a starved adapter first, or the adapter that gave it up could take it
// back. The level follows only the tenants that are chosen as least served: a starved tenant may be
// far ahead, and would lift all others with it.
std::optional<FairQueue::Handle> FairQueue::start_next(std::size_t window, SteadyTime now) {
  window_ = window;
  while (drained_slots_ > 0) {
    --drained_slots_;
    if (const auto starved = choose_for_drained_slot(now)) return start(*starved, now);
  }
  if (waiting_.empty() || running_.size() >= window) return std::nullopt;
  const auto is_eligible = [this, now](const Entry& entry) { return may_start(entry, now); };
  std::optional<Handle> chosen;
  if (turns_ % kStarvedTurnInterval == 0) chosen = choose_starved_tenant(now);
  if (!chosen) {
    chosen = least_served(is_eligible);
    if (!chosen) return std::nullopt;
    level_ = std::max(level_, (*chosen)->tenant->second.service);
  }
  ++turns_;
  return start(choose_for_tenant(*chosen, is_eligible, now), now);
}

void FairQueue::charge(Handle request, double tokens) {
  if (waiting_.empty()) return;
  Tenant& tenant = request->tenant->second;
  tenant.service += tokens / tenant.weight;
}

void FairQueue::release(Handle request, SteadyTime now) {
  DYN_ASSERT(request->state == State::kRunning);
  leave_slot(*request, now);
  request->state = State::kReleased;
  released_.splice(released_.end(), running_, request);
}

void FairQueue::remove(Handle request, Ending ending, SteadyTime now) {
  learn(*request, ending, now);
  if (ending.kind == Ending::Kind::kAnswered && request->adapter != nullptr &&
      request->state == State::kRunning) {
    for (AnswerTimes* times : {&times_, &request->adapter->second.times})
      times->note(request->output_tokens_max, now - request->started_at);
  }
  leave_slot(*request, now);
  auto& [name, tenant] = *request->tenant;
  if (request->state == State::kWaiting) {
    --tenant.waiting;
    waiting_.erase(request);
  } else {
    --tenant.started;
    (request->state == State::kRunning ? running_ : released_).erase(request);
  }
  if (tenant.started + tenant.waiting == 0) tenants_.erase(tenants_.find(name));
  if (tenants_.empty()) level_ = 0;
}

FairQueue::Handle FairQueue::newest_of_largest() {
  DYN_ASSERT(!waiting_.empty());
  auto chosen = waiting_.begin();
  for (auto entry = chosen; entry != waiting_.end(); ++entry) {
    if (entry->tenant->second.waiting >= chosen->tenant->second.waiting) chosen = entry;
  }
  return chosen;
}

bool FairQueue::may_start(const Entry& entry, SteadyTime now) const {
  if (is_capped(entry.tenant->second, now) && !is_due(entry, now)) return false;
  if (entry.adapter == nullptr) return true;
  const Adapter& adapter = entry.adapter->second;
  if (adapter.running >= adapter.running_max) return false;
  if (batch_slots_ == 0) return true;
  if (adapter.running == 0) return used_slots_ < batch_slots_;
  return !adapter.draining_since || passes_drain(entry);
}

std::optional<FairQueue::Handle> FairQueue::choose_for_drained_slot(SteadyTime now) {
  const auto is_eligible = [this, now](const Entry& entry) {
    return entry.adapter != nullptr && is_starved(entry.adapter->second, now) &&
           may_start(entry, now);
  };
  if (++handovers_ % kStarvedTurnInterval == 0) {
    const auto oldest = std::ranges::find_if(waiting_, [&](const Entry& entry) {
      return is_eligible(entry) && now - entry.adapter->second.since >= kStarvationLimit;
    });
    if (oldest != waiting_.end()) return oldest;
  }
  const std::optional<Handle> oldest = least_served(is_eligible);
  if (!oldest) return std::nullopt;
  return choose_for_tenant(*oldest, is_eligible, now);
}

std::optional<FairQueue::Handle> FairQueue::choose_starved_tenant(SteadyTime now) {
  const auto oldest = std::ranges::find_if(waiting_, [this, now](const Entry& entry) {
    return now - entry.tenant->second.waiting_since >= kStarvationLimit && may_start(entry, now);
  });
  return oldest == waiting_.end() ? std::nullopt : std::optional(oldest);
}

FairQueue::Handle FairQueue::start(Handle request, SteadyTime now) {
  running_.splice(running_.end(), waiting_, request);
  request->state = State::kRunning;
  request->started_at = now;
  request->batch_at_start = batch();
  Tenant& tenant = request->tenant->second;
  --tenant.waiting;
  ++tenant.started;
  if (tenant.departures)
    tenant.departures->note_start(request->client, now - request->added_at, now);
  tenant.waiting_since = now;
  tenant.service = std::max(tenant.service, level_);  // waiting for a slot earns no credit either
  tenant.service += request->tokens / tenant.weight;
  if (request->adapter == nullptr) return request;
  Adapter& adapter = request->adapter->second;
  --adapter.waiting;
  request->has_passed_drain = adapter.draining_since.has_value();
  if (adapter.running++ == 0) {
    used_slots_ += adapter.slots;
    adapter.since = now;
  }
  return request;
}

void FairQueue::leave_slot(Entry& entry, SteadyTime now) {
  if (entry.adapter == nullptr) return;
  auto& [name, adapter] = *std::exchange(entry.adapter, nullptr);
  const bool is_running = entry.state == State::kRunning;
  --(is_running ? adapter.running : adapter.waiting);
  if (is_running && adapter.running == 0) {
    used_slots_ -= adapter.slots;
    adapter.since = now;
    if (std::exchange(adapter.draining_since, std::nullopt)) ++drained_slots_;
  }
  // This may have been the request that others could pass.
  if (is_running && adapter.draining_since) estimate_releases(now);
  if (adapter.running + adapter.waiting == 0) adapters_.erase(adapters_.find(name));
}

}  // namespace dynamod::placement
