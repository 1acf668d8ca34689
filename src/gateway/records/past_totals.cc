#include "gateway/records/past_totals.h"

#include <algorithm>
#include <cstddef>

namespace dynamod::gateway {

void PastTotals::count(telemetry::Outcome outcome, SteadyTime now, Share share) {
  using enum telemetry::Ended;
  const std::int64_t number = now.time_since_epoch() / telemetry::kPastPeriod;
  Period& period = periods_.at(static_cast<std::size_t>(number) % periods_.size());
  if (period.number != number) period = {.number = number};
  ++period.totals[share == Share::kCanary ? kCanaryRequests : kRequests];
  if (outcome != telemetry::Outcome::kOk && outcome != telemetry::Outcome::kCancelled)
    ++period.totals[share == Share::kCanary ? kCanaryErrors : kErrors];
}

bool PastTotals::has_expired(SteadyTime now) const {
  const std::int64_t current = now.time_since_epoch() / telemetry::kPastPeriod;
  return std::ranges::all_of(periods_, [current](const Period& period) {
    return period.number < current - std::int64_t{telemetry::kPastPeriodsMax};
  });
}

std::vector<telemetry::PeriodTotals> PastTotals::report(SteadyTime now, Duration uptime) const {
  const std::int64_t current = now.time_since_epoch() / telemetry::kPastPeriod;
  const std::int64_t first =
      std::max<std::int64_t>((now - uptime).time_since_epoch() / telemetry::kPastPeriod,
                             current - std::int64_t{telemetry::kPastPeriodsMax});
  std::vector<telemetry::PeriodTotals> totals;
  for (std::int64_t number = first; number < current; ++number) {
    const Period& period = periods_.at(static_cast<std::size_t>(number) % periods_.size());
    totals.push_back(period.number == number ? period.totals : telemetry::PeriodTotals());
  }
  return totals;
}

}  // namespace dynamod::gateway
