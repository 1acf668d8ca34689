// Counts all requests of a gateway in each of the last periods, for the start of a chart. It takes
// no lock: ActivityLog guards it.
#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "protocol/telemetry/activity.h"

namespace dynamod::gateway {

class PastTotals {
 public:
  // Counts a request that has ended at `now`.
  void count(telemetry::Outcome outcome, SteadyTime now);

  // Returns the complete periods, oldest first, without those from before the gateway's start.
  [[nodiscard]] std::vector<telemetry::PeriodTotals> report(SteadyTime now, Duration uptime) const;

 private:
  struct Period {
    std::int64_t number = 0;
    telemetry::PeriodTotals totals = {};
  };

  // A ring, indexed by the period's number. It also holds the period that is not complete.
  std::array<Period, telemetry::kPastPeriodsMax + 1> periods_ = {};
};

}  // namespace dynamod::gateway
