#include "gateway/folders/lookup_queue.h"

#include <algorithm>

#include "gateway/folders/lookup_errors.h"

namespace dynamod::gateway {

namespace {

constexpr Duration kMissBudget = kMissBurst * kMissCost;

}  // namespace

std::optional<LookupResult> LookupQueue::ask(const Lookup& lookup, SteadyTime now) {
  Key key(lookup.tenant, lookup.name);
  if (const Remembered* known = results_.peek(key); known != nullptr && now < known->until)
    return known->result;
  if (open_.contains(key)) return std::nullopt;
  Account& account = accounts_[lookup.tenant];
  if (!has_budget(account, lookup, now) || account.waiting.size() >= kTenantWaitingLookupsMax) {
    missed_at_.put(lookup.connection, now);
    return LookupResult{too_many_lookups()};
  }
  open_.insert(std::move(key));
  account.waiting.push_back(lookup);
  return std::nullopt;
}

std::optional<Lookup> LookupQueue::start_next(SteadyTime now) {
  std::erase_if(accounts_, [now](const auto& entry) {
    const Account& account = entry.second;
    return account.waiting.empty() && account.running == 0 && account.paid_at <= now;
  });
  Account* next = nullptr;
  for (auto& [tenant, account] : accounts_) {
    while (!account.waiting.empty() && !has_budget(account, account.waiting.front(), now)) {
      remember(account.waiting.front(), {too_many_lookups()}, now);
      account.waiting.pop_front();
    }
    const std::size_t fewest = next != nullptr ? next->running : kTenantRunningLookupsMax;
    if (!account.waiting.empty() && account.running < fewest) next = &account;
  }
  if (next == nullptr || running_ == kRunningLookupsMax) return std::nullopt;
  Lookup lookup = std::move(next->waiting.front());
  next->waiting.pop_front();
  ++next->running;
  ++running_;
  return lookup;
}

void LookupQueue::finish(const Lookup& lookup, LookupResult result, SteadyTime now) {
  Account& account = accounts_.at(lookup.tenant);
  --account.running;
  --running_;
  if (result.error && result.error->status != 503) {
    account.paid_at = std::max(account.paid_at, now) + kMissCost;
    missed_at_.put(lookup.connection, now);
  }
  remember(lookup, std::move(result), now);
}

bool LookupQueue::has_budget(const Account& account, const Lookup& lookup, SteadyTime now) const {
  const SteadyTime* missed_at = missed_at_.peek(lookup.connection);
  const bool has_missed = missed_at != nullptr && now - *missed_at < kMissBudget;
  return account.paid_at < now + (has_missed ? kMissBudget / 2 : kMissBudget);
}

void LookupQueue::remember(const Lookup& lookup, LookupResult result, SteadyTime now) {
  const bool is_miss = result.error && result.error->status != 429;
  Key key(lookup.tenant, lookup.name);
  open_.erase(key);
  results_.put(std::move(key), {std::move(result), now + (is_miss ? kMissMemory : kLookupPause)});
}

}  // namespace dynamod::gateway
