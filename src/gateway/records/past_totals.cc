#include "gateway/records/past_totals.h"

#include <algorithm>
#include <cstddef>

namespace dynamod::gateway {

void PastTotals::count(telemetry::Outcome outcome, SteadyTime now) {
  const std::int64_t number = now.time_since_epoch() / telemetry::kPastPeriod;
  Period& period = periods_.at(static_cast<std::size_t>(number) % periods_.size());
  if (period.number != number) period = {.number = number};
  ++period.totals[telemetry::Ended::kRequests];
  if (outcome != telemetry::Outcome::kOk && outcome != telemetry::Outcome::kCancelled)
    ++period.totals[telemetry::Ended::kErrors];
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
