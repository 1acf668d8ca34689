// The metrics of one version of an adapter, and their text for Prometheus.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "base/result.h"

namespace dynamod::gateway {

// Upper bounds, in seconds.
inline constexpr auto kLatencyBuckets = std::to_array<double>(
    {0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.15, 0.25, 0.35, 0.5, 0.75, 1,
     1.5,   2,      2.5,   3.5,  5,     7.5,  10,  15,   30,   60,   120, 300});

// Safe to use from any thread.
struct VersionUsage {
  void observe_first_token(Duration time);

  std::atomic<std::uint64_t> requests = 0;
  std::atomic<std::uint64_t> errors = 0;
  std::atomic<std::uint64_t> first_token_microseconds = 0;
  // The counts are not cumulative. The last one counts times above the highest bucket.
  std::array<std::atomic<std::uint64_t>, kLatencyBuckets.size() + 1> first_token_counts = {};
};

struct VersionSeries {
  std::string model;
  std::string_view version;
  std::shared_ptr<const VersionUsage> usage;
};

// Returns the series in Prometheus' text format, or "" if there are none.
[[nodiscard]] std::string version_metrics_text(std::span<const VersionSeries> series);

}  // namespace dynamod::gateway
