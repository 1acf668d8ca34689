// Prometheus' text format, for series that come and go. A registry (metrics.h) keeps every series
// that it has seen, and cannot build a histogram from counts.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include <prometheus/metric_family.h>

#include "base/metrics.h"

namespace dynamod::base {

using prometheus::MetricType;

// The series of one metric, in the order in which they are added.
class MetricText {
 public:
  MetricText(std::string name, MetricType type, std::string help);

  // Adds a series to a counter or a gauge.
  template <class Number>
  void add(const MetricLabels& labels, Number value) {
    prometheus::ClientMetric& series = add_series(labels);
    series.counter.value = series.gauge.value = static_cast<double>(value);
  }

  void add_summary(const MetricLabels& labels, std::uint64_t count, double sum);
  // `counts` are not cumulative. There is one for each bound, and one for all larger values.
  void add_histogram(const MetricLabels& labels, std::span<const double> bounds,
                     std::span<const std::uint64_t> counts, double sum);

  [[nodiscard]] std::string text() const;

 private:
  prometheus::ClientMetric& add_series(const MetricLabels& labels);

  prometheus::MetricFamily family_;
};

}  // namespace dynamod::base
