// The series follow the adapters that are tracked, so their text is written for each scrape.
#include "gateway/requests/version_usage.h"

#include <algorithm>
#include <chrono>

#include "base/metric_text.h"
#include "base/seconds.h"

namespace dynamod::gateway {

namespace {

void add_histogram(MetricText& metric, const MetricLabels& labels, const VersionUsage& usage) {
  std::array<std::uint64_t, kLatencyBuckets.size() + 1> counts{};
  std::ranges::copy(usage.first_token_counts, counts.begin());
  metric.add_histogram(labels, kLatencyBuckets, counts,
                       static_cast<double>(usage.first_token_microseconds) / 1e6);
}

}  // namespace

void VersionUsage::observe_first_token(Duration time) {
  const double seconds = to_seconds(time);
  const auto bucket = std::ranges::lower_bound(kLatencyBuckets, seconds) - kLatencyBuckets.begin();
  ++first_token_counts[static_cast<std::size_t>(bucket)];
  first_token_microseconds += static_cast<std::uint64_t>(time / std::chrono::microseconds(1));
}

std::string version_metrics_text(std::span<const VersionSeries> series) {
  if (series.empty()) return "";
  MetricText requests("dynamod_gateway_version_requests_total", MetricType::Counter,
                      "Finished requests for a version of an adapter.");
  MetricText errors("dynamod_gateway_version_errors_total", MetricType::Counter,
                    "Requests that this version failed to answer.");
  MetricText first_token("dynamod_gateway_version_first_token_seconds", MetricType::Histogram,
                         "Time until the first piece of a successful answer's body.");
  for (const VersionSeries& one : series) {
    const MetricLabels labels{{"model", one.model}, {"version", std::string(one.version)}};
    // Errors are counted last and read first, so that they never exceed the requests.
    errors.add(labels, one.usage->errors.load());
    requests.add(labels, one.usage->requests.load());
    add_histogram(first_token, labels, *one.usage);
  }
  return requests.text() + errors.text() + first_token.text();
}

}  // namespace dynamod::gateway
