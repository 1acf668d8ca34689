// The last attempt is kept apart, because only a further one shows that it was in vain.
#include "gateway/records/timeline.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <numeric>
#include <utility>

namespace dynamod::gateway {

namespace {

// The unit is a tenth of a millisecond.
using Tenths = std::chrono::duration<std::int64_t, std::ratio<1, 10'000>>;

void append_milliseconds(std::string& text, Duration time) {
  const std::int64_t tenths = std::chrono::round<Tenths>(time).count();
  std::array<char, 20> digits{};
  text.append(digits.begin(), std::to_chars(digits.begin(), digits.end(), tenths / 10).ptr);
  text += '.';
  text += static_cast<char>('0' + (tenths % 10));
}

}  // namespace

Duration PhaseTimes::total() const {
  return std::accumulate(times.begin(), times.end(), Duration());
}

Duration PhaseTimes::waited() const {
  using enum RequestPhase;
  return total() - (*this)[kUpload] - (*this)[kFirstToken] - (*this)[kGeneration];
}

std::string PhaseTimes::server_timing() const {
  constexpr std::size_t kUsualBytes = 80;
  std::string text;
  text.reserve(kUsualBytes);
  for (std::size_t index = 0; index < times.size(); ++index) {
    if (std::chrono::round<Tenths>(times[index]) == Tenths::zero()) continue;
    append_milliseconds(text.append(kPhaseNames[index]).append(";dur="), times[index]);
    text += ", ";
  }
  append_milliseconds(text.append("total;dur="), total());
  return text;
}

std::string milliseconds_text(Duration time) {
  std::string text;
  append_milliseconds(text, time);
  return text;
}

void Timeline::enter(RequestPhase phase, SteadyTime now) {
  (is_attempting_ ? attempt_ : settled_)[phase_] += now - since_;
  phase_ = phase;
  since_ = now;
}

void Timeline::begin_attempt(SteadyTime now) {
  enter(RequestPhase::kWorker, now);
  settled_[RequestPhase::kAttempts] += std::exchange(attempt_, {}).total();
  is_attempting_ = true;
}

void Timeline::correct_attempt(const telemetry::WaitMicroseconds& waits, RequestPhase at_engine,
                               SteadyTime now) {
  using telemetry::Wait;
  enter(at_engine, now);
  const Duration sending = attempt_[RequestPhase::kWorker];
  Duration rest = std::exchange(attempt_, {}).total() - sending;
  attempt_[RequestPhase::kWorker] = sending;
  for (const auto& [wait, phase] : {std::pair(Wait::kDownload, RequestPhase::kDownload),
                                    std::pair(Wait::kLoad, RequestPhase::kLoad),
                                    std::pair(Wait::kQueue, RequestPhase::kQueue)}) {
    attempt_[phase] = std::min<Duration>(rest, std::chrono::microseconds(waits[wait]));
    rest -= attempt_[phase];
  }
  attempt_[at_engine] = rest;
}

void Timeline::end_attempt(SteadyTime now) {
  enter(RequestPhase::kWorker, now);
  is_attempting_ = false;
}

PhaseTimes Timeline::times(SteadyTime now) const {
  PhaseTimes sum = settled_;
  for (std::size_t index = 0; index < sum.times.size(); ++index)
    sum.times[index] += attempt_.times[index];
  sum[phase_] += now - since_;
  return sum;
}

}  // namespace dynamod::gateway
