#include "ui/view/past_traffic.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/seconds.h"

namespace dynamod::view {

namespace {

using telemetry::Ended;
using PastRecord = std::vector<telemetry::PeriodTotals>;

void add_record(const PastRecord& record, PastRecord& sum) {
  if (record.size() > sum.size()) sum.insert(sum.begin(), record.size() - sum.size(), {});
  for (std::size_t i = 0; i < record.size(); ++i) sum[sum.size() - record.size() + i] += record[i];
}

std::vector<Rates> rates_in(const PastRecord& record, Ended requests, Ended errors) {
  constexpr auto kWindowPeriods = static_cast<std::size_t>(kRateWindow / telemetry::kPastPeriod);
  std::vector<Rates> rates;
  for (std::size_t last = 0; last < record.size(); ++last) {
    const std::size_t periods = std::min(kWindowPeriods, last + 1);
    telemetry::PeriodTotals window;
    for (std::size_t i = 0; i < periods; ++i) window += record[last - i];
    const double seconds = to_seconds(telemetry::kPastPeriod) * static_cast<double>(periods);
    rates.push_back({static_cast<double>(window[requests]) / seconds,
                     static_cast<double>(window[errors]) / seconds});
  }
  return rates;
}

PastRecord record_of(const Readings& readings, const TrafficKey& model) {
  PastRecord sum;
  for (const auto& [pod, reading] : readings) {
    if (pod.ns != model.ns || !reading.activity) continue;
    for (const telemetry::BaseActivity& base : reading.activity->bases) {
      if (base.name != model.base) continue;
      const auto found =
          std::ranges::find(base.models, model.model_name, &telemetry::ModelActivity::name);
      if (found != base.models.end()) add_record(found->past, sum);
    }
  }
  return sum;
}

}  // namespace

std::vector<Rates> past_traffic_of(const Readings& readings) {
  PastRecord sum;
  for (const auto& [pod, reading] : readings) {
    if (reading.activity) add_record(reading.activity->past, sum);
  }
  return rates_in(sum, Ended::kRequests, Ended::kErrors);
}

// The last period has ended up to a period ago, so the middle of that range is taken.
WallTime time_of_period(std::size_t index, std::size_t size, WallTime now) {
  return now - (telemetry::kPastPeriod * static_cast<std::int64_t>(size - index)) +
         (telemetry::kPastPeriod / 2);
}

std::vector<TrafficPoint> with_recorded_points(std::vector<TrafficPoint> observed,
                                               const Readings& readings, const TrafficKey& model,
                                               WallTime now) {
  const PastRecord record = record_of(readings, model);
  const std::vector<Rates> stable = rates_in(record, Ended::kRequests, Ended::kErrors);
  const std::vector<Rates> canary = rates_in(record, Ended::kCanaryRequests, Ended::kCanaryErrors);
  std::vector<TrafficPoint> recorded;
  bool has_canary = false;
  for (std::size_t i = 0; i < record.size(); ++i) {
    has_canary = has_canary || canary[i].requests_per_second > 0;
    TrafficPoint point{time_of_period(i, record.size(), now), stable[i]};
    if (has_canary) point.canary = canary[i];
    const auto is_near = [&point](const TrafficPoint& other) {
      return std::chrono::abs(other.time - point.time) < telemetry::kPastPeriod / 2;
    };
    if (std::ranges::none_of(observed, is_near)) recorded.push_back(point);
  }
  observed.insert(observed.end(), recorded.begin(), recorded.end());
  std::ranges::sort(observed, {}, &TrafficPoint::time);
  return observed;
}

}  // namespace dynamod::view
