#include "gateway/routing/breaker.h"

#include <algorithm>

namespace dynamod::gateway {

// Only a trial closes a breaker, because another success may have begun before the faults.
void Breaker::apply(Event event, SteadyTime now) {
  switch (event) {
    case Event::kTrialPasses:
      state_ = State::kClosed;
      [[fallthrough]];
    case Event::kSuccess:
      if (is_closed()) failures_ = faults_ = 0;
      break;
    case Event::kFailure:
      ++failures_;
      ++undecided_;
      failed_at_ = now;
      break;
    case Event::kFault:
      // Verdicts come late, and say nothing about a worker that has succeeded since.
      faults_ = std::min(faults_ + 1, failures_);
      failed_at_ = now;
      [[fallthrough]];
    case Event::kAcquittal:
      if (undecided_ > 0) --undecided_;
      break;
    case Event::kOpen:
      if (is_closed()) open(now);
      break;
    case Event::kTrialBegins:
      if (is_closed()) break;
      state_ = State::kTrial;
      until_ = std::max(until_, now + kTrialTimeMax);
      break;
    case Event::kTrialFails:
      if (state_ == State::kTrial) open(now);
      break;
    case Event::kTrialIsVoid:
      if (state_ != State::kTrial) break;
      state_ = State::kOpen;
      until_ = now + kTrialPause;
      break;
  }
}

void Breaker::open(SteadyTime now) {
  state_ = State::kOpen;
  until_ = now + open_time_;
  open_time_ = std::min(2 * open_time_, kOpenTimeMax);
}

}  // namespace dynamod::gateway
