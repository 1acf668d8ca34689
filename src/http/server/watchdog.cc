// One Clock timer at a time.
#include "http/server/watchdog.h"

#include <utility>

namespace dynamod::http {

void Watchdog::arm(Duration limit, std::move_only_function<void()> fire) {
  arm_at(clock_.now() + limit, std::move(fire));
}

// A timer that is due earlier is kept, and set again when it fires: most limits only move forward.
void Watchdog::arm_at(SteadyTime when, std::move_only_function<void()> fire) {
  fire_ = std::move(fire);
  due_ = when;
  if (!timer_ || due_ < timer_due_) set_timer();
}

void Watchdog::set_timer() {
  if (timer_) clock_.cancel(*timer_);
  timer_due_ = due_;
  timer_ = clock_.at(due_, [this] { on_timer(); });
}

void Watchdog::on_timer() {
  timer_.reset();
  if (!fire_) return;
  if (due_ > timer_due_) return set_timer();
  std::exchange(fire_, nullptr)();
}

void Watchdog::disarm() {
  if (timer_) clock_.cancel(*timer_);
  timer_.reset();
  fire_ = nullptr;
}

}  // namespace dynamod::http
