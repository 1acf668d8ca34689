// A timer that is armed anew and disarmed many times; its owner's end disarms it.
#pragma once

#include <functional>
#include <optional>

#include "base/system/clock.h"

namespace dynamod::http {

class Watchdog {
 public:
  // `clock` outlives the watchdog.
  explicit Watchdog(Clock& clock) : clock_(clock) {}

  Watchdog(const Watchdog&) = delete;
  Watchdog& operator=(const Watchdog&) = delete;

  ~Watchdog() { disarm(); }

  // `fire` may destroy the watchdog.
  void arm(Duration limit, std::move_only_function<void()> fire);
  void arm_at(SteadyTime when, std::move_only_function<void()> fire);
  void disarm();
  // As disarm(), but the clock's timer stays set, so that arming for a later time costs nothing.
  void pause() { fire_ = nullptr; }

 private:
  void set_timer();
  void on_timer();

  Clock& clock_;
  std::move_only_function<void()> fire_;  // null unless armed
  SteadyTime due_;
  std::optional<Clock::TimerId> timer_;
  SteadyTime timer_due_;
};

}  // namespace dynamod::http
