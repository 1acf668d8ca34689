// The set of series changes, so each scrape writes them through a registry of its own.
#include "gateway/requests/adapter_usage.h"

#include <algorithm>
#include <functional>
#include <ranges>
#include <utility>
#include <vector>

#include "base/metrics.h"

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

std::shared_ptr<AdapterUsage::Counters> AdapterUsage::begin(const std::string& name) {
  const std::scoped_lock lock(mutex_);
  auto known = entries_.find(name);
  if (known == entries_.end()) {
    if (entries_.size() >= kTrackedMax) return nullptr;
    known = entries_.emplace(name, Entry{std::make_shared<Counters>()}).first;
  }
  Entry& entry = known->second;
  ++entry.recent;
  ++entry.counters->requests;
  ++entry.counters->in_flight;
  return entry.counters;
}

void AdapterUsage::age() {
  const std::scoped_lock lock(mutex_);
  for (auto& [name, entry] : entries_) entry.recent /= 2;
  if (entries_.size() <= kTrackedMax / 2) return;
  const auto ranks = ranked(entries_, kTrackedMax / 2);
  for (const auto& rank : ranks | std::views::drop(kTrackedMax / 2)) {
    const auto entry = entries_.find(std::string(rank.second));
    if (entry->second.counters->in_flight == 0) entries_.erase(entry);
  }
}

std::string AdapterUsage::metrics_text() const {
  std::vector<std::pair<std::string, std::shared_ptr<Counters>>> busiest;
  {
    const std::scoped_lock lock(mutex_);
    const auto ranks = ranked(entries_, kReportedMax);
    for (const auto& rank : ranks | std::views::take(kReportedMax)) {
      const std::string name(rank.second);
      busiest.emplace_back(name, entries_.at(name).counters);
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
  return metrics.text();
}

}  // namespace dynamod::gateway
