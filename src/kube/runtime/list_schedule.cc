// The back-off is that of client-go's reflector. The reflector lists after a single failed watch,
// but from the server's cache. Our lists are consistent reads, so a failure has to last.
#include "kube/runtime/list_schedule.h"

#include <algorithm>

namespace dynamod::runtime {

namespace {

constexpr unsigned kFailedWatchesMax = 3;
constexpr Duration kFailingTimeMax = std::chrono::seconds(5);

constexpr Duration kListPauseMin = std::chrono::milliseconds(800);
// With its jitter, the longest pause is 30 s.
constexpr Duration kListPauseMax = std::chrono::seconds(24);
constexpr double kListPauseJitter = 0.25;
constexpr Duration kListPauseReset = std::chrono::minutes(2);

// Proxies break connections that are idle, so that is no failure of a watch that has lasted.
bool has_worked(const WatchEnd& end) {
  const bool is_plain_end = !end.error || *end.error == Error::Kind::kMayHaveArrived;
  return end.had_events || (end.has_lasted && is_plain_end);
}

bool may_list_help(Error::Kind error) {
  switch (error) {
    case Error::Kind::kRateLimited:     // A list would add to the overload.
    case Error::Kind::kConnectTimeout:  // A list would wait as long in vain.
    case Error::Kind::kGone:            // After these two, the caller has no position to keep.
    case Error::Kind::kNotFound:
      return false;
    default:
      return true;
  }
}

}  // namespace

void ListSchedule::note_list(SteadyTime now) {
  const bool was_quiet = !last_list_ || now - *last_list_ >= kListPauseReset;
  pause_ = was_quiet ? Duration::zero() : std::clamp(2 * pause_, kListPauseMin, kListPauseMax);
  earliest_ = now + rng_.jitter(pause_, kListPauseJitter);
  last_list_ = now;
  failures_ = 0;
}

bool ListSchedule::note_watch(const WatchEnd& end, SteadyTime now) {
  if (has_worked(end)) {
    failures_ = 0;
    return false;
  }
  if (!end.error || !may_list_help(*end.error)) return false;
  if (failures_++ == 0) first_failure_ = now;
  if (failures_ < kFailedWatchesMax || now < std::max(first_failure_ + kFailingTimeMax, earliest_))
    return false;
  failures_ = 0;
  return true;
}

}  // namespace dynamod::runtime
