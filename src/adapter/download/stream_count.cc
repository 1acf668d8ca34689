// Doubles, and goes back when the second half brought little.
#include "adapter/download/stream_count.h"

#include <algorithm>

#include "base/seconds.h"

namespace dynamod::adapter {

namespace {

// An adapter of ordinary size has arrived before the first measurement, and an object store gives
// each connection less than 100 MB/s. So the count must start high enough for such a file.
constexpr std::size_t kFirst = 16;
constexpr double kWorthwhile = 1.15;  // twice the streams, at least so much more
constexpr unsigned kRest = 20;        // periods; a network changes in seconds

}  // namespace

StreamCount::StreamCount(std::size_t most)
    : most_(std::max<std::size_t>(most, 1)), wanted_(std::min(kFirst, most_)) {}

void StreamCount::measured(std::uint64_t bytes, Duration period) {
  if (periods_left_ > 0) {
    --periods_left_;
    return;
  }
  const double rate = static_cast<double>(bytes) / to_seconds(period);
  const bool helped = before_ == 0 || rate > rate_before_ * kWorthwhile;
  if (!helped) {
    wanted_ = before_;
    before_ = 0;
    periods_left_ = kRest;
    return;
  }
  if (wanted_ == most_) return;
  before_ = wanted_;
  rate_before_ = rate;
  wanted_ = std::min(wanted_ * 2, most_);
}

void StreamCount::refused() {
  wanted_ = std::max<std::size_t>(wanted_ / 2, 1);
  before_ = 0;
  periods_left_ = kRest;
}

}  // namespace dynamod::adapter
