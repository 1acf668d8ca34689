// The set of series changes, so each scrape writes them through a registry of its own.
#include "gateway/requests/adapter_usage.h"

#include <algorithm>
#include <functional>
#include <ranges>
#include <utility>
#include <vector>

#include "base/metrics.h"
#include "protocol/placement/version.h"

namespace dynamod::gateway {

namespace {

// Busiest first, then by name.
template <class Entries>
auto ranked(const Entries& entries, std::size_t sorted_count) {
  using Rank = std::pair<double, std::string_view>;
  std::vector<Rank> ranks;
  for (const auto& [name, entry] : entries) {
    ranks.emplace_back(-entry.recent - static_cast<double>(entry.counters->in_flight), name);
  }
  const auto sorted = static_cast<std::ptrdiff_t>(std::min(sorted_count, ranks.size()));
  std::ranges::partial_sort(ranks, ranks.begin() + sorted);
  return ranks;
}

}  // namespace

std::shared_ptr<AdapterUsage::Counters> AdapterUsage::begin(const std::string& name,
                                                            Versions versions) {
  const MutexLock lock(mutex_);
  auto known = entries_.find(name);
  if (known == entries_.end()) {
    const std::size_t extra = versions == Versions::kTwo ? kReportedMax : 0;
    if (entries_.size() >= kTrackedMax + extra) return nullptr;
    known = entries_.emplace(name, Entry{std::make_shared<Counters>()}).first;
  }
  Entry& entry = known->second;
  ++entry.recent;
  entry.versions = versions;
  ++entry.counters->requests;
  ++entry.counters->in_flight;
  return entry.counters;
}

void AdapterUsage::age() {
  const MutexLock lock(mutex_);
  for (auto& [name, entry] : entries_) entry.recent /= 2;
  if (entries_.size() <= kTrackedMax / 2) return;
  const auto ranks = ranked(entries_, entries_.size());
  std::size_t canaries = 0;
  for (const auto& rank : ranks | std::views::drop(kTrackedMax / 2)) {
    const auto entry = entries_.find(std::string(rank.second));
    if (entry->second.versions == Versions::kTwo && canaries++ < kReportedMax) continue;
    if (entry->second.counters->in_flight == 0) entries_.erase(entry);
  }
}

std::string AdapterUsage::metrics_text() const {
  std::vector<std::pair<std::string, std::shared_ptr<Counters>>> busiest;
  std::vector<VersionSeries> versions;
  {
    const MutexLock lock(mutex_);
    const auto has_canary = [](const auto& named) {
      return named.second.versions == Versions::kTwo;
    };
    const bool has_canaries = std::ranges::any_of(entries_, has_canary);
    const std::size_t candidates = has_canaries ? entries_.size() : kReportedMax;
    const auto ranks = ranked(entries_, candidates);
    std::size_t further = 0;
    for (const auto& rank : ranks | std::views::take(candidates)) {
      const auto& named = *entries_.find(std::string(rank.second));
      const std::shared_ptr<Counters>& counters = named.second.counters;
      if (busiest.size() < kReportedMax) {
        busiest.emplace_back(named.first, counters);
      } else if (!has_canary(named) || further++ >= kReportedMax) {
        continue;
      }
      versions.push_back({named.first, placement::kStableVersion, {counters, &counters->stable}});
      if (!has_canary(named) && counters->canary.requests == 0) continue;
      versions.push_back({named.first, placement::kCanaryVersion, {counters, &counters->canary}});
    }
  }
  Metrics metrics;
  for (const auto& [name, counters] : busiest) {
    const MetricLabels labels{{"model", name}};
    metrics.counter("dynamod_gateway_adapter_requests_total", "Requests that began.", labels)
        .add(static_cast<double>(counters->requests));
    metrics.counter("dynamod_gateway_adapter_errors_total", "Requests that failed.", labels)
        .add(static_cast<double>(counters->errors));
    metrics
        .counter("dynamod_gateway_adapter_misses_total", "Requests that waited for a load.", labels)
        .add(static_cast<double>(counters->misses));
    metrics.gauge("dynamod_gateway_adapter_in_flight", "Requests that are held or running.", labels)
        .set(static_cast<double>(counters->in_flight));
  }
  return metrics.text() + version_metrics_text(versions);
}

}  // namespace dynamod::gateway
