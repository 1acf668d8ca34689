// Adds up the time for which an answer has waited for its reader, and reports when that is too long
// to keep a place that other requests want.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <utility>

#include "http/server/watchdog.h"

namespace dynamod::http {

// Engines do not wait for a reader, and have usually finished the request by then.
inline constexpr Duration kReaderWaitMax = std::chrono::seconds(2);

class ReaderWait {
 public:
  // `clock` outlives it.
  explicit ReaderWait(Clock& clock) : clock_(clock), timer_(clock) {}

  void begin(std::move_only_function<void()> on_too_long) {
    paused_at_ = clock_.now();
    timer_.arm(kReaderWaitMax - waited_, std::move(on_too_long));
  }

  // Does nothing without begin().
  void end() {
    if (!paused_at_) return;
    waited_ += clock_.now() - *paused_at_;
    paused_at_.reset();
    timer_.pause();
  }

 private:
  Clock& clock_;
  Watchdog timer_;
  std::optional<SteadyTime> paused_at_;
  Duration waited_ = {};
};

}  // namespace dynamod::http
