// Decides when a watch loop lists again: after watches that keep failing, and with a back-off
// between lists. It reads no clock.
#pragma once

#include <chrono>
#include <optional>

#include "base/result.h"
#include "base/system/clock.h"
#include "base/system/rng.h"

namespace dynamod::runtime {

// A watch that ends sooner than this without an event does not show that watching works.
inline constexpr Duration kWatchShort = std::chrono::seconds(1);

struct WatchEnd {
  std::optional<Error::Kind> error = std::nullopt;  // absent for a regular end
  bool had_events = false;
  bool has_lasted = false;  // it was accepted, and ended after kWatchShort or later
};

class ListSchedule {
 public:
  // `rng` outlives the schedule.
  explicit ListSchedule(Rng& rng) : rng_(rng) {}

  // No list should start before this time.
  [[nodiscard]] SteadyTime earliest() const { return earliest_; }

  // Records a successful list. Failed ones delay nothing, so an outage does not slow the recovery.
  void note_list(SteadyTime now);

  // Returns true if the caller should try one list now. It should keep its position, and watch from
  // there if the list fails, so that a server that was merely down costs no list.
  [[nodiscard]] bool note_watch(const WatchEnd& end, SteadyTime now);

 private:
  Rng& rng_;
  std::optional<SteadyTime> last_list_;
  SteadyTime earliest_;
  Duration pause_ = Duration::zero();  // The pause after the last list, without jitter.
  unsigned failures_ = 0;              // Counts failed watches since the last progress or list.
  SteadyTime first_failure_;
};

}  // namespace dynamod::runtime
