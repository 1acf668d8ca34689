// The series follow the adapters that are tracked, so their text is written for each scrape.
#include "gateway/requests/version_usage.h"

#include <algorithm>
#include <chrono>

#include <fmt/format.h>

#include "base/metric_text.h"
#include "base/seconds.h"

namespace dynamod::gateway {

namespace {

std::string labels_of(const VersionSeries& series) {
  return metric_label("model", series.model) + "," + metric_label("version", series.version);
}

void add_histogram(MetricText& metric, std::string_view labels, const VersionUsage& usage) {
  std::uint64_t count = 0;
  for (std::size_t index = 0; index < kLatencyBuckets.size(); ++index) {
    count += usage.first_token_counts[index];
    metric.add("_bucket", fmt::format(R"({},le="{}")", labels, kLatencyBuckets[index]), count);
  }
  count += usage.first_token_counts.back();
  metric.add("_bucket", fmt::format(R"({},le="+Inf")", labels), count);
  metric.add("_sum", labels, static_cast<double>(usage.first_token_microseconds) / 1e6);
  metric.add("_count", labels, count);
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
  MetricText requests("dynamod_gateway_version_requests_total", "counter",
                      "Finished requests for a version of an adapter.");
  MetricText errors("dynamod_gateway_version_errors_total", "counter",
                    "Requests that this version failed to answer.");
  MetricText first_token("dynamod_gateway_version_first_token_seconds", "histogram",
                         "Time until the first piece of a successful answer's body.");
  for (const VersionSeries& one : series) {
    const std::string labels = labels_of(one);
    // Errors are counted last and read first, so that they never exceed the requests.
    errors.add("", labels, one.usage->errors.load());
    requests.add("", labels, one.usage->requests.load());
    add_histogram(first_token, labels, *one.usage);
  }
  return requests.text() + errors.text() + first_token.text();
}

}  // namespace dynamod::gateway
