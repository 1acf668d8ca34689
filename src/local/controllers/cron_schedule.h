// When a CronJob is due, in the words of cron: "*/5 8-18 * * MON-FRI", "@hourly", "@every 90s".
// Pure. Times are UTC, as in a cluster whose controllers run in containers.
#pragma once

#include <bitset>
#include <optional>
#include <string_view>

#include "base/system/clock.h"

namespace dynamod::controllers::builtin {

class CronSchedule {
 public:
  // Error kInvalid names the field and what it may have.
  [[nodiscard]] static Result<CronSchedule> parse(std::string_view text);

  // The first time after `time`; nothing for a date that never comes (30 February).
  [[nodiscard]] std::optional<WallTime> next(WallTime time) const;

 private:
  struct Field {
    std::bitset<64> values = {};
    bool any = false;  // "*": says nothing of the day
  };

  friend struct CronParser;

  [[nodiscard]] bool is_due_on(std::chrono::sys_days day) const;

  Field minutes_;
  Field hours_;
  Field days_;
  Field months_;
  Field weekdays_;
  std::optional<Duration> every_ = {};
};

}  // namespace dynamod::controllers::builtin
