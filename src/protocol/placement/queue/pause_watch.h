// Recognises an engine's pause from its counters, or from its traffic where none can be read.
// In a pause, answers stop at once although the load is one that the engine has just carried. In an
// overload, they get slower first, or more requests arrive. If the engine has no counters and was
// idle before, both look alike, and a pause is presumed. It does no I/O and reads no clock.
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
  Duration queued = {};  // before its start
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

  // An answer ends the pause.
  void note_answer(const Run& run, const Answers& before);
  void note_departure(const Run& run, const Answers& before);
  // Reports whether the engine's counters have changed since the last call. That ends a pause too.
  void note_progress(bool has_moved, SteadyTime now);

  // Whether the latest pause took much of the time from `since` to `now`.
  [[nodiscard]] bool explains(SteadyTime since, SteadyTime now) const;

  // Whether a pause or a gap in the counters took much of the run. Such a gap alone is no pause,
  // because some engines count tokens only when a request ends.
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
  SteadyTime gap_ended_at_ =
      SteadyTime::min();  // of the latest gap in the counters, as far as known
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
