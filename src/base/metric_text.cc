// Fills prometheus-cpp's data model for its serializer.
#include "base/metric_text.h"

#include <utility>

#include <prometheus/text_serializer.h>

namespace dynamod::base {

MetricText::MetricText(std::string name, MetricType type, std::string help)
    : family_{std::move(name), std::move(help), type, {}} {}

void MetricText::add_summary(const MetricLabels& labels, std::uint64_t count, double sum) {
  add_series(labels).summary = {count, sum, {}};
}

void MetricText::add_histogram(const MetricLabels& labels, std::span<const double> bounds,
                               std::span<const std::uint64_t> counts, double sum) {
  DYN_ASSERT(counts.size() == bounds.size() + 1);
  auto& histogram = add_series(labels).histogram;
  for (std::size_t index = 0; index < bounds.size(); ++index) {
    histogram.sample_count += counts[index];
    histogram.bucket.push_back({histogram.sample_count, bounds[index]});
  }
  histogram.sample_count += counts.back();  // the serializer adds the bucket +Inf
  histogram.sample_sum = sum;
}

std::string MetricText::text() const {
  return prometheus::TextSerializer().Serialize({family_});
}

prometheus::ClientMetric& MetricText::add_series(const MetricLabels& labels) {
  prometheus::ClientMetric& series = family_.metric.emplace_back();
  for (const auto& [name, value] : labels) series.label.push_back({name, value});
  return series;
}

}  // namespace dynamod::base
