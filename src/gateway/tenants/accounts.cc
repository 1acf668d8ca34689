#include "gateway/tenants/accounts.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "base/metric_text.h"
#include "base/seconds.h"

namespace dynamod::gateway {

namespace {

Account::Totals totals_of(Account& account) {
  const MutexLock lock(account.mutex);
  return account.totals;
}

}  // namespace

TenantRequest::TenantRequest(AccountPtr account, const TenantLimits& limits, SteadyTime now)
    : account_(std::move(account)), limits_(limits) {
  const MutexLock lock(account_->mutex);
  earlier_requests_ = account_->totals.in_flight++;
  refusal_ = account_->limiter.admit(limits_, now);
  is_admitted_ = !refusal_;
}

std::optional<inference::ApiError> TenantRequest::reserve(std::uint64_t tokens, SteadyTime now) {
  if (limits_.tokens_per_minute == 0) return std::nullopt;
  const MutexLock lock(account_->mutex);
  refusal_ = account_->limiter.reserve(limits_, tokens, now);
  if (!refusal_) reserved_ = account_->limiter.last_reserved(tokens);
  return refusal_;
}

void TenantRequest::add_headers(SteadyTime now, http::Headers& headers) const {
  if (!limits_.any()) return;
  const MutexLock lock(account_->mutex);
  account_->limiter.add_headers(limits_, now, headers);
}

void TenantRequest::finish(const End& end, SteadyTime now) {
  const inference::Usage& usage = end.usage;
  const MutexLock lock(account_->mutex);
  if (is_admitted_) account_->limiter.finish(limits_, reserved_, usage.input + usage.output, now);
  Account::Totals& totals = account_->totals;
  --totals.in_flight;
  ++totals.requests;
  if (refusal_) ++totals.limited;
  if (end.has_failed && !refusal_) ++totals.errors;
  if (usage.is_estimate) ++totals.estimated;
  totals.input_tokens += usage.input;
  totals.cached_tokens += usage.cached;
  totals.output_tokens += usage.output;
  totals.audio_seconds += usage.audio_seconds;
  if (!end.first_byte) return;
  ++totals.first_bytes;
  totals.first_byte_seconds += to_seconds(*end.first_byte);
}

AccountPtr Accounts::of_tenant(const std::string& name) {
  const MutexLock lock(mutex_);
  return entries_[name].account;
}

AccountPtr Accounts::of_model(const std::string& name) {
  const MutexLock lock(mutex_);
  if (const auto known = entries_.find(name); known != entries_.end()) return known->second.account;
  return entries_[entries_.size() < kModelsMax ? name : std::string(kOtherTenants)].account;
}

void Accounts::age(SteadyTime now) {
  const MutexLock lock(mutex_);
  if (entries_.size() <= kModelsMax / 2) return;
  for (auto next = entries_.begin(); next != entries_.end();) {
    Entry& entry = next->second;
    const std::uint64_t requests = totals_of(*entry.account).requests;
    const bool is_idle =
        std::exchange(entry.requests_seen, requests) == requests && entry.account.use_count() == 1;
    if (!is_idle || !entry.idle_since) entry.idle_since = now;
    next = now - *entry.idle_since >= kIdleLimit ? entries_.erase(next) : std::next(next);
  }
}

// The totals are copied first, so that formatting them holds up no request.
std::string Accounts::metrics_text() const {
  std::vector<std::pair<std::string, Account::Totals>> all;
  {
    const MutexLock lock(mutex_);
    for (const auto& [name, entry] : entries_) {
      const Account::Totals totals = totals_of(*entry.account);
      if (totals.requests + totals.in_flight > 0 || entries_.size() <= kUnusedExportedMax)
        all.emplace_back(name, totals);
    }
  }
  if (all.empty()) return "";
  std::ranges::sort(all, {}, [](const auto& named) -> const std::string& { return named.first; });
  MetricText in_flight("dynamod_gateway_tenant_in_flight", MetricType::Gauge,
                       "Requests that are held or running.");
  MetricText requests("dynamod_gateway_tenant_requests_total", MetricType::Counter,
                      "Finished requests.");
  MetricText errors("dynamod_gateway_tenant_errors_total", MetricType::Counter,
                    "Requests that failed, other than for the tenant's limits.");
  MetricText limited("dynamod_gateway_tenant_limited_total", MetricType::Counter,
                     "Requests that were refused for the tenant's limits.");
  MetricText estimated("dynamod_gateway_tenant_estimated_total", MetricType::Counter,
                       "Requests whose tokens were estimated.");
  MetricText tokens("dynamod_gateway_tenant_tokens_total", MetricType::Counter,
                    "Tokens of finished requests. The cached ones are a part of the input.");
  MetricText audio("dynamod_gateway_tenant_audio_seconds_total", MetricType::Counter,
                   "Seconds of sound in finished requests, as the engines report them.");
  MetricText first_byte("dynamod_gateway_tenant_first_byte_seconds", MetricType::Summary,
                        "Time until the first byte of a successful answer's body.");
  for (const auto& [name, totals] : all) {
    const MetricLabels label{{"tenant", name}};
    in_flight.add(label, totals.in_flight);
    requests.add(label, totals.requests);
    errors.add(label, totals.errors);
    limited.add(label, totals.limited);
    estimated.add(label, totals.estimated);
    tokens.add({{"kind", "input"}, {"tenant", name}}, totals.input_tokens);
    tokens.add({{"kind", "cached"}, {"tenant", name}}, totals.cached_tokens);
    tokens.add({{"kind", "output"}, {"tenant", name}}, totals.output_tokens);
    audio.add(label, totals.audio_seconds);
    first_byte.add_summary(label, totals.first_bytes, totals.first_byte_seconds);
  }
  return in_flight.text() + requests.text() + errors.text() + limited.text() + estimated.text() +
         tokens.text() + audio.text() + first_byte.text();
}

}  // namespace dynamod::gateway
