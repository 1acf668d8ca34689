// The router's lock is never taken under the log's.
#include "gateway/records/activity_log.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/metric_text.h"

namespace dynamod::gateway {

namespace {

using telemetry::Measure;
using telemetry::Outcome;

constexpr std::int64_t kWindowPeriods = 6;
constexpr std::size_t kUnknownNamesMax = 100;
constexpr std::size_t kRefusedTenantsMax = 100;
// This bounds the memory and the report. An adapter keeps its record until that has expired, and a
// busy one is the most likely to take a free one.
constexpr std::size_t kAdaptersWithPastMax = 100;

std::int64_t period_at(SteadyTime time) {
  return time.time_since_epoch() / (telemetry::kRecentWindow / kWindowPeriods);
}

std::uint64_t whole_milliseconds(Duration time) {
  return static_cast<std::uint64_t>(std::max(time, Duration()) / std::chrono::milliseconds(1));
}

bool is_queueing(ActivityLog::State state) {
  return state == ActivityLog::State::kHeld || state == ActivityLog::State::kQueued;
}

}  // namespace

// Threads read the clock before they take the lock, so `now` may lie in the previous period.
ActivityLog::Period& ActivityLog::current(Periods& periods, SteadyTime now) {
  const std::int64_t number = period_at(now);
  if (!periods.empty() && periods.back().number >= number) return periods.back();
  std::erase_if(periods,
                [number](const Period& old) { return old.number < number - kWindowPeriods; });
  return periods.emplace_back(number);
}

void ActivityLog::count_end(Periods& periods, Outcome outcome, SteadyTime arrived, SteadyTime now) {
  Period& period = current(periods, now);
  ++period.requests.ended[outcome];
  if (outcome == Outcome::kOk) return;
  period.first_trouble = std::min(period.first_trouble, arrived);
  period.last_trouble = std::max(period.last_trouble, now);
}

ActivityLog::Period ActivityLog::sum(const Periods& periods, SteadyTime answered_at,
                                     SteadyTime now) {
  Period all;
  for (const Period& period : periods) {
    if (period.number < period_at(now) - kWindowPeriods) continue;
    all.requests += period.requests;
    all.delayed += period.delayed;
    all.first_trouble = std::min(all.first_trouble, period.first_trouble);
    all.last_trouble = std::max(all.last_trouble, period.last_trouble);
  }
  if (all.first_trouble <= all.last_trouble && all.last_trouble < answered_at &&
      all.last_trouble - all.first_trouble < telemetry::kBriefTrouble) {
    const std::uint64_t answered = std::exchange(all.requests.ended, {})[Outcome::kOk];
    all.requests.ended[Outcome::kOk] = answered;
  }
  return all;
}

void ActivityLog::begin(Request& request, const Target& target, SteadyTime now, WallTime wall) {
  const std::string& base = target.base->name();
  const Canary* canary = target.model ? target.model->canary.get() : nullptr;
  request.arrived_ = now;
  request.output_at_ = now;
  const MutexLock lock(mutex_);
  Entry& entry = entries_[target.model ? target.model->name : base];
  if (entry.base != base) entry.base = base;
  if (target.model && entry.uid != target.model->version.uid) {
    entry.uid = target.model->version.uid;
    entry.requests = 0;
    if (entry.past) *entry.past = PastTotals();
  }
  ++entry.requests;
  entry.last_used = wall;
  ++entry.open;
  ++current(entry.periods, now).requests.measures[Measure::kArrived];
  request.entry_ = &entry;
  open_.push_back(request);
  if (canary == nullptr) return entry.versions.reset();
  if (!entry.versions || entry.versions->stable != target.model->version ||
      entry.versions->canary != canary->model.version) {
    entry.versions = std::make_shared<Versions>(target.model->version, canary->model.version,
                                                telemetry::Comparison{.since = wall});
  }
  request.versions_ = entry.versions;
}

void ActivityLog::end_wait(const Request& request, const Waited& waited, SteadyTime now) {
  if (request.entry_ == nullptr) return;
  const MutexLock lock(mutex_);
  Period& period = current(request.entry_->periods, now);
  auto& measures = period.requests.measures;
  ++measures[Measure::kWaits];
  measures[Measure::kWaitMilliseconds] += whole_milliseconds(waited.before_engine);
  const bool is_delayed = waited.without_download - request.excused() >= telemetry::kQueueDelay;
  if (is_delayed) delays_[request.entry_->base].set(0);
  if (!waited.has_answer) return;
  if (waited.needed_load) ++measures[Measure::kLoaded];
  if (waited.until_first_token - request.excused() >= telemetry::kLongWait) {
    ++measures[Measure::kWaitedLong];
  } else if (is_delayed) {
    ++period.delayed;
  }
}

void ActivityLog::count_version(const Request& request, bool is_canary,
                                const telemetry::VersionTotals& totals, Outcome outcome,
                                SteadyTime now) {
  if (!request.is_compared()) return;
  const MutexLock lock(mutex_);
  telemetry::Comparison& comparison = request.versions_->totals;
  (is_canary ? comparison.canary : comparison.stable) += totals;
  count_past(*request.entry_, outcome, now,
             is_canary ? PastTotals::Share::kCanary : PastTotals::Share::kMain);
  if (!is_canary) return;
  auto& measures = current(request.entry_->periods, now).requests.measures;
  ++measures[Measure::kCanaryEnded];
  if (telemetry::is_service_error(outcome)) ++measures[Measure::kCanaryFailed];
}

void ActivityLog::count_past(Entry& entry, Outcome outcome, SteadyTime now,
                             PastTotals::Share share) {
  if (entry.uid.empty() || outcome == Outcome::kLimited) return;
  if (!entry.past && adapters_with_past_ < kAdaptersWithPastMax) {
    entry.past = std::make_unique<PastTotals>();
    ++adapters_with_past_;
  }
  if (entry.past) entry.past->count(outcome, now, share);
}

void ActivityLog::count_for_tenant(Names names, Outcome outcome, SteadyTime arrived,
                                   SteadyTime now) {
  const bool is_refused =
      names.model.empty() && (outcome == Outcome::kLimited || outcome == Outcome::kBusy);
  if (is_refused && !names.tenant.empty() && tenants_.size() < kRefusedTenantsMax)
    tenants_.try_emplace(names.tenant);
  const auto found = tenants_.find(names.tenant);
  if (found == tenants_.end()) return;
  RefusedTenant& tenant = found->second;
  count_end(tenant.periods, outcome, arrived, now);
  if (is_refused) tenant.refused_at = now;
  if (outcome != Outcome::kOk) return;
  tenant.last_model = names.model;
  tenant.answered_at = std::max(tenant.answered_at, arrived);
}

void ActivityLog::end(Request& request, Names names, Outcome outcome, SteadyTime now,
                      WallTime wall) {
  const MutexLock lock(mutex_);
  Entry* entry = std::exchange(request.entry_, nullptr);
  past_.count(outcome, now);
  count_for_tenant(names, outcome, entry != nullptr ? request.arrived_ : now, now);
  if (entry == nullptr) {
    const std::string& name = names.model;
    count_end(unnamed_, outcome, now, now);
    if (!name.empty() && (unknown_.size() < kUnknownNamesMax || unknown_.contains(name)))
      count_end(unknown_[name], outcome, now, now);
    return;
  }
  count_end(entry->periods, outcome, request.arrived_, now);
  if (!request.is_compared()) count_past(*entry, outcome, now, PastTotals::Share::kMain);
  if (outcome == Outcome::kOk) {
    entry->answered_at = std::max(entry->answered_at, request.arrived_);
    answered_at_ = std::max(answered_at_, request.arrived_);
  }
  open_.erase(open_.iterator_to(request));
  --entry->open;
  entry->last_used = wall;
}

void ActivityLog::review(SteadyTime now) {
  const MutexLock lock(mutex_);
  for (auto& [base, seconds] : delays_) seconds <<= 1;
  for (const Request& request : open_) {
    if (now - request.arrived_ < telemetry::kQueueDelay) break;  // the later ones are younger
    if (now - request.arrived_ - request.excused() < telemetry::kQueueDelay) continue;
    if (is_queueing(request.state_.load(std::memory_order_relaxed)))
      delays_[request.entry_->base].set(0);
  }
  std::erase_if(delays_, [](const auto& base) { return base.second.none(); });
}

void ActivityLog::prune(const Router& router, SteadyTime now) {
  std::vector<std::string> idle;
  {
    const MutexLock lock(mutex_);
    const auto is_over = [now](const Periods& periods) {
      return periods.empty() || periods.back().number < period_at(now) - kWindowPeriods;
    };
    std::erase_if(tenants_, [now](const auto& named) {
      return now - named.second.refused_at > telemetry::kRecentWindow;
    });
    std::erase_if(unknown_, [&is_over](const auto& named) { return is_over(named.second); });
    for (auto& [name, entry] : entries_) {
      if (is_over(entry.periods)) entry.periods = Periods();
      if (entry.past && entry.past->has_expired(now)) {
        entry.past.reset();
        --adapters_with_past_;
      }
      if (entry.periods.empty() && entry.open == 0) idle.push_back(name);
    }
  }
  std::erase_if(idle, [&router](const std::string& name) { return router.find(name).has_value(); });
  const MutexLock lock(mutex_);
  for (const std::string& name : idle) {
    const auto entry = entries_.find(name);
    if (entry != entries_.end() && entry->second.open == 0) {
      if (entry->second.past) --adapters_with_past_;
      entries_.erase(entry);
    }
  }
}

void ActivityLog::count_open(const Request& request, SteadyTime now, Period& counts) {
  auto& measures = counts.requests.measures;
  const State state = request.state_.load(std::memory_order_relaxed);
  const Duration age = now - request.arrived_;
  if (is_queueing(state) || state == State::kLoading) {
    ++measures[state == State::kQueued ? Measure::kQueued : Measure::kHeld];
    ++measures[Measure::kWaits];
    measures[Measure::kWaitMilliseconds] += whole_milliseconds(age);
    if (age - request.excused() >= telemetry::kLongWait) {
      ++measures[Measure::kWaitedLong];
    } else if (is_queueing(state) && age - request.excused() >= telemetry::kQueueDelay) {
      ++counts.delayed;
    }
    return;
  }
  ++measures[Measure::kRunning];
  const Duration silence = now - request.output_at_.load(std::memory_order_relaxed);
  if (silence < telemetry::kLongWait || state == State::kUnread) return;
  ++measures[state == State::kAwaitingTokens ? Measure::kWaitedLong : Measure::kSilent];
}

bool ActivityLog::has_standing_queue(const std::string& base) const {
  const auto found = delays_.find(base);
  return found != delays_.end() &&
         std::chrono::seconds(found->second.count()) >= telemetry::kStandingTime;
}

WallTime ActivityLog::last_use(const std::string& model, WallTime wall) const {
  const MutexLock lock(mutex_);
  const auto entry = entries_.find(model);
  if (entry == entries_.end()) return {};
  return entry->second.open > 0 ? wall : entry->second.last_used;
}

telemetry::Activity ActivityLog::report(const Router& router, Scope scope, SteadyTime now,
                                        WallTime wall) const {
  telemetry::Activity activity{.since = start_};
  std::map<std::string, std::vector<telemetry::ModelActivity>> by_base;
  for (const BasePtr& base : router.bases()) by_base[base->name()];
  std::unordered_map<std::string, Versions> compared;
  const auto uptime = std::chrono::duration_cast<Duration>(wall - start_);
  {
    const MutexLock lock(mutex_);
    std::unordered_map<const Entry*, Period> open;
    for (const Request& request : open_) count_open(request, now, open[request.entry_]);
    for (const auto& [name, entry] : entries_) {
      if (scope == Scope::kRecent && entry.periods.empty() && entry.open == 0) continue;
      Period recent = sum(entry.periods, entry.answered_at, now);
      if (entry.open > 0) {
        recent.requests += open[&entry].requests;
        recent.delayed += open[&entry].delayed;
      }
      if (recent.delayed > 0 && has_standing_queue(entry.base))
        recent.requests.measures[Measure::kWaitedLong] += recent.delayed;
      by_base[entry.base].push_back({.name = name,
                                     .last_used = entry.open > 0 ? wall : entry.last_used,
                                     .recent = recent.requests,
                                     .requests = entry.requests});
      if (entry.past && scope == Scope::kAll)
        by_base[entry.base].back().past = entry.past->report(now, uptime);
      if (entry.versions) compared.emplace(name, *entry.versions);
    }
    activity.past = past_.report(now, uptime);
    activity.unnamed = sum(unnamed_, answered_at_, now).requests;
    for (const auto& [name, tenant] : tenants_)
      activity.tenants.push_back(
          {name, tenant.last_model, sum(tenant.periods, tenant.answered_at, now).requests});
    for (const auto& [name, periods] : unknown_)
      activity.unknown.push_back(
          {.name = name, .recent = sum(periods, answered_at_, now).requests});
  }
  for (auto& [base, models] : by_base) {
    std::ranges::sort(models, {}, &telemetry::ModelActivity::name);
    for (telemetry::ModelActivity& model : models) {
      const auto versions = compared.find(model.name);
      if (versions == compared.end()) continue;
      // The totals may be those of an earlier canary.
      const ModelPtr stable = router.find(model.name).value_or(Target()).model;
      if (stable && stable->canary && stable->version == versions->second.stable &&
          stable->canary->model.version == versions->second.canary) {
        model.comparison = versions->second.totals;
      }
    }
    activity.bases.push_back({base, std::move(models)});
  }
  return activity;
}

std::string trouble_metrics_text(const telemetry::Activity& activity) {
  constexpr std::size_t kTroubledModelsMax = 100;
  std::vector<const telemetry::ModelActivity*> models;
  for (const telemetry::BaseActivity& base : activity.bases) {
    for (const telemetry::ModelActivity& model : base.models) {
      if (model.recent.total() > 0) models.push_back(&model);
    }
  }
  if (models.empty()) return "";
  std::ranges::sort(models, std::greater(), [](const auto* model) {
    return std::tuple(model->recent.troubled(), model->recent.total(),
                      std::string_view(model->name));
  });
  models.resize(std::min(models.size(), kTroubledModelsMax));
  MetricText metric("dynamod_gateway_recent_requests", MetricType::Gauge,
                    "Requests of the last 30 s, and those of them that have had trouble.");
  for (const telemetry::ModelActivity* model : models) {
    const telemetry::RecentRequests& recent = model->recent;
    for (const auto& [kind, count] :
         {std::pair("all", recent.total()), std::pair("failed", recent.failed()),
          std::pair("refused", recent.refused()),
          std::pair("abandoned", recent.ended[Outcome::kCancelled]),
          std::pair("waited", recent.measures[Measure::kWaitedLong])}) {
      metric.add({{"model", model->name}, {"kind", kind}}, count);
    }
  }
  return metric.text();
}

}  // namespace dynamod::gateway
