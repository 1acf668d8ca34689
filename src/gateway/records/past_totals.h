// Counts the requests of a gateway or an adapter in each of the last periods, for the start of a
// chart. It takes no lock: ActivityLog guards it.
#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "protocol/telemetry/activity.h"

namespace dynamod::gateway {

class PastTotals {
 public:
  enum class Share : std::uint8_t { kMain, kCanary };

  // Counts a request that has ended at `now`.
  void count(telemetry::Outcome outcome, SteadyTime now, Share share = Share::kMain);

  // Whether all its requests are too old to be reported.
  [[nodiscard]] bool has_expired(SteadyTime now) const;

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
