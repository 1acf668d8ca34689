// Detects that an engine has paused, so that the resulting timeouts are not treated as overload. It
// uses the engine's counters and its traffic. In a pause, answers stop at once under a load that
// the engine has just carried; in an overload, they slow down first, or more requests arrive. If
// the engine has no counters and was idle before, both look alike, and a pause is presumed. It does
// no I/O and reads no clock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/system/clock.h"

namespace dynamod::placement {

// A request's time in the engine, which has just ended. It is empty if the request never started.
struct Run {
  SteadyTime began_at = {};
  SteadyTime ended_at = {};
  std::size_t batch = 0;  // the engine's requests at its start, or at its end if those are more
  std::size_t batch_at_start = 0;
  Duration queued = {};  // It waited this long before its start.
  std::uint64_t output_tokens = 0;

  [[nodiscard]] Duration time() const { return ended_at - began_at; }

  [[nodiscard]] Duration stay() const { return queued + time(); }

  // Whether the queue took enough of its stay to be why a client has left.
  [[nodiscard]] bool has_queued() const { return 4 * queued >= stay(); }
};

class PauseWatch {
 public:
  // What the engine did before its present silence.
  struct Answers {
    SteadyTime latest_at = SteadyTime::min();
    double mean_seconds = 0;
    double per_second = 0;
  };

  // Records a completed request, which ends any pause.
  void note_answer(const Run& run, const Answers& before);
  // Records that a client has left, which may reveal a pause. A pause that has lasted too long, or
  // has lost more clients than the usual load explains, is discarded as a probable overload.
  void note_departure(const Run& run, const Answers& before);
  // Reports whether the engine's counters have changed since the last call. That ends a pause too.
  void note_progress(bool has_moved, SteadyTime now);

  // Returns whether the latest pause reaches into the time from `since` to `now`, and is at least a
  // third as long. The whole pause counts, including any part before `since`.
  [[nodiscard]] bool explains(SteadyTime since, SteadyTime now) const;

  // Applies the test of explains() to the run, for the latest pause and for the latest gap in the
  // counters. A gap alone is not a pause, because some engines count tokens only when a request
  // ends.
  [[nodiscard]] bool has_held_up(const Run& run) const;

 private:
  enum class State : std::uint8_t {
    kWorking,
    kPresumed,  // Nothing shows whether the engine is paused or flooded.
    kSilent,    // The traffic shows a pause.
    kStopped,   // The counters show one.
  };

  // An overdue run that shows no pause leads to the state `otherwise`.
  void begin_if_shown_by(const Run& run, const Answers& before, State otherwise);
  [[nodiscard]] bool has_no_evidence(const Run& run, const Answers& before) const;
  void end(SteadyTime now);

  State state_ = State::kWorking;
  Duration slow_answer_ = {};                 // about the longest run of the last few answers
  SteadyTime worked_at_ = SteadyTime::min();  // No pause begins before this.
  SteadyTime busy_since_ = {};  // Since then, each answer has begun before the last one ended.
  // A token took these times in the first and in the latest of those answers, or 0 if unknown.
  double first_token_seconds_ = 0;
  double latest_token_seconds_ = 0;
  std::optional<SteadyTime> moved_at_;
  // The counters last stood still for `gap_`, until this time. Both advance while the gap lasts.
  SteadyTime gap_ended_at_ = SteadyTime::min();
  Duration gap_ = {};
  // These describe the latest pause.
  SteadyTime began_at_ = SteadyTime::min();
  SteadyTime ended_at_ = SteadyTime::min();
  std::size_t departures_ = 0;
  // These are the start and the latest departure of a series of presumed pauses. The series has one
  // time limit, or an occasional answer would hide a flood for ever.
  SteadyTime presumed_since_ = {};
  SteadyTime presumed_at_ = SteadyTime::min();
};

}  // namespace dynamod::placement
