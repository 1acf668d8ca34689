#include "gateway/folders/lookup_queue.h"

#include <algorithm>

#include "gateway/folders/lookup_errors.h"
#include "protocol/lora/reason.h"

namespace dynamod::gateway {

namespace {

constexpr Duration kMissBudget = kMissBurst * kMissCost;

}  // namespace

std::optional<LookupResult> LookupQueue::ask(const Lookup& lookup, SteadyTime now) {
  Key key(lookup.tenant, lookup.name);
  if (const Remembered* known = results_.peek(key); known != nullptr && now < known->until)
    return known->result;
  if (open_.contains(key)) return std::nullopt;
  Account& account = accounts_[{lookup.tenant, lookup.folder}];
  std::optional<inference::ApiError> error = refusal(account, lookup, now);
  if (account.waiting.size() >= kTenantWaitingLookupsMax) error = too_many_lookups();
  if (error && error->status == 429) missed_at_.put(lookup.connection, now);
  if (error) return LookupResult{std::move(error)};
  open_.insert(std::move(key));
  account.waiting.push_back(lookup);
  return std::nullopt;
}

std::optional<Lookup> LookupQueue::start_next(SteadyTime now) {
  std::erase_if(accounts_, [now](const auto& entry) {
    const Account& account = entry.second;
    return account.waiting.empty() && account.running == 0 &&
           std::max(account.paid_at, account.down_until) <= now;
  });
  Account* next = nullptr;
  for (auto& [key, account] : accounts_) {
    while (!account.waiting.empty()) {
      std::optional<inference::ApiError> error = refusal(account, account.waiting.front(), now);
      if (!error) break;
      remember(account.waiting.front(), {std::move(error)}, now);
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
  Account& account = accounts_.at({lookup.tenant, lookup.folder});
  --account.running;
  --running_;
  if (result.error && result.error->status == 503) {
    account.down_until = now + kMissMemory;
  } else if (result.error) {
    account.paid_at = std::max(account.paid_at, now) + kMissCost;
    missed_at_.put(lookup.connection, now);
  }
  remember(lookup, std::move(result), now);
}

std::optional<inference::ApiError> LookupQueue::refusal(const Account& account,
                                                        const Lookup& lookup,
                                                        SteadyTime now) const {
  if (now < account.down_until)
    return unusable_folder(lookup.name, to_string(lora::Reason::kSourceUnavailable), "");
  const SteadyTime* missed_at = missed_at_.peek(lookup.connection);
  const bool has_missed = missed_at != nullptr && now - *missed_at < kMissBudget;
  if (account.paid_at < now + (has_missed ? kMissBudget / 2 : kMissBudget)) return std::nullopt;
  return too_many_lookups();
}

void LookupQueue::remember(const Lookup& lookup, LookupResult result, SteadyTime now) {
  const bool is_miss = result.error && result.error->status != 429;
  Key key(lookup.tenant, lookup.name);
  open_.erase(key);
  results_.put(std::move(key), {std::move(result), now + (is_miss ? kMissMemory : kLookupPause)});
}

}  // namespace dynamod::gateway
