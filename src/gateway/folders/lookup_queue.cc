#include "gateway/folders/lookup_queue.h"

#include <algorithm>
#include <utility>

#include "gateway/folders/lookup_errors.h"

namespace dynamod::gateway {

namespace {

constexpr Duration kMissBudget = kMissBurst * kMissCost;

}  // namespace

LookupQueue::Key LookupQueue::key_of(const Lookup& lookup) {
  return {lookup.tenant, lookup.name, lookup.occasion};
}

LookupQueue::AccountKey LookupQueue::account_of(const Lookup& lookup) {
  return {lookup.tenant, lookup.folder, lookup.purpose, lookup.is_retry};
}

std::optional<LookupResult> LookupQueue::ask(Lookup lookup, SteadyTime now) {
  Key key = key_of(lookup);
  const Remembered* known = results_.peek(key);
  if (known != nullptr && now < known->until) return known->result;
  if (open_.contains(key)) return std::nullopt;
  lookup.is_retry = known != nullptr && known->result.error && known->result.error->status == 503;
  Account& account = accounts_[account_of(lookup)];
  if (is_spent(account, lookup, now) || account.waiting.size() >= kTenantWaitingLookupsMax) {
    missed_at_.put(lookup.connection, now);
    return LookupResult{too_many_lookups()};
  }
  open_.insert(std::move(key));
  account.waiting.push_back(std::move(lookup));
  return std::nullopt;
}

std::optional<Lookup> LookupQueue::start_next(SteadyTime now) {
  std::erase_if(accounts_, [now](const auto& entry) {
    const Account& account = entry.second;
    return account.waiting.empty() && account.running == 0 && account.paid_at <= now;
  });
  // A folder whose store hangs may keep every slot, so each other folder can always run one lookup.
  const auto has_slot = [this](const std::string& folder) {
    return running_ < kRunningLookupsMax ||
           std::ranges::none_of(
               accounts_,
               [&](const auto& entry) {
                 return std::get<1>(entry.first) == folder && entry.second.running > 0;
               });
  };
  Account* next = nullptr;
  for (auto& [key, account] : accounts_) {
    while (!account.waiting.empty() && is_spent(account, account.waiting.front(), now)) {
      remember(account.waiting.front(), {too_many_lookups()}, now);
      account.waiting.pop_front();
    }
    const std::size_t fewest = next != nullptr ? next->running : kTenantRunningLookupsMax;
    if (!account.waiting.empty() && account.running < fewest && has_slot(std::get<1>(key)))
      next = &account;
  }
  if (next == nullptr) return std::nullopt;
  Lookup lookup = std::move(next->waiting.front());
  next->waiting.pop_front();
  ++next->running;
  ++running_;
  return lookup;
}

void LookupQueue::finish(const Lookup& lookup, LookupResult result, SteadyTime now) {
  Account& account = accounts_.at(account_of(lookup));
  --account.running;
  --running_;
  // An overdue look is no guess, and refusing the next one would let deleted weights answer.
  if (lookup.purpose == Lookup::Purpose::kFiles && result.error && result.error->status != 503) {
    account.paid_at = std::max(account.paid_at, now) + kMissCost;
    missed_at_.put(lookup.connection, now);
  }
  remember(lookup, std::move(result), now);
}

bool LookupQueue::is_spent(const Account& account, const Lookup& lookup, SteadyTime now) const {
  const SteadyTime* missed_at = missed_at_.peek(lookup.connection);
  const bool has_missed = missed_at != nullptr && now - *missed_at < kMissBudget;
  return account.paid_at >= now + (has_missed ? kMissBudget / 2 : kMissBudget);
}

void LookupQueue::remember(const Lookup& lookup, LookupResult result, SteadyTime now) {
  Duration memory = lookup.purpose == Lookup::Purpose::kOverdue ? kOverdueMemory : kLookupPause;
  if (result.error) memory = result.error->status == 429 ? kLookupPause : kMissMemory;
  Key key = key_of(lookup);
  open_.erase(key);
  results_.put(std::move(key), {std::move(result), now + memory});
}

}  // namespace dynamod::gateway
